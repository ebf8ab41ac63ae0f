name: vulnerabilities
on:
  pull_request:
    paths: ["**/go.mod"]
  schedule:
    - cron: "41 5 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  govulncheck:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26.x"
          check-latest: true # the newest patch release; go.mod only sets the minimum
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...
