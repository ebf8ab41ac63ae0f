#!/usr/bin/env bash
# Builds the images from the working tree, and installs or upgrades the chart in the current kubectl
# context. Needs Go, kubectl and Helm 3.14 or later, but no Docker daemon.
#
#   install.sh REPOSITORY [HELM FLAG...]
#
# The images are pushed to REPOSITORY. If that is empty, the context must be a kind, k3d or minikube
# cluster, and that tool loads the images onto its nodes.
#
# Environment:
#   INSTALL_NAMESPACE  namespace of the release (default affinity-system)
#   INSTALL_PLATFORMS  platforms to build, such as "linux/amd64 linux/arm64" (default: see default_platforms)
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

say() { printf '==> %s\n' "$*" >&2; }

fail() {
	printf 'install: %s\n' "$*" >&2
	exit 1
}

require() { command -v "$1" >/dev/null || fail "$1 is not on the PATH"; }

fail_without_registry() {
	fail "set REPOSITORY to a registry that you can push to and the cluster can pull from: make install REPOSITORY=registry.example/team" \
		"(only a kind, k3d or minikube context needs none; the current context is $context)"
}

# choose_loader sets load to the command that copies an image archive to every node of a local cluster.
choose_loader() {
	# minikube names a context after its profile, which can have any name, and marks it with an extension.
	local providers
	providers=$(kubectl --context "$context" config view --minify --output 'jsonpath={.contexts[0].context.extensions[*].extension.provider}')
	if [[ $context == minikube || $providers == *minikube.sigs.k8s.io* ]]; then
		load=(minikube image load --profile "$context")
	elif [[ $context == kind-* ]]; then
		load=(kind load image-archive --name "${context#kind-}")
	elif [[ $context == k3d-* ]]; then
		load=(k3d image import --cluster "${context#k3d-}")
	else
		fail_without_registry
	fi
	require "${load[0]}"
}

# default_platforms prints the platforms of the nodes. A pushed image also gets both common platforms,
# because the server can later be scheduled on a node that does not exist yet.
default_platforms() {
	[ -z "$repository" ] || printf '%s\n' linux/amd64 linux/arm64
	kubectl --context "$context" get nodes --selector kubernetes.io/os=linux \
		--output 'jsonpath={range .items[*]}linux/{.metadata.labels.kubernetes\.io/arch}{"\n"}{end}'
}

# choose_certificates makes a self-signed certificate the default of a first installation in a cluster
# without cert-manager. The user's values come later on the command line, so they take precedence.
choose_certificates() {
	local installed api_versions
	installed=$(helm list --kube-context "$context" --namespace "$namespace" --short --filter '^affinity-webhook$')
	[ -z "$installed" ] || return 0
	api_versions=$(kubectl --context "$context" api-versions)
	if grep -qxF cert-manager.io/v1 <<<"$api_versions"; then
		return 0
	fi

	say "the cluster has no cert-manager, so certificates.provider defaults to helm (a self-signed certificate)"
	echo 'certificates: {provider: helm}' >"$work/certificates.yaml"
	upgrade+=(--values "$work/certificates.yaml")
}

# use_images REPOSITORY IMAGES adds the Helm flags for the images that bin/release printed. A loaded
# image has no digest, and the empty value replaces the digest of an earlier installation.
use_images() {
	local program tag digest key
	while read -r program tag digest; do
		key=image
		[ "$program" = affinity-webhook ] || key=ui.image
		upgrade+=(--set-string "$key.repository=$1/$program,$key.tag=$tag,$key.digest=$digest")
	done <<<"$2"
}

# show_pods prints why the server may not be ready, because Helm reports only that its wait timed out.
# The Events also explain Pods that could not be created.
show_pods() {
	local get=(kubectl --context "$context" --namespace "$namespace" --request-timeout 10s get)
	say "the Pods of the release, and the latest warnings in namespace $namespace"
	"${get[@]}" pods --selector app.kubernetes.io/instance=affinity-webhook
	"${get[@]}" events --field-selector type=Warning --sort-by .metadata.creationTimestamp --no-headers | tail -n 10
}

repository=${1:-}
repository=${repository%/}
shift || true
namespace=${INSTALL_NAMESPACE:-affinity-system}

PATH=$PATH:$root/bin
for program in go helm kubectl; do require "$program"; done

# Another kubeconfig or context for Helm alone would install images built for the wrong cluster.
for flag in "$@"; do
	case $flag in
	--kubeconfig* | --kube-context*) fail "$flag is not supported: set KUBECONFIG or run kubectl config use-context" ;;
	--namespace* | -n) fail "$flag is not supported: set INSTALL_NAMESPACE" ;;
	esac
done

# The context is read once, so that switching it during the build does not redirect the installation.
context=$(kubectl config current-context) || fail "select a cluster with kubectl config use-context"
if [ -z "$repository" ]; then
	choose_loader
elif [[ $repository != *[/.:]* ]]; then
	fail_without_registry
fi

platforms=${INSTALL_PLATFORMS:-$(default_platforms | sort -u)}
[ -n "$platforms" ] || fail "context $context has no Linux nodes: set INSTALL_PLATFORMS, for example to linux/amd64"
if [[ -z $repository && $platforms == *[[:space:]]* ]]; then
	fail "an image archive holds only one platform: set INSTALL_PLATFORMS to one, or set REPOSITORY"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Values from an earlier installation are kept, and new chart defaults are picked up.
upgrade=(helm upgrade --install affinity-webhook "$root/charts/affinity-webhook" --reset-then-reuse-values
	--kube-context "$context" --namespace "$namespace" --create-namespace)
choose_certificates

say "checking the chart and its values against context $context"
"${upgrade[@]}" "$@" --dry-run=server >/dev/null

say "building the images (up to 10 minutes per platform the first time)"
mkdir -p "$root/bin"
go -C "$root/cmd/release" build -buildvcs=false -o "$root/bin/release" .
if [ -n "$repository" ]; then
	# shellcheck disable=SC2086 # one argument per platform
	images=$(cd "$root" && bin/release push "$repository" $platforms)
	use_images "$repository" "$images"
else
	images=$(cd "$root" && bin/release save "$work/images.tar" "$platforms")
	use_images localhost "$images"
	say "loading the images with ${load[*]}"
	"${load[@]}" "$work/images.tar"
fi

say "installing into namespace $namespace of context $context"
if ! "${upgrade[@]}" --wait "$@"; then
	show_pods >&2 || true
	fail "Helm failed; if the server's Pods are not ready, see docs/troubleshooting.md#the-server-does-not-start"
fi
