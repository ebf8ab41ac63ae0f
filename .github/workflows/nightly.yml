name: nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26.x"
          check-latest: true # the newest patch release; go.mod only sets the minimum
      - run: make fuzz
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: inputs
          path: "**/testdata/fuzz/**"
  new-seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26.x"
          check-latest: true # the newest patch release; go.mod only sets the minimum
      - run: AFFINITYCLASS_TEST_SEED=new make test test-integration
  oldest-kubernetes:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26.x"
          check-latest: true # the newest patch release; go.mod only sets the minimum
      - uses: mamba-org/setup-micromamba@v2
      - run: make test-oldest
      - run: make demo demo-down
  real-nodes:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The test takes its container runtime from Debian 12. containerd cannot keep its layers on the
    # container's own overlay file system.
    container:
      image: golang:1.26-bookworm
      options: --privileged --tmpfs /tmp:exec
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the test builds the previous release
      - run: git config --global --add safe.directory '*'
      - run: apt-get update && apt-get install -y bzip2 conntrack iproute2 nftables
      - uses: mamba-org/setup-micromamba@v2
      - run: make test-nodes
