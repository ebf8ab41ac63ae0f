#!/usr/bin/env bash
# Runs the tests of this directory. make test-nodes calls it.
#
#   run.sh COMMIT [REPOSITORY]
#
# COMMIT is the release to upgrade from. With USE_KUBECONFIG=yes, the tests use the cluster in
# KUBECONFIG and push their images to REPOSITORY. Otherwise they get a cluster of their own.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../tools/common.sh"
cd "$root"
from=$1 repository=${2:-}

fail() {
	printf 'test-nodes: %s\n' "$*" >&2
	exit 2
}

case ${USE_KUBECONFIG:-} in
yes)
	[ -f "${KUBECONFIG:-}" ] || fail "USE_KUBECONFIG=yes needs KUBECONFIG to name one file"
	[ -n "$repository" ] || fail "USE_KUBECONFIG=yes needs REPOSITORY: a registry that you can push to and the cluster can pull from"
	;;
"") [ -z "$repository" ] || fail "REPOSITORY is only for your own cluster; also set KUBECONFIG and USE_KUBECONFIG=yes" ;;
*) fail "USE_KUBECONFIG must be yes or empty" ;;
esac

work=$(mktemp -d -t affinityclass-nodes.XXXXXX)
cluster=$root/test/nodes/cluster.sh
clean_up() {
	local status=$?
	"$cluster" "$work" down
	if [ $status = 0 ]; then rm -rf "$work"; else say "the cluster's files and logs are in $work"; fi
}
trap clean_up EXIT

say "checking out $from and compiling the tests"
git clone --quiet --shared --no-checkout . "$work/previous"
git -C "$work/previous" checkout --quiet --detach "$(git rev-parse "$from^{commit}")"
go test -c -o "$work/nodes.test" ./test/nodes
tests=("$work/nodes.test" -test.v -test.timeout=90m -previous="$work/previous")

if [ -n "$repository" ]; then
	# A copy, so that switching the context during the run does not redirect the tests.
	(umask 077 && bin/kubectl config view --minify --flatten >"$work/kubeconfig")
	"${tests[@]}" -cluster="$work/kubeconfig" -repository="$repository"
	exit
fi

# The images are built inside the cluster's network, which has no uplink.
go mod download
go -C "$work/previous" mod download
INSTALL_PLATFORMS=linux/$(go env GOARCH)
export INSTALL_PLATFORMS
"$cluster" "$work" up
"$cluster" "$work" run "${tests[@]}" -cluster="$work/state/admin.kubeconfig" -repository=10.88.0.1:5000/test -cluster-dir="$work"
