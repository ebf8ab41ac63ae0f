# Helper functions that the scripts in this directory source.
# Each tool has its own Go module, which keeps its dependencies out of the project's go.mod.

tools=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$tools/../.." && pwd)

say() { printf '==> %s\n' "$*" >&2; }

# build MODULE PACKAGE NAME MINUTES builds PACKAGE as bin/NAME. MINUTES is the time of a first build.
build() {
	"$tools/cached-build.sh" "$root/bin/$3" "$4" "$tools/$1" "$2"
}

build_controller_gen() {
	build gen sigs.k8s.io/controller-tools/cmd/controller-gen controller-gen 2
}

build_actionlint() {
	build actionlint github.com/rhysd/actionlint/cmd/actionlint actionlint 2
}

build_deadcode() {
	build deadcode golang.org/x/tools/cmd/deadcode deadcode 2
}

build_gotestsum() {
	build gotestsum gotest.tools/gotestsum gotestsum 2
}

build_golangci_lint() {
	build lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint golangci-lint 4
}

build_helm() {
	build helm helm.sh/helm/v4/cmd/helm helm 4
}

build_helm_unittest() {
	build unittest github.com/helm-unittest/helm-unittest/cmd/helm-unittest helm-unittest 2
}

# modules prints the directory of every Go module in the repository.
modules() {
	(cd "$root" && find . -name go.mod -not -path './bin/*' -not -path './.demo/*' -exec dirname {} \; | sort)
}
