#!/bin/bash
# Usage: node.sh NUMBER
#
# Runs containerd, kube-proxy and the kubelet of one node. control-plane.sh starts it in the node's namespaces.
set -euxo pipefail
name=n$1 registry=10.88.0.1:5000
mkdir -p "$HOME/$name"/{cni,lib,log,registries/$registry}
cd "$HOME/$name"

hostname "$name"
echo 1 >/proc/sys/net/ipv4/ip_forward # of this network namespace only
mount -t tmpfs none /run
mount --bind lib /var/lib
mount --bind log /var/log
mount --make-rshared /

cat >"registries/$registry/hosts.toml" <<EOF
server = "http://$registry"
[host."http://$registry"]
EOF
cat >cni/pods.conflist <<EOF
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "10.244.$1.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
EOF
cat >containerd.toml <<EOF
version = 2
[plugins."io.containerd.internal.v1.opt"]
  path = "$PWD/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  disable_apparmor = true
  disable_cgroup = true
  disable_hugetlb_controller = true
  restrict_oom_score_adj = true
  cni = {bin_dir = "$HOME/../cni", conf_dir = "$PWD/cni"}
  registry = {config_path = "$PWD/registries"}
EOF
# With an empty file, containerd would give Pods the resolver of the machine.
echo "nameserver 127.0.0.1" >resolv.conf
cat >kubelet.yaml <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: $HOME/pki/ca.crt}}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
resolvConf: $PWD/resolv.conf
volumePluginDir: $PWD/plugins
# Leave the machine's cgroups and kernel settings alone.
featureGates: {KubeletInUserNamespace: true}
cgroupsPerQOS: false
enforceNodeAllocatable: []
makeIPTablesUtilChains: false
oomScoreAdj: 0
# Run on any machine, however full its disk is.
failCgroupV1: false
failSwapOn: false
localStorageCapacityIsolation: false
evictionHard: {nodefs.available: "0%"}
imageGCHighThresholdPercent: 100
EOF

containerd --config containerd.toml >containerd.log 2>&1 &
until ctr version; do sleep 0.5; done
ctr --namespace k8s.io images import "$HOME/pause.tar"
start_proxy "$name"
kubelet --config=kubelet.yaml --kubeconfig="$HOME/$name.kubeconfig" --node-ip="10.88.0.1$1" \
	--node-labels="topology.kubernetes.io/zone=dc$1" --housekeeping-interval=60s >kubelet.log 2>&1 &
wait
