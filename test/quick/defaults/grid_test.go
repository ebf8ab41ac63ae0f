// Package defaults_test checks that no Pod is worse off than under release 0.7.0, whose defaults were stricter.
//
// It admits a grid of Pods with package review, and compares the nodes on which each could run with a recording
// of that release. A recording has a line for each namespace, and in it a cell for each of gridPods. A cell holds
// the first letters of the nodes, or "-" if the Pod is denied or has no node.
//
// The webhook entries and the scheduler's filters are stand-ins here. Package clusterwide_test uses the real ones.
package defaults_test

import (
	"context"
	"encoding/json"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

var record = flag.Bool("record", false, "write the recording; use it in a checkout of release 0.7.0")

const recording = "testdata/0.7.0.txt"

func TestUpgrade_NoPodIsWorseOff(t *testing.T) {
	pods := gridPods(t)
	rows := slices.Concat(gridRows(t, onePool), gridRows(t, sharedTaint), gridRows(t, unexcludable))
	if *record {
		writeRecording(t, rows, pods)
		return
	}

	recorded := readRecording(t)
	compared, repaired := 0, 0
	for n, row := range rows {
		if len(recorded[row.name]) != len(pods) {
			t.Fatalf("%s has %d cells for %s, want %d", recording, len(recorded[row.name]), row.name, len(pods))
		}
		for i, p := range pods {
			if (n+i)%draws.Sample(13, 1) != 0 { // a sample has every namespace and every Pod
				continue
			}
			compared++
			before := recorded[row.name][i]
			after := row.nodesOf(t, p)
			if problem := row.findRegression(p, before, after); problem != "" {
				t.Errorf("%s, %s: %s: its nodes were %q, and are now %q", row.name, p.name, problem, before, after)
			}
			if before == "-" && after != "-" {
				repaired++
			}
		}
	}

	t.Logf("compared %d Pods, of which %d could not run before and can now", compared, repaired)
	if repaired == 0 {
		t.Error("no Pod can run that could not before, so the recording is not that of release 0.7.0")
	}
}

func writeRecording(t *testing.T, rows []*gridRow, pods []gridPod) {
	t.Helper()
	var text strings.Builder
	for _, row := range rows {
		text.WriteString(row.name)
		for _, p := range pods {
			text.WriteString(" " + row.nodesOf(t, p))
		}
		text.WriteString("\n")
	}
	objects.Must(t, os.WriteFile(recording, []byte(text.String()), 0o600))
}

func readRecording(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile(recording)
	objects.Must(t, err)

	rows := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		cells := strings.Fields(line)
		rows[cells[0]] = cells[1:]
	}
	return rows
}

// gridRow is one namespace under one policy. It is also the source of that policy, and of the Pods' owners.
type gridRow struct {
	gridNamespace
	name, namespace string
	mode            policy.Mode
	reservedNodes   policy.Mode
	allowed         []string // nil if there is no list of allowed classes
	policies        *policy.Snapshot
	nodes           []*corev1.Node
}

func gridRows(t *testing.T, cluster string) (rows []*gridRow) {
	t.Helper()
	text, err := os.ReadFile("testdata/classes.yaml")
	objects.Must(t, err)
	classes := decode[v1alpha1.AffinityClassList](t, string(text)).Items

	for _, defaultClass := range gridDefaults {
		policies := policy.New()
		for _, class := range classes {
			if class.Name == defaultClass {
				class.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
			}
			if class.Name == "gpu" && cluster == unexcludable {
				objects.Must(t, yaml.UnmarshalStrict([]byte(`nodeSelectorTerms: [{matchExpressions: [{key: gpus, operator: Gt, values: ["0"]}]}]`), &class.Spec))
			}
			policies = policies.With(&class)
		}

		// reservedNodes makes no difference in deny mode.
		for _, modes := range [][2]policy.Mode{{policy.Deny, ""}, {policy.Warn, ""}, {policy.Warn, policy.Deny}} {
			for _, kind := range gridNamespaces {
				row := &gridRow{gridNamespace: kind, mode: modes[0], reservedNodes: modes[1], nodes: gridNodes(cluster)}
				row.setUp(policies, cluster, defaultClass)
				rows = append(rows, row)
			}
		}
	}
	return rows
}

func (r *gridRow) setUp(policies *policy.Snapshot, cluster, defaultClass string) {
	r.name = cluster + "/" + defaultClass + "/" + string(r.mode) + "/" + r.kind
	if r.reservedNodes != "" {
		r.name += "/reservedNodes"
	}
	if r.allows != nil {
		r.allowed = append([]string{defaultClass}, r.allows...)
	}

	r.namespace = "shop"
	settings := policy.Namespace{Mode: r.mode, Inject: !r.noInjection}
	switch {
	case r.tenant:
		r.namespace = "tenant-shop"
		policies = policies.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "shop", Default: defaultClass, Allowed: r.allowed})
	case r.ownDefault:
		settings.DefaultClass = defaultClass
	case r.allowed != nil:
		settings.Restricted = true
		settings.AllowedClasses = strings.Join(r.allowed, ",")
	}
	r.policies = policies.WithNamespace(r.namespace, settings)
}

func (r *gridRow) Current(context.Context, string) (*policy.Snapshot, error) { return r.policies, nil }

func (r *gridRow) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return r.policies, nil
}

// Get finds every owner. A HelmRelease has no class.
func (r *gridRow) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) {
	owner := &lineage.Object{GroupKind: ref.GroupKind, Namespace: r.namespace, Name: ref.Name, UID: ref.UID}
	if ref.GroupKind == lineage.HelmRelease {
		owner.Release = &lineage.Release{}
	}
	return owner, nil
}

// nodesOf returns the cell of a Pod.
func (r *gridRow) nodesOf(t *testing.T, p gridPod) string {
	t.Helper()
	var admitted *corev1.PodSpec
	if !p.daemonSet {
		admitted = r.admit(t, p, "")
	}

	var letters string
	for _, node := range r.nodes {
		if p.daemonSet {
			if !canRun(p.spec, node) {
				continue
			}
			admitted = r.admit(t, p, node.Name)
		}
		reachesVolume := p.volumeOn == "" || p.volumeOn == node.Name
		if admitted != nil && reachesVolume && canRun(admitted, node) {
			letters += node.Name[:1]
		}
	}
	if letters == "" {
		return "-"
	}
	return letters
}

// admit returns the Pod as it would be stored, or nil if it is denied. node is set for the Pod of a DaemonSet.
func (r *gridRow) admit(t *testing.T, p gridPod, node string) *corev1.PodSpec {
	t.Helper()
	sent := &corev1.Pod{ObjectMeta: *p.metadata.DeepCopy(), Spec: *p.spec.DeepCopy()}
	sent.Name = "p"
	if r.tenant {
		metav1.SetMetaDataLabel(&sent.ObjectMeta, lineage.LabelFluxName, "app")
	}
	if p.daemonSet {
		owner := &metav1.ObjectMeta{Name: "agent", UID: "agent"}
		sent.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(owner, appsv1.SchemeGroupVersion.WithKind("DaemonSet"))}
		podmodel.MakeDaemonPod(&sent.Spec, node)
	}

	req := &review.Request{Namespace: r.namespace, Mode: r.mode}
	text, err := json.Marshal(sent)
	objects.Must(t, err)
	objects.Must(t, json.Unmarshal(text, &req.Pod))
	req.Devices = func() []string { return fixbuilder.Devices(text) }

	options := review.Options{State: review.NotAsked{}, Nodes: func() []*corev1.Node { return r.nodes }}
	options.ReservedNodes = r.reservedNodes
	if p.volumeOn != "" {
		options.Storage = fixed.NewStorage(t, fixed.BoundClaim("data", corev1.LabelHostname, p.volumeOn)...)
	}
	reviewer := review.New(review.Files(r), r, options)
	req.Pod = reviewer.Mutate(t.Context(), req, nil).Pod
	if v := reviewer.Pod(t.Context(), req); !v.Admits() {
		return nil
	}
	if r.reservedNodes != "" && !p.isNodeAgent() {
		req.ReservedNodesOnly = true
		req.Mode = r.reservedNodes
		if v := reviewer.Pod(t.Context(), req); !v.Admits() {
			return nil
		}
	}

	stored := req.Pod.Spec.PodSpec()
	stored.Tolerations = req.Pod.Spec.Tolerations
	stored.Containers = p.spec.Containers
	return &stored
}

func (p gridPod) isNodeAgent() bool { return p.daemonSet && affinityclass.IsHostPod(p.spec) }

// canRun applies the scheduler's filters for labels, taints, devices and huge pages.
func canRun(spec *corev1.PodSpec, node *corev1.Node) bool {
	matches, _ := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: *spec}).Match(node)
	_, untolerated := schedulinghelpers.FindMatchingUntoleratedTaint(logr.Discard(), node.Spec.Taints, spec.Tolerations, nil, false)
	for name := range spec.Containers[0].Resources.Limits {
		if _, found := node.Status.Allocatable[name]; !found {
			return false
		}
	}
	return matches && !untolerated
}

// findRegression compares two cells, and returns "" if the second is acceptable.
func (r *gridRow) findRegression(p gridPod, before, after string) string {
	if before != "-" && after == "-" {
		return "it can no longer run"
	}

	enforcesList := r.mode == policy.Deny && r.allowed != nil
	enforcesReservation := r.mode == policy.Deny || (r.reservedNodes == policy.Deny && !p.isNodeAgent())
	for _, node := range r.nodes {
		hasNode := func(name string) bool {
			class, _ := r.policies.Class(name) // the grid's classes are valid
			return class.Has(node)
		}
		had := strings.Contains(before, node.Name[:1])
		has := strings.Contains(after, node.Name[:1])
		isReserved := hasNode("gpu") && !slices.Contains(r.allowed, "gpu")

		switch {
		case p.daemonSet && had && !has:
			return "it loses its Pod on " + node.Name
		case has && enforcesList && !slices.ContainsFunc(r.allowed, hasNode):
			return "it leaves its allow-list"
		case has && enforcesReservation && isReserved:
			return "it reaches the reserved node"
		}
	}
	return ""
}
