#!/usr/bin/env bash
# Selects tests by a list, whose format test/core.txt describes.
#
#   test-list.sh LIST dirs             print the directories, in the order of the list
#   test-list.sh LIST exec BINARY...   run the listed tests of the current directory, for go test -exec
#   test-list.sh LIST exist            fail if an entry matches no test function
#   test-list.sh LIST passed JSON...   fail if an entry matches no passed test in the output of go test -json
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
list=$1

# entries prints the directory and the regular expression of each entry.
entries() {
	awk '{ sub(/#.*/, "") } /^[^ \t]/ { dir = $1; next } NF { gsub(/\*/, ".*"); print dir, $1 }' "$list"
}

list_dirs() { entries | awk '!seen[$1]++ { print $1 }'; }

run_listed() {
	local names
	names=$(entries | awk -v dir="${PWD#"$root"/}" '$1 == dir { print $2 }' | paste -sd '|')
	exec "$@" "-test.run=^($names)\$"
}

declared_tests() {
	local dir
	for dir in $(list_dirs); do
		sed -nE "s|^func (Test\w*)\(\w+ \*testing\.T\).*|$dir \1|p" "$root/$dir"/*_test.go
	done
}

passed_tests() {
	sed -nE 's|.*"Action":"pass","Package":"github.com/cozystack/affinityclass/([^"]*)","Test":"(\w*)".*|\1 \2|p' "$@"
}

# check_entries PROBLEM TESTS reports each entry that matches no line of TESTS.
check_entries() {
	local all entry status=0
	all=$(entries)
	while read -r entry; do
		if ! grep -qx "$entry" <<<"$2"; then
			say "$list: ${entry//.\*/*} $1"
			status=1
		fi
	done <<<"$all"
	return $status
}

case ${2:-} in
dirs) list_dirs ;;
exec) run_listed "${@:3}" ;;
exist) check_entries "matches no test" "$(declared_tests)" ;;
passed) check_entries "matches no test that passed" "$(passed_tests "${@:3}")" ;;
*) say "usage: test-list.sh LIST dirs | exec BINARY... | exist | passed JSON..." && exit 2 ;;
esac
