#!/usr/bin/env bash
# Links prebuilt Kubernetes programs of one minor version into DIR. They come from
# KUBEBUILDER_ASSETS or the PATH. Otherwise micromamba, if it is there, installs the oldest accepted
# version from conda-forge next to DIR. Exits with status 1 if there is no complete set.
#
#   prebuilt.sh DIR OLDEST_MINOR [NEWEST_MINOR]
set -euo pipefail
dir=$(realpath -m "$1") oldest=$2 newest=${3:-}
conda=$(dirname "$dir")/conda-kubernetes-1.$oldest

# minor COMMAND... prints the minor version that a Kubernetes program reports.
minor() { "$@" 2>/dev/null | sed -n '1s/.* v1\.\([0-9]*\)\..*/\1/p'; }

# link_from SEARCH_PATH links the programs if they are all there and their versions fit together.
# Otherwise it sets problem and fails.
link_from() {
	local name path version server
	local -A paths
	for name in kube-apiserver kube-controller-manager kube-scheduler kubectl etcd; do
		problem="$name is missing"
		path=$(PATH=$1 command -v "$name") || return 1
		problem="$path does not run or has an unsuitable version"
		case $name in
		kube-apiserver) server=$(minor "$path" --version) && ((server >= oldest && server <= ${newest:-server})) ;;
		kube-*) version=$(minor "$path" --version) && ((version == server)) ;;
		kubectl) version=$(minor "$path" version --client) && ((version >= server - 1 && version <= server + 1)) ;;
		etcd) "$path" --version >/dev/null 2>&1 ;;
		esac || return 1
		# DIR itself may be on the PATH, and a link must not point to itself.
		paths[$name]=$(realpath "$path")
	done
	mkdir -p "$dir" || exit
	for name in "${!paths[@]}"; do ln -sfr "${paths[$name]}" "$dir/$name" || exit; done
	echo "==> prebuilt Kubernetes 1.$server from $(dirname "${paths[kube-apiserver]}")"
}

link_from "${KUBEBUILDER_ASSETS:+$KUBEBUILDER_ASSETS:}$PATH" && exit
echo "==> no usable Kubernetes in KUBEBUILDER_ASSETS or on the PATH: $problem"
link_from "$conda/bin" && exit
if command -v micromamba >/dev/null; then
	rm -rf "$conda" # an interrupted install
	"$(dirname "${BASH_SOURCE[0]}")/step.sh" "Kubernetes 1.$oldest from conda-forge, with micromamba: up to 2 minutes" \
		micromamba create --quiet --yes --prefix "$conda" --override-channels --channel conda-forge \
		"kubernetes-server=1.$oldest" "kubernetes-client=1.$oldest" etcd && link_from "$conda/bin" && exit
fi
echo "==> to use prebuilt programs, install micromamba, or put etcd, kube-apiserver, kube-controller-manager," \
	"kube-scheduler and kubectl of Kubernetes 1.$oldest in KUBEBUILDER_ASSETS" >&2
exit 1
