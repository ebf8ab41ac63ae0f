#!/bin/bash
# The first process of the cluster that cluster.sh starts. It sets up the network, the control plane
# and the registry, and starts the nodes. Node nN has the address 10.88.0.1N and the Pod range 10.244.N.0/24.
set -euxo pipefail
dir=$(cd "${0%/*}/.." && pwd)
export HOME=$dir/state PATH=$dir/bin:/usr/sbin:/usr/bin:/sbin:/bin KUBECONFIG=$dir/state/admin.kubeconfig
cd "$HOME"
address=10.88.0.1

set_up_network() {
	hostname control-plane
	mount -t tmpfs none /run
	ip link set lo up
	ip link add nodes type bridge
	ip address add $address/24 dev nodes
	ip link set nodes up
	ip route add 10.96.0.0/16 dev nodes
	echo 1 >/proc/sys/net/ipv4/ip_forward # of this network namespace only
}

# write_kubeconfig FILE USER [GROUP]
write_kubeconfig() {
	kubeadm kubeconfig user --config kubeadm.yaml --client-name "$2" ${3:+--org "$3"} >"$1.kubeconfig"
}

issue_credentials() {
	cat >kubeadm.yaml <<-EOF
		apiVersion: kubeadm.k8s.io/v1beta4
		kind: InitConfiguration
		localAPIEndpoint: {advertiseAddress: $address}
		nodeRegistration: {criSocket: "unix:///run/unused.sock"}
		---
		apiVersion: kubeadm.k8s.io/v1beta4
		kind: ClusterConfiguration
		kubernetesVersion: $(kubeadm version --output short | cut -d- -f1)
		controlPlaneEndpoint: $address:6443
		certificatesDir: $HOME/pki
		encryptionAlgorithm: ECDSA-P256
	EOF
	kubeadm init phase certs all --config kubeadm.yaml
	write_kubeconfig admin admin system:masters
	for component in kube-controller-manager kube-scheduler kube-proxy; do write_kubeconfig $component system:$component; done
}

# supervise_apiserver runs the API server whenever the file apiserver.stopped does not exist.
supervise_apiserver() {
	set +x
	while true; do
		kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$address --service-cluster-ip-range=10.96.0.0/16 \
			--authorization-mode=Node,RBAC --enable-admission-plugins=NodeRestriction,OwnerReferencesPermissionEnforcement \
			--client-ca-file=pki/ca.crt --tls-cert-file=pki/apiserver.crt --tls-private-key-file=pki/apiserver.key \
			--requestheader-client-ca-file=pki/front-proxy-ca.crt --service-account-issuer=https://kubernetes.default.svc \
			--service-account-key-file=pki/sa.pub --service-account-signing-key-file=pki/sa.key \
			--kubelet-client-certificate=pki/apiserver-kubelet-client.crt --kubelet-client-key=pki/apiserver-kubelet-client.key \
			--kubelet-preferred-address-types=InternalIP &
		until [ -e apiserver.stopped ]; do sleep 0.5; done
		kill -KILL $!
		while [ -e apiserver.stopped ]; do sleep 0.5; done
	done
}

start_control_plane() {
	etcd --data-dir=etcd --unsafe-no-fsync --listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379 \
		--listen-peer-urls=http://127.0.0.1:2380 >etcd.log 2>&1 &
	supervise_apiserver >kube-apiserver.log 2>&1 &
	until kubectl get --raw /readyz; do sleep 1; done
	kubectl create clusterrolebinding kubelet-client --clusterrole=system:kubelet-api-admin --user=kube-apiserver-kubelet-client
	kube-controller-manager --kubeconfig=kube-controller-manager.kubeconfig --leader-elect=false --secure-port=0 --root-ca-file=pki/ca.crt \
		--use-service-account-credentials --service-account-private-key-file=pki/sa.key >kube-controller-manager.log 2>&1 &
	kube-scheduler --kubeconfig=kube-scheduler.kubeconfig --leader-elect=false --secure-port=0 >kube-scheduler.log 2>&1 &
}

start_registry() {
	cat >registry.yaml <<-EOF
		version: 0.1
		log: {level: warn}
		storage: {filesystem: {rootdirectory: $HOME/registry}}
		http: {addr: "$address:5000"}
	EOF
	docker-registry serve registry.yaml >registry.log 2>&1 &
}

# write_pause_image writes the image of the Pod sandbox, a sleeping busybox, in the format of docker save.
write_pause_image() {
	mkdir pause
	tar -C "$dir/bin" -cf pause/layer.tar busybox
	cat >pause/config.json <<-EOF
		{"os": "linux", "architecture": "$(dpkg --print-architecture)",
		"rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <pause/layer.tar | cut -d' ' -f1)"]},
		"config": {"User": "65535", "Entrypoint": ["/busybox", "sleep", "inf"]}}
	EOF
	echo '[{"Config": "config.json", "Layers": ["layer.tar"], "RepoTags": ["localhost/pause:1"]}]' >pause/manifest.json
	tar -C pause -cf pause.tar manifest.json config.json layer.tar
}

# start_proxy NODE runs kube-proxy, without the settings that it would make for the whole machine.
start_proxy() {
	kube-proxy --kubeconfig="$HOME/kube-proxy.kubeconfig" --hostname-override="$1" --proxy-mode=nftables --oom-score-adj=0 \
		--conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0 >kube-proxy.log 2>&1 &
}
export -f start_proxy

# start_node NUMBER
start_node() {
	local name=n$1
	write_kubeconfig "$name" "system:node:$name" system:nodes
	ip netns add "$name"
	ip link add "to-$name" type veth peer name eth0 netns "$name"
	ip link set "to-$name" master nodes up
	ip -netns "$name" address add "$address$1/24" dev eth0
	ip -netns "$name" link set lo up
	ip -netns "$name" link set eth0 up
	ip -netns "$name" route add default via $address
	ip route add "10.244.$1.0/24" via "$address$1"
	nsenter --net="/run/netns/$name" unshare --mount --pid --uts --ipc --fork --kill-child --mount-proc node.sh "$1" >"$name.log" 2>&1 &
}

set_up_network
issue_credentials
start_registry
write_pause_image
start_control_plane
# The API server reaches Services through this proxy. It needs the name of some Node.
start_proxy n1
for number in 1 2 3; do start_node $number; done
wait
