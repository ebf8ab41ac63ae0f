#!/usr/bin/env bash
# Prints the paths of the given programs that are already installed, in KUBEBUILDER_ASSETS or on
# the PATH, and need not be built. Kubernetes programs must have the given minor version, so that
# the control plane does not mix versions. etcd is reused only together with kube-apiserver, because
# the etcd of an older Kubernetes may lack features that this one needs.
#
#   taken.sh v1.37.2 program...
set -euo pipefail
minor=${1%.*}
shift
bin=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/bin
PATH=${KUBEBUILDER_ASSETS:+$KUBEBUILDER_ASSETS:}$PATH

# version NAME PATH prints the version of a program.
version() {
	if [ "$1" = kubectl ]; then "$2" version --client; else "$2" --version; fi 2>/dev/null
}

# matches NAME succeeds if that Kubernetes program is installed in the right version.
matches() {
	local path
	path=$(command -v "$1") && [[ $path != "$bin"/* && $(version "$1" "$path") == *" $minor."* ]]
}

for name in "$@"; do
	path=$(command -v "$name") || continue
	if [[ $path != "$bin"/* ]] && matches "${name/etcd/kube-apiserver}"; then
		echo "$path"
	fi
done
