#!/usr/bin/env bash
# Fails if another module would compile the Kubernetes libraries or Helm again. The build cache can
# reuse a package only if all the packages that it imports are unchanged. So each module that uses
# client-go needs the main module's versions of Helm, of the Kubernetes libraries, and of everything
# that those libraries import.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
cd "$root"

libraries=$(go list -deps ./cmd/... | grep -E '^(k8s\.io|sigs\.k8s\.io/controller-runtime)/')
shared=$(go list -deps -f '{{with .Module}}{{.Path}} {{.Version}}{{end}}' $libraries | sort -u && go list -m helm.sh/helm/v4)

status=0
for module in $(modules); do
	# cert-manager needs newer versions, and only the scheduled tests build it.
	[ "$module" != ./test/long/certmanager ] || continue
	grep -q 'k8s.io/client-go ' "$module/go.mod" || continue
	required=$(awk 'NR == FNR { shared[$1]; next } $1 in shared { print $1 }' - "$module/go.mod" <<<"$shared" | sort -u)
	versions=$(go -C "$module" list -m -f '{{.Path}} {{(or .Replace .).Version}}' $required)
	while read -r path version; do
		wanted=$(awk -v path="$path" '$1 == path { print $2 }' <<<"$shared")
		if [ "$version" != "$wanted" ]; then
			echo "$module/go.mod: $path is $version, but the main module has $wanted; use one version in both"
			status=1
		fi
	done <<<"$versions"
done
exit $status
