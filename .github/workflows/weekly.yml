name: weekly
on:
  schedule: [{cron: "17 2 * * 1"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  test:
    uses: ./.github/workflows/suites.yml
    with: {suites: all}
  vulncheck:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", check-latest: true}
      - run: make vulncheck
