#!/usr/bin/env bash
# Runs a command that may be silent for minutes. Prints a line at the start, one every
# 30 seconds, and the elapsed time at the end.
#
#   step.sh "description: up to N minutes" command [argument...]
set -euo pipefail

what=$1
shift
started=$SECONDS

limit=$(sed -n 's/.*up to \([0-9]*\) minutes.*/\1/p' <<<"$what")

# left prints the remaining time, based on the estimate in the description.
left() {
	local minutes=$((${limit:-0} - (SECONDS - started) / 60))
	if [ "$minutes" -gt 0 ]; then echo ", up to $minutes more minutes"; elif [ -n "$limit" ]; then echo ", longer than expected (is the machine busy?)"; fi
}

took() { printf '%d:%02d' $(((SECONDS - started) / 60)) $(((SECONDS - started) % 60)); }

# The progress loop runs in the background and the command in the foreground, so that Ctrl-C
# reaches the command. The loop exits if this script is killed.
pulse() {
	local nap=
	trap 'kill "$nap" 2>/dev/null; exit' TERM
	while kill -0 $$ 2>/dev/null; do
		sleep 30 &
		nap=$!
		wait "$nap"
		echo "    still running after $(took)$(left): ${what%%:*}"
	done
}

echo "==> $what"
pulse &
trap 'kill %1 2>/dev/null' EXIT

status=0
"$@" || status=$?
if [ "$status" -ne 0 ]; then
	echo "==> failed after $(took): ${what%%:*}" >&2
	exit "$status"
fi
echo "    done in $(took): ${what%%:*}"
