#!/bin/sh
# Fails if the files in policy/ would leave a workload unable to run its Pods. It evaluates the files
# that exist, and then the files that were deleted since the commit BASE.
#
# Usage: sh gate.sh BASE
set -eu
base=$1

affinityctl impact -R -f policy

deleted=$(git diff --name-only --no-renames --diff-filter=D "$base" -- policy)
if [ -n "$deleted" ]; then
	echo 'Deleted files:'
	echo "$deleted" | while read -r file; do
		printf '\n---\n'
		git show "$base:$file"
	done | affinityctl impact --delete -f -
fi
