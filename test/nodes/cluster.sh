#!/usr/bin/env bash
# Manages a cluster of three real nodes and an image registry on this machine, in the directory DIR.
#
#   cluster.sh DIR up | down
#   cluster.sh DIR run COMMAND...                     runs a command in the cluster's network
#   cluster.sh DIR cut-off NODE | reconnect NODE
#   cluster.sh DIR stop-apiserver | start-apiserver
#
# Root is needed only to map user IDs and to enter the cluster's network. The cluster runs as an
# unprivileged user, in namespaces without an uplink. It changes no cgroup or kernel setting of the
# machine, so its containers have no resource limits. It has no DNS.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../tools/common.sh"
dir=$1 action=$2
shift 2

# The user ID on the machine of the cluster's root.
first_id=100000
# The newest kubelet on conda-forge that was tested. It may be three minor versions behind the API server.
kubelet_version=1.34.3
packages=$root/bin/node-packages

fail() {
	printf 'cluster: %s\n' "$*" >&2
	exit 1
}

# wait_for DESCRIPTION COMMAND... repeats the command for up to five minutes.
wait_for() {
	local deadline=$((SECONDS + 300))
	until "${@:2}" >/dev/null 2>&1; do
		[ $SECONDS -lt $deadline ] || fail "timed out waiting for $1; see $dir/control.log and the logs in $dir/state"
		sleep 0.5
	done
}

in_network() {
	GOPROXY=off NO_PROXY='*' no_proxy='*' nsenter --target "$(<"$dir/init.pid")" --net "$@"
}

# download unpacks the node's programs. It installs nothing, because the packages would start services.
download() {
	[ ! -e "$packages/complete" ] || return 0
	command -v micromamba >/dev/null || fail "micromamba is not on the PATH; it downloads the kubelet from conda-forge"
	say "downloading containerd, the kubelet and a registry into $packages"
	rm -rf "$packages" && mkdir -p "$packages/archives"
	(cd "$packages/archives" && apt-get download -qq busybox-static containerd containernetworking-plugins docker-registry runc) ||
		fail "could not download the Debian 12 packages; run apt-get update"
	for archive in "$packages"/archives/*.deb; do dpkg --extract "$archive" "$packages/debian"; done
	micromamba create --quiet --yes --prefix "$packages/conda" --override-channels --channel conda-forge "kubernetes-node=$kubelet_version"
	touch "$packages/complete"
}

# copy_programs puts everything that the cluster runs into DIR, because its user may be unable to read the checkout.
copy_programs() {
	mkdir "$dir/bin" "$dir/state"
	cp -L "$packages"/conda/bin/kube* "$packages"/debian/usr/bin/* "$packages/debian/bin/busybox" "$root"/test/nodes/{control-plane,node}.sh "$dir/bin"
	cp -r "$packages/debian/usr/lib/cni" "$dir/cni"
	local name source
	for name in etcd kube-apiserver kube-controller-manager kube-scheduler kubectl; do
		source=$(readlink -f "$root/bin/$name")
		[ -e "$dir/bin/${source##*/}" ] || cp "$source" "$dir/bin"
		[ -e "$dir/bin/$name" ] || ln -s "${source##*/}" "$dir/bin/$name"
	done
	chmod a+x "$dir" && chmod -R a+rX "$dir/bin" "$dir/cni"
	chown "$first_id:$first_id" "$dir/state"
}

has_own_user_namespace() { [ "$(readlink "/proc/$1/ns/user")" != "$(readlink /proc/self/ns/user)" ]; }

nodes_are_ready() {
	in_network "$dir/bin/kubectl" --kubeconfig "$dir/state/admin.kubeconfig" --cache-dir "$dir/cache" wait --for=condition=Ready --timeout=5s nodes/n{1,2,3}
}

up() {
	[ "$(id -u)" = 0 ] || fail "starting a cluster needs root; or use your own with USE_KUBECONFIG=yes"
	command -v nft >/dev/null && command -v conntrack >/dev/null && command -v ip >/dev/null ||
		fail "install these packages first: apt-get install conntrack iproute2 nftables"
	download
	copy_programs
	say "starting a cluster of three nodes"
	unshare --user sleep 600 &
	local holder=$!
	wait_for "the user namespace" has_own_user_namespace $holder
	echo "0 $first_id 65536" >"/proc/$holder/uid_map"
	echo "0 $first_id 65536" >"/proc/$holder/gid_map"
	setsid nsenter --target $holder --user --setuid 0 --setgid 0 \
		unshare --net --mount --pid --uts --ipc --fork --kill-child --mount-proc \
		env -i "$dir/bin/control-plane.sh" </dev/null >"$dir/control.log" 2>&1 &
	local parent=$!
	wait_for "the first process" pgrep --parent $parent
	pgrep --parent $parent >"$dir/init.pid"
	kill $holder
	wait_for "the nodes" nodes_are_ready
}

# down ends the first process of the cluster's PID namespace, and with it all others.
down() {
	[ -s "$dir/init.pid" ] || return 0
	kill -KILL "$(<"$dir/init.pid")" || true
	wait_for "the cluster to stop" test ! -e "/proc/$(<"$dir/init.pid")/ns/pid"
	rm "$dir/init.pid"
}

case $action in
up | down) "$action" ;;
run) in_network "$@" ;;
cut-off) in_network ip link set "to-$1" down ;;
reconnect) in_network ip link set "to-$1" up ;;
stop-apiserver) touch "$dir/state/apiserver.stopped" ;;
start-apiserver) rm -f "$dir/state/apiserver.stopped" ;;
*) fail "unknown action $action" ;;
esac
