#!/usr/bin/env bash
# Runs every fuzz target of the main module, one after the other, FUZZTIME each (10m). What
# fails is written to the package's testdata/fuzz, where each test run tries it again.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
failed=0
while IFS=: read -r file target; do
	echo "==> $target of $(dirname "$file")"
	go test -run '^$' -fuzz "^$target\$" -fuzzminimizetime 1s -fuzztime "${FUZZTIME:-10m}" "$(dirname "$file")" || failed=$((failed + 1))
done < <(grep -roH --include='*_test.go' --exclude-dir=bin '^func Fuzz[A-Za-z0-9]*' . | sed 's/func //')
echo "$failed fuzz targets failed"
[ "$failed" -eq 0 ]
