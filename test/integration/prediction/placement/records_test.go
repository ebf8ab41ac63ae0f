package placement_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const recorded = "recorded" // name of the namespace and of its nodes' label

// The real scheduler places Pods as fast as it can. The test then replays the Pod events in
// resourceVersion order and compares each placement record with a preview of the state before the
// binding, and with an independent count of the tags.
func TestRecords_MatchPreviewAtBinding(t *testing.T) {
	count := draws.Size(300, 2000)
	start := draws.Seed(t)
	createRecordNodes(t, 2*count)
	since := podListVersion(t)
	stop := enableRecords(t)
	place(t, generator{rand.New(rand.NewPCG(start, 1))}, count)
	stop()
	found := recordsOf(t)
	then := replay(t, since, count)
	outcomes := map[placement.Outcome]int{}
	for uid, want := range then {
		got, ok := found[uid]
		if !ok {
			t.Errorf("Pod %s was bound and not recorded", uid)
			continue
		}
		outcomes[got.Outcome]++
		if diff := cmp.Diff(want, summarize(got)); diff != "" {
			t.Errorf("record of Pod %s at %s (-then +recorded):\n%s", got.Pod, got.Version, diff)
		}
	}
	t.Logf("%d Pods placed by the scheduler, %d recorded: %v", count, len(found), outcomes)
	if len(then) != count || len(found) != count {
		t.Errorf("%d Pods were bound and %d recorded, of %d", len(then), len(found), count)
	}
	for _, outcome := range []placement.Outcome{placement.Honoured, placement.NoEffect, placement.CouldNot} {
		if outcomes[outcome] == 0 {
			t.Errorf("no Pod was %s: the generated cases do not cover every outcome", outcome)
		}
	}
}

// recordSummary holds the fields of a record that are compared.
type recordSummary struct {
	Version, Node string
	Outcome       placement.Outcome
	Candidates    []string
}

func summarize(r placement.Record) recordSummary {
	return recordSummary{r.Version, r.Node, r.Outcome, slices.Sorted(slices.Values(r.Best))}
}

// createRecordNodes creates a governed namespace and thirty nodes that other tests' Pods do not
// tolerate. The nodes are small, so that popular ones fill up.
func createRecordNodes(t *testing.T, pods int) {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), recorded, map[string]string{policy.EnforceLabel: "deny"}); err != nil {
		t.Fatal(err)
	}
	var specs []controlplane.NodeSpec
	for i := range 30 {
		specs = append(specs, controlplane.NodeSpec{
			Name: "rec-" + strconv.Itoa(i), Labels: map[string]string{recorded: "true"},
			Taints:   []corev1.Taint{{Key: recorded, Effect: corev1.TaintEffectNoSchedule}},
			Capacity: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("64"), corev1.ResourcePods: resource.MustParse(strconv.Itoa(pods / 30))},
		})
	}
	if err := cp.AddNodes(t.Context(), specs); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := api.DeleteAllOf(context.Background(), &corev1.Pod{}, client.InNamespace(recorded), client.GracePeriodSeconds(0)); err != nil {
			t.Error(err)
		}
		harness.Holds(t, "no Pod is left", func() bool {
			var list corev1.PodList
			return api.List(context.Background(), &list, client.InNamespace(recorded)) == nil && len(list.Items) == 0
		})
		for _, spec := range specs {
			node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: spec.Name}}
			if err := api.Delete(context.Background(), node); err != nil {
				t.Error(err)
			}
		}
	})
}

// place creates the Pods and waits until all have a node.
func place(t *testing.T, d generator, count int) {
	t.Helper()
	for i := range count {
		p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "p-" + strconv.Itoa(i), Namespace: recorded, Labels: map[string]string{"app": pick(d, "a", "b")}}}
		p.Spec.NodeSelector = map[string]string{recorded: "true"}
		p.Spec.Tolerations = []corev1.Toleration{{Key: recorded, Operator: corev1.TolerationOpExists}}
		p.Spec.TerminationGracePeriodSeconds = new(int64(0))
		c := corev1.Container{Name: "main", Image: "example.com/app:1"}
		c.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(pick(d, "10m", "100m", "200m"))}
		p.Spec.Containers = []corev1.Container{c}
		if d.oneIn(8) {
			p.Labels[binaryaffinity.TagPrefix+pick(d, "x", "y")] = ""
		}
		value := binaryaffinity.Value{}
		switch d.IntN(6) {
		case 0, 1:
			value.PreferWith = []string{pick(d, "x", "y")}
		case 2:
			value.PreferWith, value.PreferWithout = []string{"x"}, []string{"y"}
		case 3:
			value.PreferWithout = []string{"z"} // no Pod has this tag
		}
		if !value.Empty() {
			p.Annotations = map[string]string{binaryaffinity.Annotation: value.String()}
		}
		if err := api.Create(t.Context(), p); err != nil {
			t.Fatal(err)
		}
	}
	harness.Eventually(t, func() error {
		var list corev1.PodList
		if err := api.List(t.Context(), &list, client.InNamespace(recorded), client.MatchingFields{"spec.nodeName": ""}); err != nil {
			return err
		}
		if len(list.Items) > 0 {
			return fmt.Errorf("%d Pods wait, such as %s", len(list.Items), list.Items[0].Name)
		}
		return nil
	})
}

// enableRecords grants the server the chart's RBAC permissions for placement records. The returned
// function stops the server, which flushes the records, and starts it again.
func enableRecords(t *testing.T) (stop func()) {
	t.Helper()
	path, err := controlplane.Binary("helm")
	if err != nil {
		t.Fatal(err)
	}
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), path, "template", "affinity-webhook", filepath.Join(root, "charts/affinity-webhook"),
		"--namespace", platform.Namespace, "--set", "placementRecords.enabled=true", "--show-only", "templates/rbac/placement-records.yaml")
	roles, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	for text := range strings.SplitSeq(string(roles), "\n---\n") {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
			t.Fatal(err)
		}
		if err := api.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	return func() {
		time.Sleep(time.Second) // let the server's watch receive the last bindings
		if err := cp.Terminate(platform.Server); err != nil {
			t.Fatal(err)
		}
		if err := cp.Restart(t.Context(), platform.Server); err != nil {
			t.Fatal(err)
		}
	}
}

func recordsOf(t *testing.T) map[types.UID]placement.Record {
	t.Helper()
	var list corev1.ConfigMapList
	if err := api.List(t.Context(), &list, client.InNamespace(platform.Namespace), client.MatchingLabels{placement.RecordsLabel: "true"}); err != nil {
		t.Fatal(err)
	}
	found := map[types.UID]placement.Record{}
	for i := range list.Items {
		for line := range strings.Lines(list.Items[i].Data[placement.RecordsKey]) {
			var r placement.Record
			if err := json.Unmarshal([]byte(line), &r); err != nil {
				t.Fatal(err)
			}
			found[types.UID(r.UID)] = r
		}
	}
	return found
}

// podListVersion returns the resourceVersion from which replay starts.
func podListVersion(t *testing.T) string {
	t.Helper()
	var list corev1.PodList
	if err := api.List(t.Context(), &list); err != nil {
		t.Fatal(err)
	}
	return list.ResourceVersion
}

// replay reads the Pod events since a resourceVersion, in order, and returns the expected record for
// each binding.
func replay(t *testing.T, since string, count int) map[types.UID]recordSummary {
	t.Helper()
	config, err := cp.RESTConfig()
	if err != nil {
		t.Fatal(err)
	}
	clients, err := kubernetes.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	snapshot, placed := placement.NewSnapshot(), map[types.UID]*corev1.Pod{}
	var nodes corev1.NodeList
	if err := api.List(t.Context(), &nodes); err != nil {
		t.Fatal(err)
	}
	for i := range nodes.Items {
		snapshot.SetNode(&nodes.Items[i])
	}
	events, err := clients.CoreV1().Pods(recorded).Watch(t.Context(), metav1.ListOptions{ResourceVersion: since})
	if err != nil {
		t.Fatal(err)
	}
	defer events.Stop()
	then := map[types.UID]recordSummary{}
	for len(then) < count {
		event := <-events.ResultChan()
		pod, ok := event.Object.(*corev1.Pod)
		if !ok || event.Type == watch.Deleted {
			t.Fatalf("after %d bindings: %s %v", len(then), event.Type, event.Object)
		}
		if pod.Spec.NodeName == "" {
			continue
		}
		if placed[pod.UID] == nil {
			then[pod.UID] = expectedRecord(t, snapshot, slices.Collect(maps.Values(placed)), pod)
		}
		placed[pod.UID] = pod
		snapshot.SetPod(pod)
	}
	return then
}

// expectedRecord computes the expected record. The candidates come from a preview of the unbound
// Pod, and the outcome from counting the tags of the Pods already placed.
func expectedRecord(t *testing.T, s *placement.Snapshot, placed []*corev1.Pod, pod *corev1.Pod) recordSummary {
	t.Helper()
	free := pod.DeepCopy()
	free.Spec.NodeName = ""
	request, err := placement.FromPod(free)
	if err != nil {
		t.Fatal(err)
	}
	m := recordSummary{Version: pod.ResourceVersion, Node: pod.Spec.NodeName}
	for _, c := range s.Preview(request, placement.Options{}).Candidates {
		m.Candidates = append(m.Candidates, c.Node)
	}
	slices.Sort(m.Candidates)
	m.Outcome = countTagOutcome(pod, placed, m.Candidates)
	return m
}

func countTagOutcome(pod *corev1.Pod, placed []*corev1.Pod, candidates []string) placement.Outcome {
	value, _ := binaryaffinity.Parse(pod.Annotations[binaryaffinity.Annotation], nil)
	if pod.Annotations[binaryaffinity.Annotation] == "" {
		return placement.NotAsked
	}
	tags := map[string]int{}
	for _, p := range placed {
		for _, tag := range value.Value.PreferWith {
			if _, hasTag := p.Labels[binaryaffinity.TagPrefix+tag]; hasTag {
				tags[p.Spec.NodeName]++
			}
		}
		for _, tag := range value.Value.PreferWithout {
			if _, hasTag := p.Labels[binaryaffinity.TagPrefix+tag]; hasTag {
				tags[p.Spec.NodeName]--
			}
		}
	}
	var free []int
	for _, node := range candidates {
		free = append(free, tags[node])
	}
	switch all := slices.Max(append(slices.Collect(maps.Values(tags)), slices.Min(free))); {
	case !slices.Contains(candidates, pod.Spec.NodeName):
		return placement.Untold
	case len(free) > 1 && all > slices.Max(free):
		return placement.CouldNot
	case tags[pod.Spec.NodeName] < slices.Max(free):
		return placement.Outweighed
	case slices.Min(free) < slices.Max(free):
		return placement.Honoured
	}
	return placement.NoEffect
}
