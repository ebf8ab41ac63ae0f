#!/usr/bin/env bash
# Everything that can be checked without running the project. The tree is only
# read: generation happens in a copy. All checks run; the last line says how many
# failed.
set -uo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
failed=0

# check WHAT COMMAND... runs the command and counts its failure.
check() {
	say "verify: $1"
	if ! "${@:2}"; then
		say "FAILED: $1"
		failed=$((failed + 1))
	fi
}

formatted() {
	local files
	files=$(cd "$root" && find . -name '*.go' -not -path './bin/*' -print0 | xargs -0 gofmt -l)
	[ -z "$files" ] || { printf 'run gofmt -w on:\n%s\n' "$files"; return 1; }
}

tidy() {
	local module status=0
	for module in $(modules); do
		(cd "$root/$module" && go mod tidy -diff) || { say "run go mod tidy in $module"; status=1; }
	done
	return $status
}

# The copy shares bin/, so that no tool is built twice.
generated() {
	local copy status=0
	copy=$(mktemp -d)
	(cd "$root" && tar -c --exclude=./bin --exclude=./.git --exclude=./.demo .) | tar -x -C "$copy"
	mkdir -p "$root/bin" && ln -s "$root/bin" "$copy/bin"
	"$copy/test/tools/generate.sh" || status=1
	local folder
	for folder in affinityclass config charts docs test/cluster/crd; do
		diff -r -u "$root/$folder" "$copy/$folder" || status=1
	done
	rm -rf "$copy"
	[ $status -eq 0 ] || say "run make generate"
	return $status
}

# Every chart is linted and rendered, which also checks its values against its
# schema; those with tests run them. The namespace is one that every chart can do
# with, that of tenants too.
charts() {
	local chart status=0
	for chart in "$root"/charts/*/Chart.yaml "$root"/charts/examples/*/Chart.yaml "$root"/test/*/Chart.yaml; do
		chart=$(dirname "$chart")
		chart_is_good "$chart" || status=1
	done
	return $status
}

chart_is_good() {
	"$root/bin/helm" lint --strict --quiet "$1" || return 1
	if ! grep -q '^type: library' "$1/Chart.yaml"; then
		"$root/bin/helm" template verify "$1" --namespace tenant-root >/dev/null || return 1
	fi
	if [ -d "$1/tests" ]; then
		"$root/bin/helm-unittest" "$1" || return 1
	fi
}

# The image holds the program alone, so the program must need no loader and no
# library.
static() {
	local program status=0
	program=$(mktemp)
	(cd "$root" && GOOS=linux CGO_ENABLED=0 go build -buildvcs=false -ldflags='-s -w' -o "$program" ./cmd/affinity-webhook) || status=1
	if [ $status -eq 0 ] && ! LC_ALL=C readelf -d "$program" | grep -q 'no dynamic section'; then
		readelf -d "$program"
		status=1
	fi
	rm -f "$program"
	return $status
}

# A function of a room is one that a program can reach; tests alone are no user. What
# stands under test/ is reached from a test, or from a program there.
reached() {
	local dead
	dead=$(cd "$root" && "$root/bin/deadcode" $(go list ./... | grep -v /test/) &&
		"$root/bin/deadcode" -test ./...) || return 1
	[ -z "$dead" ] || { printf '%s\n' "$dead"; return 1; }
}

# What make test does not run would else break unseen.
compiled() {
	go -C "$root/test/certmanager" test -c -o /dev/null ./e2e &&
		go -C "$tools/kubeconform" build -buildvcs=false -o /dev/null .
}

# Neither shellcheck nor pyflakes is asked, whoever has them: all get one answer.
workflows() {
	(cd "$root" && "$root/bin/actionlint" -shellcheck= -pyflakes=)
}

check "Go files are formatted" formatted
build_actionlint && check "workflows are ones that GitHub would run" workflows
check "every go.mod is tidy" tidy
build_deadcode && check "no function is dead" reached
build_helm && build_helm_unittest
check "generated files are up to date" generated
check "charts lint, render and pass their tests" charts
check "the image's program is static" static
check "a release is the same wherever it is made, and its image starts" go -C "$tools/release" test -count=1 ./...
check "the tests and benchmarks that are run by hand compile" compiled
check "the linter is content" "$tools/lint.sh"

say "verify: $(cd "$root" && go list ./... | grep -vc /test/) rooms"
say "verify: $failed check(s) failed"
[ "$failed" -eq 0 ]
