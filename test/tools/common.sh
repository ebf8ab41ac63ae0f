# Helper functions that the scripts in this directory source.
# Each tool has its own Go module, which keeps its dependencies out of the project's
# go.mod. Tools are built into bin/; after the first build they come from the build cache.

tools=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$tools/../.." && pwd)

say() { printf '==> %s\n' "$*" >&2; }

# build MODULE PACKAGE NAME FIRST-BUILD-TIME builds PACKAGE as bin/NAME.
build() {
	if [ ! -x "$root/bin/$3" ]; then
		say "building $3 (the first build takes about $4 on two cores)"
	fi
	(cd "$tools/$1" && go build -buildvcs=false -o "$root/bin/$3" "$2")
}

build_controller_gen() {
	build gen sigs.k8s.io/controller-tools/cmd/controller-gen controller-gen "30 s"
}

build_actionlint() {
	build actionlint github.com/rhysd/actionlint/cmd/actionlint actionlint "10 s"
}

build_deadcode() {
	build deadcode golang.org/x/tools/cmd/deadcode deadcode "10 s"
}

build_gotestsum() {
	build gotestsum gotest.tools/gotestsum gotestsum "10 s"
}

build_golangci_lint() {
	build lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint golangci-lint "4 min"
}

build_helm() {
	build helm helm.sh/helm/v4/cmd/helm helm "4 min"
}

build_helm_unittest() {
	build unittest github.com/helm-unittest/helm-unittest/cmd/helm-unittest helm-unittest "1 min"
}

# modules prints the directory of every Go module in the repository.
modules() {
	(cd "$root" && find . -name go.mod -not -path './bin/*' -not -path './.demo/*' -exec dirname {} \; | sort)
}
