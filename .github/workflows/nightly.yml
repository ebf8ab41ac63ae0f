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
