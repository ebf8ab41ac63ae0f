# Helper functions that the scripts in this directory source.
# The module devtools keeps the dependencies of the small tools out of the project's go.mod. Helm and
# helm-unittest have a module each, because they have many dependencies, and some conflict.

tools=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$tools/../.." && pwd)

say() { printf '==> %s\n' "$*" >&2; }

# build MODULE PACKAGE NAME MINUTES builds PACKAGE as bin/NAME. MINUTES is the time of a first build.
build() {
	"$tools/cached-build.sh" "$root/bin/$3" "$4" "$tools/$1" "$2"
}

build_controller_gen() {
	build devtools sigs.k8s.io/controller-tools/cmd/controller-gen controller-gen 2
}

build_actionlint() {
	build devtools github.com/rhysd/actionlint/cmd/actionlint actionlint 2
}

build_deadcode() {
	build devtools golang.org/x/tools/cmd/deadcode deadcode 2
}

build_gotestsum() {
	build devtools gotest.tools/gotestsum gotestsum 2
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
