#!/usr/bin/env bash
# Builds a third-party program or a stand-in, unless a checkout on this machine has already built it.
# Go's own cache holds only packages, so each new clone would link every program again.
#
#   cached-build.sh OUTPUT MINUTES MODULE PACKAGE [BUILD FLAG...]
#
# MODULE is a directory, and MINUTES is the time of a first build. The cache key covers the Go version,
# the flags, go.mod, go.sum and the files of a local PACKAGE, which must not import other local packages.
set -euo pipefail
shopt -s extglob
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
output=$(realpath --no-symlinks --canonicalize-missing "$1") minutes=$2 module=$3 package=$4 flags=("${@:5}")
name=${output##*/}
cd "$module"

# These settings match the Makefile's, so that all builds share their compiled packages.
export CGO_ENABLED=0 GOWORK=off GOFLAGS="-buildvcs=false $(<"$root/cmd/release/goflags.txt")"

describe_inputs() {
	go env GOVERSION GOOS GOARCH GOAMD64 GOARM64 GOEXPERIMENT GOFLAGS
	printf '%s\n' "$package" "${flags[@]}"
	sha256sum go.mod go.sum
	if [[ $package == .* ]]; then
		sha256sum "$package"/!(*_test).go
	fi
}

key=$(describe_inputs | sha256sum)
cached=${XDG_CACHE_HOME:-$HOME/.cache}/affinityclass/$name-${key:0:32}
mkdir -p "${cached%/*}" "${output%/*}"

# Each file gets its final name by a rename. Concurrent builds therefore never see a partial file, a running
# program is not overwritten, and a symbolic link is replaced instead of its target.
partial=
trap 'rm -f "$partial"' EXIT
if [ ! -x "$cached" ]; then
	partial=$(mktemp "$cached.XXXXXX")
	"$root/test/cluster/step.sh" "build $name: up to $minutes minutes the first time" go build "${flags[@]}" -o "$partial" "$package" >&2
	mv -fT "$partial" "$cached"
fi

# The checkout gets a copy, so that the cache can be deleted.
if ! cmp --silent "$cached" "$output"; then
	partial=$(mktemp "$output.XXXXXX")
	install -m 755 "$cached" "$partial"
	mv -fT "$partial" "$output"
fi
