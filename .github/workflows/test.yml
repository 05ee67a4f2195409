name: test
on:
  pull_request:
  push: {branches: [main]}
permissions: {contents: read}
jobs:
  test:
    uses: ./.github/workflows/suites.yml
    with: {suites: quick ci, seed: "1"}
