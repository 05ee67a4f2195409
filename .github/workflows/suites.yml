# Runs each suite as a job of its own.
name: suites
on:
  workflow_call:
    inputs:
      suites: {type: string, required: true, description: the arguments of test/tools/suites}
      seed: {type: string, description: the first seed of random tests; a fresh one by default}
permissions: {contents: read}
jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - id: list
        run: echo "suites=$(test/tools/suites --json ${{ inputs.suites }})" >>"$GITHUB_OUTPUT"
  run:
    name: ${{ matrix.suite }}
    needs: list
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    # test/tools/suites and the tests install Debian packages as root, and create network namespaces and control
    # groups. Nested containers need volumes, because their overlays cannot lie on this container's own.
    container:
      image: golang:1.26
      options: >-
        --privileged --init --cgroupns=host --tmpfs /dev/shm:exec,size=8g -v /tmp -v /var/lib/containers
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false} # the tests build earlier releases
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # A repository's caches are limited in size, so the suites that compile alike share one.
      - uses: actions/cache@v4
        env:
          KIND: ${{ contains('check lint quick race sample kubernetes', matrix.suite) && matrix.suite || 'other' }}
        with:
          path: |
            /go/pkg/mod
            /root/.m2
            ~/.cache
          key: ${{ env.KIND }}-${{ hashFiles('**/go.sum', '**/pom.xml') }}
          restore-keys: ${{ env.KIND }}-
      - if: matrix.suite == 'kubernetes'
        uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      - run: make test-all SUITE=${{ matrix.suite }} SEED=${{ inputs.seed }}
