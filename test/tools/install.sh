#!/usr/bin/env bash
# Builds the images from the working tree, pushes them to a registry, and installs or upgrades the
# chart in the current kubectl context. Needs Go, kubectl and Helm 3.14 or later, but no Docker daemon.
#
#   install.sh REPOSITORY [HELM FLAG...]
#
# Environment:
#   INSTALL_NAMESPACE  namespace of the release (default affinity-system)
#   INSTALL_PLATFORMS  platforms to build, such as "linux/amd64 linux/arm64" (default: those of the nodes)
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

fail() {
	printf 'install: %s\n' "$*" >&2
	exit 1
}

repository=${1:-}
repository=${repository%/}
[[ $repository == */* || $repository == *[.:]* ]] ||
	fail "set REPOSITORY to a registry that you can push to and the cluster can pull from: make install REPOSITORY=registry.example/team"
shift
namespace=${INSTALL_NAMESPACE:-affinity-system}

PATH=$PATH:$root/bin
for program in go helm kubectl; do
	command -v "$program" >/dev/null || fail "$program is not on the PATH"
done

# Another kubeconfig or context for Helm alone would install images built for the wrong cluster.
for flag in "$@"; do
	case $flag in
	--kubeconfig* | --kube-context*) fail "$flag is not supported: set KUBECONFIG or run kubectl config use-context" ;;
	--namespace* | -n) fail "$flag is not supported: set INSTALL_NAMESPACE" ;;
	esac
done

# The context is read once, so that switching it during the build does not redirect the installation.
context=$(kubectl config current-context) || fail "select a cluster with kubectl config use-context"
platforms=${INSTALL_PLATFORMS:-$(kubectl --context "$context" get nodes --selector kubernetes.io/os=linux \
	--output 'jsonpath={range .items[*]}linux/{.metadata.labels.kubernetes\.io/arch}{"\n"}{end}' | sort -u)}
[ -n "$platforms" ] || fail "context $context has no Linux nodes: set INSTALL_PLATFORMS, for example to linux/amd64"

# Values from an earlier installation are kept, and new chart defaults are picked up.
upgrade=(helm upgrade --install affinity-webhook "$root/charts/affinity-webhook" --reset-then-reuse-values
	--kube-context "$context" --namespace "$namespace" --create-namespace)

say "checking the chart and its values against context $context"
"${upgrade[@]}" "$@" --dry-run=server >/dev/null

say "building the images and pushing them to $repository (up to 10 minutes per platform the first time)"
mkdir -p "$root/bin"
go -C "$tools/release" build -buildvcs=false -o "$root/bin/release" .
# shellcheck disable=SC2086 # one argument per platform
images=$(cd "$root" && bin/release push "$repository" $platforms)
while read -r program tag digest; do
	key=image
	[ "$program" = affinity-webhook ] || key=ui.image
	upgrade+=(--set-string "$key.repository=$repository/$program,$key.tag=$tag,$key.digest=$digest")
done <<<"$images"

say "installing into namespace $namespace of context $context"
"${upgrade[@]}" --wait "$@"
