package review_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Templates with many elements in fields that placement ignores, and in one that it reads. The last
// size of each is over the preview limit.
func TestPreview_LimitsMemory(t *testing.T) {
	const (
		most      = 64 << 20 // total bytes allocated
		previewed = "of 4 nodes"
		tooMuch   = "preview: skipped: the object has too many fields and elements"
	)
	many := func(text string, times int) string { return strings.TrimSuffix(strings.Repeat(text, times), ",") }
	tests := []struct {
		name, field, container string
		want                   string
	}{
		{"arguments", "", `,"args":[` + many(`"",`, 900_000) + `]`, tooMuch},
		{"some arguments", "", `,"args":[` + many(`"`+strings.Repeat("x", 1200)+`",`, 2_000) + `]`, previewed},
		{"containers", `"initContainers":[` + many(`{},`, 2_000) + `],`, "", previewed},
		{"more containers", `"initContainers":[` + many(`{},`, 8_000) + `],`, "", tooMuch},
		{"environment", "", `,"env":[` + many(`{"name":"a"},`, 2_000) + `]`, previewed},
		{"volumes", `"volumes":[` + many(`{"name":"a","emptyDir":{}},`, 2_000) + `],`, "", previewed},
		{"tolerations", `"tolerations":[` + many(`{"key":"a","operator":"Exists"},`, 2_000) + `],`, "", previewed},
	}
	for _, kind := range []string{"Deployment", "StatefulSet"} {
		for _, tt := range tests {
			t.Run(kind+" with "+tt.name, func(t *testing.T) {
				object := strings.Replace(fmt.Sprintf(deployment, kind, 100), `"nodeSelector":{"zone":"dc1"},`, tt.field, 1)
				object = strings.Replace(object, `"name":"c"`, `"name":"c"`+tt.container, 1)
				w, _ := shop()
				r := review.New(w.begin, w, review.Options{State: &placedAt{cached: stage()}})
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				got := r.Preview(draft(t, "shop", object, false))
				runtime.ReadMemStats(&after)
				if len(got) != 1 || !strings.Contains(got[0], tt.want) {
					t.Errorf("got %q", got)
				}
				t.Logf("%d kB took %d kB", len(object)>>10, (after.TotalAlloc-before.TotalAlloc)>>10)
				if took := after.TotalAlloc - before.TotalAlloc; took > most {
					t.Errorf("%d MB were taken for an object of %d kB, want at most %d MB", took>>20, len(object)>>10, most>>20)
				}
			})
		}
	}
}

// reentrant starts another preview while it is being read.
type reentrant struct {
	placedAt
	more func()
}

func (w *reentrant) Read(f func(*placement.Snapshot)) bool {
	w.more()
	return w.placedAt.Read(f)
}

func TestPreview_LimitsConcurrency(t *testing.T) {
	w, _ := shop()
	state := &reentrant{placedAt: placedAt{cached: stage()}}
	r := review.New(w.begin, w, review.Options{State: state})
	const busy, made = "preview: skipped: too many previews are running; try again", "preview: 2 of 4 nodes"
	draft := draft(t, "shop", podThat("", "1"), false)
	for namespaces, want := range map[string][]string{
		"tenant-a tenant-b tenant-c": {busy, made, made},
		"tenant-a tenant-a-b":        {busy, made}, // otherwise one tenant could hold every slot
	} {
		var lines []string
		left := strings.Fields(namespaces)
		state.more = func() {
			if len(left) > 0 {
				next := *draft
				next.Namespace, next.Pod, left = left[0], draft.Pod.DeepCopy(), left[1:]
				lines = append(lines, r.Preview(&next)...)
			}
		}
		state.more()
		if diff := cmp.Diff(want, lines); diff != "" {
			t.Errorf("%s: the last is not made, and the others are (-want +got):\n%s", namespaces, diff)
		}
	}
	state.more = func() {}
	if diff := cmp.Diff([]string{"preview: 2 of 4 nodes"}, r.Preview(draft)); diff != "" {
		t.Errorf("and one after them is made again (-want +got):\n%s", diff)
	}
}

// The submitted object may have any metadata, or none.
func TestPreview_WithoutMetadata(t *testing.T) {
	w, _ := shop()
	r := review.New(w.begin, w, review.Options{State: &placedAt{cached: stage()}})
	for _, metadata := range []string{`"metadata":null,`, ``} {
		object := strings.Replace(podThat("", "1"), `"metadata":{"name":"web"},`, metadata, 1)
		if diff := cmp.Diff([]string{"preview: 2 of 4 nodes"}, r.Preview(draft(t, "shop", object, false))); diff != "" {
			t.Errorf("with %q (-want +got):\n%s", metadata, diff)
		}
	}
}

// crowded is a cluster where each of 10,000 Pods has labels of its own.
func crowded() []any {
	var objects []any
	for i := range 1000 {
		n := nodeIn(fmt.Sprintf("n%d", i), "dc1")
		n.Labels[corev1.LabelHostname] = n.Name
		n.Status.Allocatable[corev1.ResourcePods] = resource.MustParse("110")
		objects = append(objects, n)
	}
	for i := range 10_000 {
		p := bearer(fmt.Sprintf("ns%d", i%100), fmt.Sprintf("n%d", i%1000), "web")
		p.Name = fmt.Sprintf("p%d", i)
		p.Labels["own"] = p.Name
		objects = append(objects, p)
	}
	return objects
}

// expensiveDeployment has preferred Pod affinity terms that each match every Pod of the cluster.
func expensiveDeployment(terms, replicas int) string {
	const term = `{"weight":1,"podAffinityTerm":{"topologyKey":"kubernetes.io/hostname","namespaceSelector":{},"labelSelector":{"matchExpressions":[{"key":"own","operator":"Exists"}]}}},`
	object := strings.Replace(fmt.Sprintf(deployment, "Deployment", replicas), `"nodeSelector":{"zone":"dc1"},`,
		`"affinity":{"podAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[`+strings.TrimSuffix(strings.Repeat(term, terms), ",")+`]}},`, 1)
	return strings.Replace(object, `"cpu":"3"`, `"cpu":"0"`, 1)
}

// A preview locks the snapshot against updates, so the work that it does is limited.
func TestPreview_LimitsWork(t *testing.T) {
	w, _ := shop()
	r := review.New(w.begin, w, review.Options{State: &placedAt{cached: crowded()}})
	for _, tt := range []struct {
		terms, replicas int
		want            string
	}{
		{10, 100, " of the first "},
		{1000, 1, "preview: cut short"},
	} {
		got := r.Preview(draft(t, "shop", expensiveDeployment(tt.terms, tt.replicas), true))
		if len(got) == 0 || !strings.Contains(got[0], tt.want) {
			t.Errorf("%d terms, %d replicas: got %q, want %q in the first line", tt.terms, tt.replicas, got, tt.want)
		}
	}
}
