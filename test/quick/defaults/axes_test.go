package defaults_test

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file defines the nodes, namespaces and Pods of the grid in grid_test.go. A change here needs a new
// recording.

const (
	device    = "nvidia.com/gpu"
	hugePages = "hugepages-2Mi"
)

// The clusters of the grid.
const (
	onePool      = "one-pool"
	sharedTaint  = "shared-taint" // an open GPU pool has the same taint as the reserved one
	unexcludable = "unexcludable" // the reserved class uses Gt, so injection cannot exclude its nodes
)

var gridDefaults = []string{"general", "not-gpu", "zone-a", "dedicated", "tolerant"}

// gridNodes returns nodes whose names start with different letters.
func gridNodes(cluster string) []*corev1.Node {
	node := func(name, taint string, labels map[string]string) *corev1.Node {
		n := &corev1.Node{}
		n.Name = name
		n.Labels = map[string]string{corev1.LabelOSStable: "linux", corev1.LabelArchStable: "amd64", corev1.LabelHostname: name}
		maps.Copy(n.Labels, labels)
		if taint != "" {
			n.Spec.Taints = []corev1.Taint{{Key: taint, Effect: corev1.TaintEffectNoSchedule}}
		}
		return n
	}
	reserved := node("reserved", "gpu", map[string]string{"pool": "gpu", "zone": "a", "gpus": "8"})
	reserved.Status.Allocatable = corev1.ResourceList{device: resource.MustParse("1")}
	open := node("open", "gpu", map[string]string{"pool": "open-gpu", "zone": "b"})
	open.Status.Allocatable = reserved.Status.Allocatable
	spare := node("spare", "", map[string]string{"pool": "spare", "zone": "b"})
	spare.Status.Allocatable = corev1.ResourceList{hugePages: resource.MustParse("1Gi")}

	nodes := []*corev1.Node{
		node("general", "", map[string]string{"pool": "general", "zone": "a"}),
		spare,
		node("windows", "", map[string]string{"pool": "spare", "zone": "b", corev1.LabelOSStable: "windows"}),
		node("dedicated", "dedicated", map[string]string{"pool": "dedicated", "zone": "a"}),
		node("control", "node-role.kubernetes.io/control-plane", map[string]string{"zone": "b", "kube-ovn/role": "master"}),
		reserved,
	}
	if cluster == sharedTaint {
		nodes = append(nodes, open)
	}
	return nodes
}

// gridNamespace is a kind of namespace. The grid has one for each default class, in deny and in warn mode.
type gridNamespace struct {
	kind        string
	noInjection bool
	ownDefault  bool     // the Namespace names the default too
	allows      []string // with the default, these make up the list of allowed classes; nil if there is none
	tenant      bool     // a Tenant has the default and the list of allowed classes, and the Pods belong to a release without a class
}

var gridNamespaces = []gridNamespace{
	{kind: "plain"},
	{kind: "uninjected", noInjection: true},
	{kind: "own-default", ownDefault: true},
	{kind: "listed", allows: []string{"spare"}},
	{kind: "listed-uninjected", allows: []string{"spare"}, noInjection: true},
	{kind: "granted", allows: []string{"gpu"}},
	{kind: "release", tenant: true},
	{kind: "listed-release", tenant: true, allows: []string{"spare"}},
}

// gridPod is a Pod, or the template of a DaemonSet.
type gridPod struct {
	name      string
	metadata  metav1.ObjectMeta
	spec      *corev1.PodSpec
	daemonSet bool
	volumeOn  string // the one node that can mount its volume, if it has one
}

func gridPods(t *testing.T) (pods []gridPod) {
	t.Helper()
	type part struct{ name, yaml string }
	selectors := []part{
		{"no selector", ""},
		{"linux", "nodeSelector: {kubernetes.io/os: linux}, "},
		{"amd64", "nodeSelector: {kubernetes.io/arch: amd64}, "},
		{"windows", "nodeSelector: {kubernetes.io/os: windows}, "},
		{"spare pool", "nodeSelector: {pool: spare}, "},
		{"gpu pool", "nodeSelector: {pool: gpu}, "},
		{"zone b", "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [b]}]}]}}}, "},
	}
	tolerations := []part{
		{"no toleration", ""},
		{"gpu toleration", "tolerations: [{key: gpu, operator: Exists}], "},
		{"wildcard", "tolerations: [{operator: Exists}], "},
	}
	const (
		container = "containers: [{name: c, image: i}], "
		claim     = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], "
		gpu       = "containers: [{name: c, image: i, resources: {limits: {" + device + ": 1}}}], "
	)

	for i, selector := range selectors {
		for _, toleration := range tolerations {
			name := selector.name + ", " + toleration.name
			spec := func(rest string) *corev1.PodSpec {
				return decode[corev1.PodSpec](t, "{"+selector.yaml+toleration.yaml+rest+"}")
			}
			pods = append(pods,
				gridPod{name: name, spec: spec(container)},
				gridPod{name: name + ", volume on general", spec: spec(container + claim), volumeOn: "general"},
				gridPod{name: name + ", volume on spare", spec: spec(container + claim), volumeOn: "spare"},
				gridPod{name: name + ", device", spec: spec(gpu)},
			)
			if i == 0 {
				pods = append(pods, gridPod{name: "DaemonSet, " + toleration.name, spec: spec(container), daemonSet: true})
			}
		}
	}

	// Each of these shapes is combined with each toleration, and with one for an open pool.
	prefers := func(pool string) string {
		return "affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: pool, operator: In, values: [" + pool + "]}]}}]}}, "
	}
	const optOut = `annotations: {affinity.cozystack.io/class: ""}`
	shapes := []struct{ name, metadata, spec, volumeOn string }{
		{name: "volume on dedicated", spec: container + claim, volumeOn: "dedicated"},
		{name: "volume on reserved", spec: container + claim, volumeOn: "reserved"},
		{name: "host name of reserved", spec: container + "nodeSelector: {kubernetes.io/hostname: reserved}"},
		{name: "huge pages", spec: "containers: [{name: c, image: i, resources: {limits: {" + hugePages + ": 2Mi}}}]"},
		{name: "other scheduler", spec: container + "schedulerName: other"},
		{name: "queue", metadata: "labels: {kueue.x-k8s.io/queue-name: batch}", spec: container},
		{name: "prefers spare", spec: container + prefers("spare")},
		{name: "prefers gpu, device", spec: gpu + prefers("gpu")},
		{name: "prefers spare, volume on dedicated", spec: container + claim + prefers("spare"), volumeOn: "dedicated"},
		{name: "opt-out", metadata: optOut, spec: container},
		{name: "opt-out, volume on dedicated", metadata: optOut, spec: container + claim, volumeOn: "dedicated"},
		{name: "opt-out, volume on spare", metadata: optOut, spec: container + claim, volumeOn: "spare"},
		{name: "open pool, device", spec: gpu + "nodeSelector: {pool: open-gpu}"},
		{name: "class of the open pool, device", metadata: "annotations: {affinity.cozystack.io/class: open-gpu}", spec: gpu},
	}
	tolerations = append(tolerations, part{"dedicated toleration", "tolerations: [{key: dedicated, operator: Exists}], "})
	for _, shape := range shapes {
		for _, toleration := range tolerations {
			pods = append(pods, gridPod{
				name:     shape.name + ", " + toleration.name,
				metadata: *decode[metav1.ObjectMeta](t, "{"+shape.metadata+"}"),
				spec:     decode[corev1.PodSpec](t, "{"+toleration.yaml+shape.spec+"}"),
				volumeOn: shape.volumeOn,
			})
		}
	}

	// Many charts have the same scheduling fields.
	var seen []string
	for _, template := range surveyTemplates(t) {
		isDaemonSet := template.Kind == "DaemonSet"
		key, err := json.Marshal([]any{isDaemonSet, template.Spec})
		objects.Must(t, err)
		if !slices.Contains(seen, string(key)) {
			seen = append(seen, string(key))
			pods = append(pods, gridPod{name: template.Name + " of chart " + template.Chart, spec: &template.Spec, daemonSet: isDaemonSet})
		}
	}
	return pods
}

// surveyTemplate has the scheduling fields of a Pod template of a public chart.
type surveyTemplate struct {
	Chart, Kind, Name string
	Spec              corev1.PodSpec
	HostPath          bool
}

// surveyTemplates returns the templates in survey.json, each with a container and its hostPath volume.
func surveyTemplates(t *testing.T) (survey []surveyTemplate) {
	t.Helper()
	text, err := os.ReadFile("../../testdata/survey.json")
	objects.Must(t, errors.Join(err, json.Unmarshal(text, &survey)))
	if len(survey) != 49 {
		t.Fatalf("read %d templates, want 49", len(survey))
	}

	example := decode[corev1.PodSpec](t, "{containers: [{name: c, image: i}], volumes: [{name: root, hostPath: {path: /}}]}")
	for i := range survey {
		survey[i].Spec.Containers = example.Containers
		if survey[i].HostPath {
			survey[i].Spec.Volumes = example.Volumes
		}
	}
	return survey
}

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	object := new(T)
	objects.Must(t, yaml.UnmarshalStrict([]byte(text), object))
	return object
}
