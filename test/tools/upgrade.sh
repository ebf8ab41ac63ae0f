#!/usr/bin/env bash
# Usage: upgrade.sh COMMIT
#
# Builds releases of COMMIT and of this commit, then upgrades a running server from the first to the second and
# rolls it back: once with old and new replicas side by side, and once with Helm and an outage in the middle.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
cd "$root"
from=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
here=linux/$(go env GOARCH)

git clone --quiet --shared --no-checkout . "$work/source"
git -C "$work/source" checkout --quiet --detach "$(git rev-parse "$from^{commit}")"
go -C "$work/source" build -buildvcs=false -o bin/ ./cmd/affinity-webhook
# The release tool reads files of its own commit, so the older commit is built with its own tool.
go -C "$work/source/cmd/release" build -buildvcs=false -o "$work/release" .
(cd "$work/source" && "$work/release" make v0.0.0-before "$work/before" cozystack "$here")
bin/release make v0.0.0-now "$work/now" cozystack "$here"
export AFFINITYCLASS_RELEASE_BEFORE=$work/before AFFINITYCLASS_RELEASE=$work/now
export AFFINITYCLASS_PREVIOUS_CHECKOUT=$work/source
go test -count=1 -v -p 1 -timeout 30m -run '^(TestRollout_UpgradeAndRollback|TestUpgrade_FromReleasedServer)$' \
	./test/integration/availability/fault ./test/integration/installation/install
