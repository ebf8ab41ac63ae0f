#!/usr/bin/env bash
# Fails if a file names a Make target, a test directory or a script that does not exist. The nightly
# and release workflows do not run on a pull request, so nothing else would notice a rename.
#
#   workflow-targets.sh [FILE...]   (default: the GitHub workflows and .ci/run)
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
cd "$root"
[ $# -gt 0 ] || set -- .github/workflows/*.yml .ci/run

# commands FILE prints one command on each line. It drops comments, YAML keys and the "stage" of
# .ci/run, joins continued lines, and splits lists of commands.
commands() {
	sed -E 's/(^|[[:space:]])#.*//' "$1" |
		sed -E -e ':join' -e '/\\$/{N; s/\\\n//; b join' -e '}' |
		sed -E 's/^[[:space:]]*(- )?((run|working-directory): |(\w+=\w+ )?stage )?//' |
		tr ';&|' '\n'
}

# check_command PROGRAM ARGUMENTS prints the reason if the command cannot run.
check_command() {
	if [ "$1" = make ]; then
		# A dry run resolves the targets, and the Makefile itself checks DIRS. xargs removes the quotes.
		MAKEFLAGS='' xargs make --dry-run <<<"$2" 2>&1 >/dev/null
		return
	fi

	local relative_path='^[[:alnum:]_.-]+/[[:alnum:]_./-]+$'
	# The programs in bin/ are built by an earlier step.
	if [[ $1 =~ $relative_path && $1 != bin/* && ! -e $1 ]]; then
		echo "$1 does not exist"
		return 1
	fi
}

status=0
for file in "$@"; do
	lines=$(commands "$file")
	while read -r program arguments; do
		if ! reason=$(check_command "$program" "$arguments"); then
			printf '%s: %s %s\n    %s\n' "$file" "$program" "$arguments" "$reason" >&2
			status=1
		fi
	done <<<"$lines"
done
exit $status
