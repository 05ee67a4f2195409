name: weekly
on:
  schedule: [{cron: "17 2 * * 1"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  check:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix: {target: [test-all, vulncheck]}
    # The tests install Debian packages as root, and create network namespaces.
    container: {image: "golang:1.26", options: --privileged --init}
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false} # the tests build earlier releases
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make ${{ matrix.target }}
