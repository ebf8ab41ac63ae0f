#!/usr/bin/env bash
# Runs each fuzz target of the main module in turn, for FUZZTIME (default 10m). Failing inputs
# are saved in the package's testdata/fuzz, where ordinary test runs replay them.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
failed=0
while IFS=: read -r file target; do
	echo "==> $target of $(dirname "$file")"
	go test -run '^$' -fuzz "^$target\$" -fuzzminimizetime 1s -fuzztime "${FUZZTIME:-10m}" "$(dirname "$file")" || failed=$((failed + 1))
done < <(grep -roH --include='*_test.go' --exclude-dir=bin '^func Fuzz[A-Za-z0-9]*' . | sed 's/func //')
echo "$failed fuzz targets failed"
[ "$failed" -eq 0 ]
