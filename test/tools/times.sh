#!/usr/bin/env bash
# Records wall and CPU times in the file that AFFINITYCLASS_TIMES names. The CPU time of a command
# includes its child processes, such as a control plane.
#
#   times.sh stage NAME COMMAND...   run a stage of .ci/run
#   times.sh build RUN COMMAND...    run the compiler or linker, for go test -toolexec
#   times.sh test RUN COMMAND...     run a test binary, for go test -exec
#   times.sh report                  print the times of each package and stage
set -euo pipefail
module=github.com/cozystack/affinityclass

# record LABEL COMMAND... appends a line with the label and the wall, user and system seconds.
record() {
	local TIMEFORMAT="$1 %R %U %S" status=0
	{ time "${@:2}" 2>&3 3>&- || status=$?; } 3>&2 2>>"$AFFINITYCLASS_TIMES"
	return $status
}

record_build() {
	local step=compile package=dependencies
	[[ $2 != */link ]] || step=link
	# The import path of package P has the form "P", "P.test", "P [P.test]" or "P_test [P.test]".
	if [[ ${TOOLEXEC_IMPORTPATH:-} =~ $module/([^] ]+)]?$ ]]; then
		package=${BASH_REMATCH[1]%.test}
	fi
	record "$step $1 $package" "${@:2}"
}

record_test() {
	. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
	record "test $1 ${PWD#"$root"/}" "${@:2}"
}

report() {
	printf '\nSeconds for each package, as wall/CPU. Packages run concurrently.\n'
	printf '%9s %13s %13s %13s  %s\n' 'total CPU' compile link test package
	awk '
		function cell(step) { return sprintf("%.1f/%.1f", wall[row, step], cpu[row, step]) }
		$1 ~ /^(compile|link|test)$/ {
			row = $3 " (" $2 ")"
			wall[row, $1] += $4
			cpu[row, $1] += $5 + $6
			total[row] += $5 + $6
		}
		END {
			for (row in total) printf "%9.1f %13s %13s %13s  %s\n", total[row], cell("compile"), cell("link"), cell("test"), row
		}' "$AFFINITYCLASS_TIMES" | sort -n

	printf '\nMinutes for each stage:\n%6s %6s\n' wall CPU
	awk '$1 == "stage" { printf "%6.1f %6.1f  %s\n", $3 / 60, ($4 + $5) / 60, $2 }' "$AFFINITYCLASS_TIMES"
}

case ${1:-} in
stage) record "stage $2" "${@:3}" ;;
build) record_build "${@:2}" ;;
test) record_test "${@:2}" ;;
report) report ;;
*) echo "usage: times.sh stage|build|test NAME COMMAND... | times.sh report" >&2 && exit 2 ;;
esac
