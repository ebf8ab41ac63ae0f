#!/usr/bin/env bash
# Runs go test and records the time of each test.
#
#   test.sh run NAME MODULE ARGUMENT...   run go test in the directory MODULE
#   test.sh slowest NAME...               list the slowest tests of those runs
#
# A run saves the output of go test -json as bin/test-results/NAME.json, and ends with its skipped,
# failed and slowest tests.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
results=$root/bin/test-results

list_slowest() {
	printf '\nThe 20 slowest tests (%s):\n' "$*"
	(cd "$results" && cat "${@/%/.json}") |
		"$root/bin/gotestsum" tool slowest --threshold 1ms --num 20 |
		awk '{ sub("^github.com/cozystack/affinityclass/", ""); printf "%10s  %s  %s\n", $3, $1, $2 }'
}

run_tests() {
	local name=$1 module=$2 status=0
	build_gotestsum
	mkdir -p "$results"
	(cd "$root/$module" && "$root/bin/gotestsum" --format "${GOTESTSUM_FORMAT:-pkgname}" --format-icons text \
		--format-hide-empty-pkg --jsonfile "$results/$name.json" -- "${@:3}") || status=$?
	list_slowest "$name"
	return $status
}

case ${1:-} in
run) run_tests "${@:2}" ;;
slowest) list_slowest "${@:2}" ;;
*) say "usage: test.sh run NAME MODULE ARGUMENT... | test.sh slowest NAME..." && exit 2 ;;
esac
