#!/usr/bin/env bash
# Makes FILE a link to Helm 3.14 or later, unless it already is such a Helm. It looks in the same places
# as prebuilt.sh, and exits with status 1 if it finds none.
#
#   prebuilt-helm.sh FILE
set -euo pipefail
file=$1
conda=$(realpath -m "$(dirname "$file")")/conda-helm

is_suitable() {
	[[ $("$1" version --short 2>/dev/null) =~ ^v([0-9]+)\.([0-9]+) ]] && ((BASH_REMATCH[1] * 100 + BASH_REMATCH[2] >= 314))
}

link_from() {
	local path
	path=$(PATH=$1 command -v helm) && is_suitable "$path" || return 1
	# The path is not resolved, because the launcher of a version manager depends on its name.
	mkdir -p "$(dirname "$file")" && ln -sf "$(realpath --no-symlinks "$path")" "$file" || exit
	echo "==> prebuilt Helm from $path"
}

if is_suitable "$file" || link_from "${KUBEBUILDER_ASSETS:+$KUBEBUILDER_ASSETS:}$PATH" || link_from "$conda/bin"; then
	exit
fi
command -v micromamba >/dev/null || exit 1
rm -rf "$conda" # an interrupted install
"$(dirname "${BASH_SOURCE[0]}")/step.sh" "Helm from conda-forge, with micromamba: up to 2 minutes" \
	micromamba create --quiet --yes --prefix "$conda" --override-channels --channel conda-forge kubernetes-helm
link_from "$conda/bin"
