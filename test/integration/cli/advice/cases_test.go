package advice_test

import (
	"fmt"
	"strings"
)

// problemCase produces one problem with the workload "app" in a namespace of its own.
type problemCase struct {
	name string // also that of the namespace
	// settings are the keys of the namespace without their prefix. The defaults are enforce=deny and inject=false.
	settings string
	before   string // objects that run before the settings apply
	apply    string // objects that are applied afterwards
	then     string // a command of the admin, once the workload has its Pods
	pod      string // a Pod whose creation is denied
	adopt    bool   // follow the exemption that adopt offers instead of the finding of status
	// editsPool is set if the case or its fix changes a class or a node. A grant to its own namespace does not count.
	editsPool bool

	reason, kind string // of the finding and of its first fix
	denied       bool   // the server's Event must name the same fix
	// alternative is the kind of a later fix that widens access. The case follows that instead of the first fix, which
	// another case follows.
	alternative string
	restart     bool   // the fix is for future Pods, so delete the present ones afterwards
	nodes       string // of the workload's Pods afterwards, sorted
	opens       string // the node that the fix is meant to open to the whole namespace
	// candidates are the classes that a ChooseClass fix lists. If nodes is set, the user takes the last one.
	candidates string
	// cost is a part of the text of a fix that must have no command. byHand follows a fix that has no patch either.
	cost, byHand string
}

const (
	prefix         = "affinity.cozystack.io/"
	containers     = "containers: [{name: main, image: app}]"
	wantsGPU       = "containers: [{name: main, image: app, resources: {limits: {nvidia.com/gpu: 1}}}]"
	wantsHSM       = "containers: [{name: main, image: app, resources: {limits: {example.com/hsm: 1}}}]"
	inDC1          = "nodeSelector: {pool: dc1}"
	inDC2          = "nodeSelector: {pool: dc2}"
	onSSD          = "nodeSelector: {disk: ssd}"
	mountsData     = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
	onAMD64        = "nodeSelector: {kubernetes.io/arch: amd64}"
	usesPort       = "containers: [{name: main, image: app, ports: [{containerPort: 80, hostPort: %d}]}]"
	toleratesVault = "tolerations: [{key: vault, operator: Exists}]"
	grantVault     = `kubectl patch affinityclass vault --type=json -p '[{"op":"add","path":"/spec/exclusive/namespaces/-","value":"'$NS'"}]'`
	// prefersVault allows dc1 too.
	prefersVault = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [dc1, vault]}]}]}," +
		"preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: {matchExpressions: [{key: pool, operator: In, values: [vault]}]}}]}}"
	ofRelease = "labels: {helm.toolkit.fluxcd.io/name: app, helm.toolkit.fluxcd.io/namespace: $NS}"

	volumeInDC2 = `
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $NS}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], local: {path: /data},
  claimRef: {namespace: $NS, name: data}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [dc2]}]}]}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {volumeName: $NS, storageClassName: "", accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}
---
`
	repelsFromWest = `
{apiVersion: v1, kind: Pod, metadata: {name: loner}, spec: {nodeName: west, containers: [{name: main, image: app}],
  affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: pool, labelSelector: {matchLabels: {app: app}}}]}}}}
---
`
	releaseInDC2 = `
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: app},
  spec: {interval: 1h, chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: charts}}}, values: {affinityClass: dc2}}}
---
`
)

func names(class string, more ...string) string {
	return "annotations: {" + strings.Join(append(more, prefix+"class: "+class), ", ") + "}"
}

func podSpec(fields []string) string {
	spec := strings.Join(append(fields, "terminationGracePeriodSeconds: 0"), ", ")
	if !strings.Contains(spec, "containers:") {
		spec += ", " + containers
	}
	return spec
}

func workload(kind, name, metadata, spec string, podFields ...string) string {
	return fmt.Sprintf("{apiVersion: apps/v1, kind: %s, metadata: {name: %s, %s}, spec: {selector: {matchLabels: {app: %[2]s}}, template: {metadata: {labels: {app: %[2]s}}, spec: {%[5]s}}, %[4]s}}",
		kind, name, metadata, spec, podSpec(podFields))
}

func deployment(metadata string, podFields ...string) string {
	return workload("Deployment", "app", metadata, "replicas: 2", podFields...)
}

func statefulSet(metadata string, podFields ...string) string {
	return workload("StatefulSet", "app", metadata, "replicas: 2", podFields...)
}

func daemonSet(metadata string, podFields ...string) string {
	return workload("DaemonSet", "app", metadata, "", podFields...)
}

func job(metadata, podLabels string, podFields ...string) string {
	return fmt.Sprintf("{apiVersion: batch/v1, kind: Job, metadata: {name: app, %s}, spec: {template: {metadata: {labels: {app: app, %s}}, spec: {restartPolicy: Never, %s}}}}",
		metadata, podLabels, podSpec(podFields))
}

func pod(metadata string, fields ...string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Pod, metadata: {name: app, labels: {app: app}, %s}, spec: {%s}}", metadata, podSpec(fields))
}

func requires(key, value string) string {
	return fmt.Sprintf("affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: %s, operator: In, values: [%s]}]}]}}}", key, value)
}

var cases = []problemCase{
	// Denied workloads.
	{name: "no-inject-label", settings: "allowed-classes=dc1,dc2", apply: deployment(names("dc2")),
		denied: true, reason: "FenceBroken", kind: "EnableInjection", nodes: "dc2 dc2"},
	{name: "helm-without-flux", apply: deployment(names("gpu", "meta.helm.sh/release-name: app")),
		denied: true, reason: "ContractBroken", kind: "EnableInjection", nodes: "gpu gpu"},
	{name: "argo-without-class", settings: "inject=true allowed-classes=dc1,dc2", apply: deployment("annotations: {argocd.argoproj.io/tracking-id: app}", onSSD),
		denied: true, reason: "FenceBroken", kind: "ChooseClass", candidates: "dc2", cost: "in Git", nodes: "dc2 dc2"},
	{name: "chart-ignores-class", apply: releaseInDC2 + deployment(ofRelease),
		denied: true, reason: "ContractBroken", kind: "DeliverToPods", cost: "may restart", nodes: "dc2 dc2",
		byHand: "kubectl annotate -n $NS helmrelease app " + prefix + "delivery=pod"},
	{name: "gpu-without-class", settings: "inject=true allowed-classes=dc1,gpu", apply: deployment("", wantsGPU),
		denied: true, reason: "FenceBroken", kind: "ChooseClass", candidates: "gpu", nodes: "gpu gpu"},
	{name: "gpu-without-injection", settings: "allowed-classes=dc1,gpu", apply: deployment("", wantsGPU),
		denied: true, reason: "FenceBroken", kind: "ChooseClass", cost: "gpu (pool=gpu)", nodes: "gpu gpu",
		byHand: "kubectl patch -n $NS deployment app -p 'spec: {template: {spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}]}}}'"},
	{name: "only-one-class", settings: "inject=true allowed-classes=dc1", apply: deployment(""),
		denied: true, reason: "FenceBroken", kind: "NameClass", nodes: "dc1 dc1"},
	{name: "volume-without-class", settings: "inject=true allowed-classes=dc1,dc2", apply: volumeInDC2 + statefulSet("", mountsData),
		reason: "FenceBroken", kind: "ChooseClass", candidates: "dc2", nodes: "dc2 dc2", // the denial lists both classes
		byHand: "kubectl annotate -n $NS statefulset app " + prefix + "class=dc2"},
	{name: "misspelled-in-git", settings: "inject=true", apply: deployment(names("gpus") + ", labels: {kustomize.toolkit.fluxcd.io/name: apps}"),
		denied: true, reason: "ClassNotFound", kind: "NameClass", cost: "in Git", nodes: "gpu gpu"},
	{name: "default-meets-other-class", settings: "inject=true default-class=dc1", apply: deployment("", inDC2),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "default-meets-no-class", settings: "inject=true default-class=dc1", apply: deployment("", requires("pool", "dc2, dc3")),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "default-opt-out", settings: "inject=true default-class=dc1", apply: deployment("", requires("pool", "dc2, dc3")),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", alternative: "Correct", nodes: "dc2 dc2"},
	{name: "misspelled-class", settings: "inject=true", apply: deployment(names("gpus")),
		denied: true, reason: "ClassNotFound", kind: "NameClass", nodes: "gpu gpu"},
	{name: "class-not-allowed", settings: "inject=true allowed-classes=dc1", apply: statefulSet(names("dc2")),
		denied: true, reason: "FenceBroken", kind: "ChooseClass", cost: "if it can run on the nodes of another class", nodes: "dc1 dc1",
		byHand: "kubectl annotate --overwrite -n $NS statefulset app " + prefix + "class=dc1"},
	{name: "two-classes-fit", settings: "inject=true allowed-classes=dc1,dc2", apply: deployment(""),
		denied: true, reason: "FenceBroken", kind: "ChooseClass", candidates: "dc1, dc2", restart: true, nodes: "dc2 dc2"},
	{name: "sibling-is-no-misspelling", settings: "inject=true", apply: deployment(names("dc3")),
		denied: true, reason: "ClassNotFound", kind: "ChooseClass"},
	{name: "conflicting-platform", settings: "inject=true allowed-classes=arm64,dc1,dc2", apply: deployment(names("arm64"), onAMD64),
		denied: true, reason: "FenceBroken", kind: "ChooseClass", candidates: "dc1, dc2", restart: true, nodes: "dc2 dc2"},
	{name: "conflicting-selector", settings: "inject=true", apply: deployment(names("dc1"), inDC2),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "conflict-hides-another", settings: "inject=true", apply: deployment(names("dc1"), "nodeSelector: {pool: dc2, disk: ssd}"),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "conflicting-affinity", settings: "inject=true", apply: statefulSet(names("dc1"), requires("pool", "dc2")),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "conflict-without-injection", apply: deployment(names("gpu"), inDC2),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", nodes: "gpu gpu"},
	{name: "conflicting-job", settings: "inject=true", apply: job(names("dc1"), "", inDC2),
		denied: true, reason: "ContractBroken", kind: "RemoveConstraint", nodes: "dc1"},
	{name: "selector-from-kueue", apply: job(names("dc1")+", labels: {kueue.x-k8s.io/queue-name: q}", "kueue.x-k8s.io/podset: main", inDC2),
		denied: true, reason: "ContractBroken", kind: "ChangeQueue"},

	// Exclusive classes.
	{name: "reserved-named", settings: "inject=true", apply: deployment(names("vault")),
		denied: true, reason: "ClassReserved", kind: "ChooseClass", nodes: "dc2 dc2",
		byHand: "kubectl annotate --overwrite -n $NS deployment app " + prefix + "class=dc2"},
	{name: "reserved-selected", settings: "inject=true", apply: deployment("", "nodeSelector: {pool: vault}", toleratesVault),
		denied: true, reason: "ClassReserved", kind: "RemoveConstraint", nodes: "dc2 dc2", // disk=ssd only makes the node certain
		byHand: "kubectl patch -n $NS deployment app -p 'spec: {template: {spec: {nodeSelector: {pool: null, disk: ssd}, tolerations: null}}}'"},
	{name: "reserved-device", settings: "inject=true allowed-classes=dc1,overlap", apply: deployment(names("overlap"), wantsHSM, toleratesVault),
		reason: "PendingInClass", kind: "RemoveConstraint", nodes: "dc1 dc1",
		byHand: "kubectl patch -n $NS deployment app -p 'spec: {template: {spec: {containers: [{name: main, resources: null}]}}}'"},
	{name: "reserved-without-list", settings: "inject=true", apply: deployment(names("vault")),
		denied: true, reason: "ClassReserved", kind: "ChooseClass", alternative: "GrantClass", byHand: grantVault, opens: "vault", nodes: "vault vault"},
	{name: "reserved-with-list", settings: "inject=true allowed-classes=dc1", apply: deployment(names("vault"), wantsHSM),
		denied: true, reason: "FenceBroken", kind: "ChooseClass", alternative: "AllowClass", opens: "vault", nodes: "vault vault",
		byHand: "kubectl annotate --overwrite namespace $NS " + prefix + "allowed-classes=dc1,vault"},
	{name: "reserved-inside-allowed", settings: "inject=true allowed-classes=dc1,overlap", apply: deployment(names("overlap"), wantsHSM, toleratesVault),
		reason: "PendingInClass", kind: "RemoveConstraint", alternative: "GrantClass", byHand: grantVault, restart: true, nodes: "vault vault"},
	{name: "reserved-toleration", apply: deployment("", onSSD, "tolerations: [{key: vault, operator: Exists}]"),
		denied: true, reason: "ClassReserved", kind: "RemoveToleration", nodes: "dc2 dc2"},
	{name: "reserved-wildcard", apply: daemonSet("", "tolerations: [{operator: Exists}]"),
		reason: "ClassReserved", kind: "AddConstraints", nodes: "arm cordoned dc1 dc2 east gpu late west"},
	{name: "reserved-untainted", editsPool: true, settings: "inject=true allowed-classes=dc1,unreserved", apply: deployment(names("unreserved")),
		reason: "NodesUntainted", kind: "TaintNodes", restart: true, nodes: "unreserved unreserved"},

	// DaemonSets.
	{name: "daemons-tainted-class", apply: daemonSet(names("gpu")),
		denied: true, reason: "ContractBroken", kind: "AddConstraints", nodes: "gpu"},
	{name: "daemons-allowed", settings: "allowed-classes=dc1,gpu", apply: daemonSet("", "tolerations: [{key: gpu, operator: Exists}]"),
		denied: true, reason: "FenceBroken", kind: "AddConstraints", nodes: "dc1 gpu"},
	{name: "daemons-before-injection", settings: "inject=true", before: daemonSet(names("gpu")),
		reason: "ContractBroken", kind: "Recreate", cost: "may take it off some nodes", byHand: "kubectl rollout restart -n $NS daemonset app", nodes: "gpu"},
	{name: "daemons-before-allowed", settings: "inject=true allowed-classes=dc1", before: daemonSet(""),
		reason: "FenceBroken", kind: "Recreate", cost: "may take it off some nodes", byHand: "kubectl rollout restart -n $NS daemonset app", nodes: "dc1"},
	{name: "daemons-without-nodes", apply: daemonSet(names("gpu"), "nodeSelector: {pool: gpu}"),
		reason: "MayStayPending", kind: "AddToleration", nodes: "gpu"},

	// Exemptions.
	{name: "exempt-deployment", settings: "allowed-classes=dc1", before: deployment("", inDC2),
		adopt: true, reason: "FenceBroken", kind: "Exempt", restart: true, nodes: "dc2 dc2"},
	{name: "exempt-daemons", settings: "allowed-classes=dc1", before: daemonSet(""),
		adopt: true, reason: "FenceBroken", kind: "Exempt", restart: true, nodes: "dc1 dc2"},

	// Pods that are pinned to a node, or that carry an earlier injection.
	{name: "pinned-outside-class", settings: "inject=true", pod: pod(names("dc1"), "nodeName: dc2"),
		reason: "ContractBroken", kind: "RemoveConstraint", nodes: "dc1"},
	{name: "pinned-outside-allowed", settings: "allowed-classes=dc1", pod: pod("", "nodeName: dc2"),
		reason: "FenceBroken", kind: "RemoveConstraint", nodes: "dc1"},
	{name: "pinned-template", settings: "inject=true default-class=dc1 allowed-classes=dc1", apply: deployment("", "nodeName: dc2"),
		denied: true, reason: "FenceBroken", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "selector-from-injection", settings: "inject=true", apply: deployment(names("dc1")), then: "kubectl annotate --overwrite -n $NS deployment app " + prefix + "class=dc2",
		reason: "OutsideClass", kind: "Recreate", nodes: "dc2 dc2"},

	// Pending Pods.
	{name: "class-lacks-toleration", editsPool: true, settings: "inject=true", apply: deployment(names("arm")),
		reason: "PendingInClass", kind: "TolerateInClass", nodes: "arm arm"},
	{name: "class-got-toleration", editsPool: true, settings: "inject=true", apply: deployment(names("late")),
		then:   `kubectl patch affinityclass late --type=merge -p '{"spec":{"tolerations":[{"key":"late","operator":"Exists"}]}}'`,
		reason: "PendingInClass", kind: "Recreate", nodes: "late late"},
	{name: "workload-lacks-toleration", apply: statefulSet(names("gpu"), "nodeSelector: {pool: gpu}"),
		reason: "PendingInClass", kind: "AddToleration", nodes: "gpu gpu"},
	{name: "spread-of-class", settings: "inject=true", apply: deployment(names("spread")),
		reason: "PendingInClass", kind: "RelaxSpread", nodes: "dc1 dc1"},
	{name: "spread-of-workload", settings: "inject=true", apply: statefulSet(names("dc1"),
		"topologySpreadConstraints: [{topologyKey: pool, maxSkew: 1, minDomains: 2, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: app}}}]"),
		reason: "PendingInClass", kind: "RelaxSpread", nodes: "dc1 dc1"},
	{name: "spread-meets-anti-affinity", settings: "inject=true", apply: repelsFromWest + deployment(names("both-sides")),
		reason: "PendingInClass", kind: "RelaxSpread", nodes: "east east"},
	{name: "selector-excludes-class", settings: "inject=true", apply: deployment(names("dc1"), onSSD),
		reason: "PendingInClass", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "affinity-excludes-class", settings: "inject=true", apply: job(names("dc1"), "", requires("disk", "ssd")),
		reason: "PendingInClass", kind: "RemoveConstraint", nodes: "dc1"},
	{name: "selector-excludes-default", settings: "inject=true default-class=dc1", apply: deployment("", onSSD),
		reason: "PendingInClass", kind: "RemoveConstraint", nodes: "dc1 dc1"},
	{name: "platform-outside-allowed", settings: "inject=true default-class=dc1 allowed-classes=dc1", apply: deployment("", "nodeSelector: {nvidia.com/gpu.product: large}"),
		reason: "PendingInClass", kind: "AddNodes"},
	{name: "port-in-use", settings: "inject=true", apply: deployment(names("dc2"), fmt.Sprintf(usesPort, 8001)),
		reason: "PendingInClass", kind: "AddNodes"},
	{name: "rollout-stalls", settings: "inject=true", apply: workload("Deployment", "app", names("dc2"), "replicas: 1", fmt.Sprintf(usesPort, 8002)),
		then:   "kubectl rollout status -n $NS deployment app && kubectl rollout restart -n $NS deployment app",
		reason: "PendingInClass", kind: "Correct", cost: "down during", nodes: "dc2",
		byHand: "kubectl patch -n $NS deployment app -p 'spec: {strategy: {rollingUpdate: {maxUnavailable: 1}}}'"},
	{name: "gpu-in-default-class", settings: "inject=true default-class=dc1 allowed-classes=dc1,dc2,gpu", apply: deployment("", wantsGPU),
		reason: "PendingInClass", kind: "ChooseClass", candidates: "gpu", nodes: "gpu gpu"},
	{name: "gpus-exceed-their-class", settings: "inject=true default-class=dc1 allowed-classes=dc1,gpu", apply: deployment("", strings.Replace(wantsGPU, ": 1", ": 40", 1)),
		reason: "PendingInClass", kind: "ChooseClass", candidates: "gpu"},
	{name: "gpu-in-named-class", apply: deployment(names("dc1"), inDC1, wantsGPU, "tolerations: [{key: gpu, operator: Exists}]"),
		reason: "PendingInClass", kind: "ChooseClass", candidates: "gpu"},
	{name: "volume-in-other-class", settings: "inject=true allowed-classes=dc1,dc2", apply: volumeInDC2 + statefulSet(names("dc1"), mountsData),
		reason: "VolumeOutsideClass", kind: "ChooseClass", candidates: "dc2", nodes: "dc2 dc2"},
	{name: "volume-of-denied-pods", settings: "default-class=dc1", before: volumeInDC2 + statefulSet("", mountsData),
		reason: "ContractBroken", kind: "ChooseClass", candidates: "dc2"},
	{name: "volume-outside-allowed", settings: "inject=true allowed-classes=dc1", apply: volumeInDC2 + statefulSet(names("dc1"), mountsData),
		reason: "VolumeOutsideClass", kind: "MoveData"},
	{name: "cordoned-class", editsPool: true, settings: "inject=true", apply: deployment(names("cordoned")),
		reason: "PendingInClass", kind: "Uncordon", byHand: "kubectl uncordon cordoned", nodes: "cordoned cordoned"},
	{name: "empty-class", settings: "inject=true", apply: deployment(names("empty")),
		reason: "PendingInClass", kind: "AddNodes"},

	// Namespaces without labels, which are in warn mode and have injection.
	{name: "unlabelled-kept-off", settings: unlabelled, apply: deployment("", wantsHSM, toleratesVault),
		reason: "PendingInClass", restart: true, kind: "RemoveConstraint", alternative: "GrantClass", byHand: grantVault, opens: "vault", nodes: "vault vault"},
	{name: "unlabelled-class-change", settings: unlabelled, apply: deployment(names("dc1")), then: "kubectl annotate --overwrite -n $NS deployment app " + prefix + "class=dc2",
		reason: "OutsideClass", kind: "Recreate", nodes: "dc2 dc2"},
	{name: "unlabelled-pending", settings: unlabelled, apply: deployment(names("dc1"), onSSD),
		reason: "PendingInClass", kind: "RemoveConstraint", nodes: "dc1 dc1"},

	// Settings that have no effect.
	{name: "misspelled-namespace-key", settings: "inject=true default-class=dc1 allowed-class=dc1", apply: deployment(""),
		byHand: "kubectl annotate namespace $NS " + prefix + "allowed-classes=dc1 " + prefix + "allowed-class-",
		reason: "KeyUnknown", kind: "CorrectKey", restart: true, nodes: "dc1 dc1"},
	{name: "misspelled-workload-key", settings: "inject=true", apply: deployment("annotations: {" + prefix + "classname: gpu}"),
		byHand: "kubectl annotate -n $NS deployment app " + prefix + "class=gpu " + prefix + "classname-",
		reason: "ClassIgnored", kind: "CorrectKey", restart: true, nodes: "gpu gpu"},
	{name: "label-for-annotation", settings: "inject=true", apply: deployment("labels: {" + prefix + "class: gpu}"),
		byHand: "kubectl annotate -n $NS deployment app " + prefix + "class=gpu && kubectl label -n $NS deployment app " + prefix + "class-",
		reason: "ClassIgnored", kind: "CorrectKey", restart: true, nodes: "gpu gpu"},
	{name: "allowed-not-enforced", settings: "enforce=warn allowed-classes=dc1", apply: deployment("", inDC1),
		reason: "NotEnforced", kind: "Govern", restart: true, nodes: "dc1 dc1"},
}

// ungovernedCases run with the chart's default values.
var ungovernedCases = []problemCase{
	{name: "intruder-with-toleration", settings: unlabelled, apply: workload("Deployment", "app", "", "replicas: 2", toleratesVault, prefersVault),
		reason: "ForeignPod", kind: "RemoveToleration", nodes: "dc1 dc1"},
	{name: "intruder-with-device", settings: unlabelled, apply: deployment("", wantsHSM, toleratesVault),
		reason: "ForeignPod", kind: "RemoveConstraint", alternative: "GrantClass", byHand: grantVault, restart: true, nodes: "vault vault"},
	{name: "intruder-before-adoption", before: deployment("", wantsHSM, toleratesVault),
		reason: "ClassReserved", kind: "RemoveConstraint", alternative: "GrantClass", byHand: grantVault, opens: "vault", restart: true, nodes: "vault vault"},
	{name: "not-governed", settings: unlabelled, apply: deployment(names("gpu")),
		reason: "ClassIgnored", kind: "Govern", restart: true, nodes: "gpu gpu"},
}
