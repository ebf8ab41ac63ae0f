package nodepool_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
)

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	object := new(T)
	if err := yaml.Unmarshal([]byte(text), object); err != nil {
		t.Fatal(err)
	}
	return object
}

func TestMatch_Rules(t *testing.T) {
	const zone = corev1.LabelTopologyZone
	requires := func(key, operator, value string) string {
		return "template: {spec: {requirements: [{key: " + key + ", operator: " + operator + ", values: ['" + value + "']}]}}"
	}
	provider := func(group string) string { return "template: {spec: {nodeClassRef: {group: " + group + "}}}" }
	aws, azure := provider("karpenter.k8s.aws"), provider("karpenter.azure.com")
	lacksGPU := &nodepool.Refusal{Device: "example.com/gpu"}
	const (
		gpu      = "example.com/gpu: 1"
		starting = "startupTaints: [{key: t, effect: NoSchedule}]" // with nodeTaint, the pool counts as empty
		taint    = "{key: t, effect: NoSchedule}"
		tainted  = "template: {spec: {taints: [" + taint + "]}}"
	)

	for name, tt := range map[string]struct {
		metadata, spec, status string // of the NodePool
		nodeTaint              string
		selector, requests     string // of the Pod
		adds                   bool
		refusal                *nodepool.Refusal
	}{
		"Gte includes its bound": {spec: requires("gen", "Gte", "3"), selector: "gen: '3'", adds: true},
		"below Gte":              {spec: requires("gen", "Gte", "3"), selector: "gen: '2'"},
		"Gte zero":               {spec: requires("gen", "Gte", "0"), selector: "gen: '0'", adds: true},
		"Lte includes its bound": {spec: requires("gen", "Lte", "3"), selector: "gen: '3'", adds: true},
		"above Lte":              {spec: requires("gen", "Lte", "3"), selector: "gen: '4'"},

		"the zone of a node":   {selector: zone + ": a", adds: true},
		"an unknown zone":      {selector: zone + ": b"},
		"an unknown region":    {selector: corev1.LabelTopologyRegion + ": eu"},
		"a listed zone":        {spec: requires(zone, "In", "b"), selector: zone + ": b", adds: true},
		"NotIn lists no zone":  {spec: requires(zone, "NotIn", "a"), selector: zone + ": b"},
		"a CSI driver's label": {selector: "topology.disk.csi.azure.com/zone: a", adds: true},

		"a label of Karpenter":          {spec: aws, selector: "karpenter.sh/capacity-type: spot", adds: true},
		"a misspelled one":              {spec: aws, selector: "karpenter.sh/capacitytype: spot"},
		"a label of AWS":                {spec: aws, selector: "karpenter.k8s.aws/instance-family: m6i, topology.k8s.aws/zone-id: a", adds: true},
		"a misspelled one of AWS":       {spec: aws, selector: "karpenter.k8s.aws/instance-famly: m6i"},
		"a newer one that a node has":   {spec: aws, selector: "karpenter.k8s.aws/newer: b", adds: true},
		"a label of Azure":              {spec: azure, selector: "karpenter.azure.com/sku-cpu: '8', kubernetes.azure.com/scalesetpriority: spot", adds: true},
		"a misspelled one of Azure":     {spec: azure, selector: "karpenter.azure.com/sku-cpus: '8'"},
		"a label of the wrong provider": {spec: azure, selector: "karpenter.k8s.aws/instance-family: m6i"},
		"a provider without a list":     {spec: provider("karpenter.example.com"), selector: "karpenter.example.com/size: big", adds: true},

		"no sign of a device":           {requests: gpu, refusal: lacksGPU},
		"none in the chosen pool":       {selector: "karpenter.sh/nodepool: p", requests: gpu, refusal: lacksGPU},
		"none in a pool for other Pods": {spec: tainted, requests: gpu},
		"a device on a node":            {requests: "example.com/fpga: 1", adds: true},
		"a device in the status":        {status: "resources: {" + gpu + "}", requests: gpu, adds: true},
		"a device in the limits":        {spec: "limits: {" + gpu + "}", requests: gpu, adds: true},
		"a request for no device":       {requests: "example.com/gpu: 0", adds: true},
		"a network interface of AWS":    {requests: "vpc.amazonaws.com/pod-eni: 1", adds: true},
		"an empty pool for all Pods":    {spec: "template: {spec: {" + starting + "}}", nodeTaint: taint, requests: gpu, refusal: lacksGPU},
		"an empty pool that is chosen":  {spec: "template: {spec: {" + starting + "}}", nodeTaint: taint, selector: "karpenter.sh/nodepool: p", requests: gpu, adds: true},
		"an empty pool that is tainted": {spec: "template: {spec: {taints: [{key: gpu, effect: NoSchedule}], " + starting + "}}", nodeTaint: taint, requests: gpu, adds: true},

		"capacity at the limit":    {spec: "limits: {cpu: 4}", refusal: &nodepool.Refusal{Limit: "cpu"}},
		"nodes at the limit":       {spec: "limits: {nodes: 1}", refusal: &nodepool.Refusal{Limit: "nodes"}},
		"below the limits":         {spec: "limits: {nodes: 2, cpu: 8}", requests: "cpu: 3", adds: true},
		"no GPU left, none needed": {spec: "limits: {example.com/gpu: 0}", adds: true},
		"no GPU left":              {spec: "limits: {example.com/gpu: 0}", requests: "example.com/gpu: 1", refusal: &nodepool.Refusal{Limit: "example.com/gpu"}},
		"the last node starts":     {spec: "limits: {nodes: 1}, template: {spec: {startupTaints: [" + taint + "]}}", nodeTaint: taint, adds: true},
		"a malformed limit":        {spec: "limits: {cpu: much}"},

		"static":               {spec: "replicas: 1", refusal: &nodepool.Refusal{Static: true}},
		"static, lacks a node": {spec: "replicas: 2", adds: true},
		"not ready":            {status: "conditions: [{type: Ready, status: Unknown}]", refusal: &nodepool.Refusal{NotReady: true}},
		"being deleted":        {metadata: "deletionTimestamp: '2026-01-01T00:00:00Z'", refusal: &nodepool.Refusal{NotReady: true}},

		"only a taint":               {spec: tainted, refusal: &nodepool.Refusal{Taint: "t:NoSchedule"}},
		"a taint and a limit":        {spec: "limits: {nodes: 1}, " + tainted},
		"a well-known startup taint": {nodeTaint: "{key: readiness.k8s.io/network, effect: NoSchedule}", adds: true},
	} {
		t.Run(name, func(t *testing.T) {
			pool := decode[unstructured.Unstructured](t, "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: p, "+tt.metadata+"}, spec: {"+tt.spec+"}, status: {"+tt.status+"}}")
			node := decode[corev1.Node](t, "{metadata: {name: n1, labels: {karpenter.sh/nodepool: p, karpenter.k8s.aws/newer: a, "+zone+": a}}, spec: {taints: ["+tt.nodeTaint+"]}, status: {capacity: {cpu: 4, example.com/fpga: 1}, allocatable: {cpu: 3}}}")
			s := state.New(state.Options{Whole: []schema.GroupKind{state.Node, state.NodePool}})
			for _, err := range []error{s.Set(state.NodePool, pool), s.Set(state.Node, node)} {
				if err != nil {
					t.Fatal(err)
				}
			}

			if tt.refusal != nil {
				tt.refusal.Pool = "p"
			}
			pod := decode[corev1.Pod](t, "spec: {tolerations: [{key: gpu}], nodeSelector: {"+tt.selector+"}, containers: [{resources: {requests: {"+tt.requests+"}}}]}")
			names, refusal := nodepool.Read(s).Match(pod)
			if (len(names) > 0) != tt.adds || !cmp.Equal(refusal, tt.refusal) {
				t.Errorf("got the pools %v and the refusal %+v, want a pool: %t, and %+v", names, refusal, tt.adds, tt.refusal)
			}
		})
	}
}

func TestMatch_VolumeShowsThatItsZoneExists(t *testing.T) {
	s := state.New(state.Options{Whole: []schema.GroupKind{state.Node, state.NodePool}})
	if err := s.Set(state.NodePool, decode[unstructured.Unstructured](t, "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: p}}")); err != nil {
		t.Fatal(err)
	}

	pod := decode[corev1.Pod](t, "spec: {nodeSelector: {topology.kubernetes.io/zone: c}}")
	volume := decode[corev1.NodeSelectorTerm](t, "matchExpressions: [{key: topology.ebs.csi.aws.com/zone, operator: In, values: [c]}]")
	pools := nodepool.Read(s)
	with, _ := pools.Match(pod, *volume)
	without, _ := pools.Match(pod)
	if len(with) != 1 || len(without) != 0 {
		t.Errorf("got the pools %v with the volume and %v without it, want one and none", with, without)
	}
}
