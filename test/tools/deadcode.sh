#!/usr/bin/env bash
# Fails if the project has unreachable functions. Product code must be reachable from a
# program or from the exported API of a public package; a call from a test does not count.
#
# With --test-support, it checks instead that the test support is reachable from a test.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

# The public packages, as docs/architecture.md lists them. The self-test has only lib.
public='/(lib|lineage|webhook/review|affinityclass(/(v1alpha1|tenant/v1alpha1|nodeset|binaryaffinity|manifest|podmodel|policy|placement(/(surge|maintenance))?))?)'

# print_api_user prints a program that uses the whole exported API of the public packages.
# deadcode treats an exported method as reachable once its type is stored in an interface,
# and a function as reachable once it can be called through reflection. Generic functions
# and types cannot be used without type arguments, so they are left out.
print_api_user() {
	local path files n=0 imports='' uses='' names
	while read -r path files; do
		n=$((n + 1))
		names=$(sed -nE "s/^func ([A-Z]\w*)\(.*/p$n.\1,/p; s/^func \((\w+ )?\*?([A-Z]\w*)\) .*/new(p$n.\2),/p" $files | sort -u)
		[ -n "$names" ] || continue
		imports+="import p$n \"$path\""$'\n'
		uses+=$names$'\n'
	done < <(go list -f '{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{range .GoFiles}} {{$.Dir}}/{{.}}{{end}}{{end}}' ./... |
		grep -E "^$(go list -m)$public ")
	printf 'package main\nimport "reflect"\n%svar api = []any{\n%s}\nfunc main() { reflect.ValueOf(api[0]).Call(nil) }\n' "$imports" "$uses"
}

# find_dead_product_code prints the unreachable functions of the current module, except those
# of test support (test/ and clitest).
# The awk filter removes exported generic functions and methods of public packages.
find_dead_product_code() {
	# The program must be inside the module. The underscore hides it from ./... patterns.
	mkdir -p bin/_apiuser
	print_api_user >bin/_apiuser/main.go
	"$root/bin/deadcode" -filter "^$(go list -m)" ./bin/_apiuser $(go list ./... | grep -vE '/test/|/clitest$') |
		awk -v public="^$public/[^/]*$" '"/" $1 !~ public || $NF !~ /^([A-Z][^.]*\.)?[A-Z][^.]*$/'
}

# self_test checks the result on a scratch module with known live and dead functions.
self_test() (
	scratch=$(mktemp -d)
	trap 'rm -rf "$scratch"' EXIT
	cd "$scratch" && mkdir -p lib private
	printf 'module example.com/m\ngo 1.26.0\n' >go.mod
	printf '%s\n' 'package lib' 'type T struct{}' 'func (t *T) Method() { usedByMethod() }' 'func usedByMethod() {}' \
		'func Exported() { usedByFunc() }' 'func usedByFunc() {}' 'func Generic[T any]() {}' 'func dead() {}' >lib/lib.go
	printf '%s\n' 'package private' 'func Dead() {}' >private/private.go
	got=$(find_dead_product_code | awk '{print $NF}' | LC_ALL=C sort | xargs)
	[ "$got" = "Dead dead" ] || { say "deadcode self-test: reported \"$got\", want \"Dead dead\""; exit 1; }
)

build_deadcode
cd "$root"
if [ "${1:-}" = --test-support ]; then
	dead=$(bin/deadcode -test ./... | { grep -E '^test/|/clitest/|_test\.go:' || true; })
else
	self_test
	[ "${1:-}" != --self-test-only ] || exit 0
	dead=$(find_dead_product_code)
fi
[ -z "$dead" ] || { printf '%s\n' "$dead"; exit 1; }
