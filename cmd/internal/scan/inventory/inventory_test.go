package inventory_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// object returns an object of namespace shop in YAML. owner is the "Kind/name" of its controller, or empty.
func object(kind, name, owner, fields string) string {
	version := "apps/v1"
	if kind == "Pod" {
		version = "v1"
	}

	references := ""
	if ownerKind, ownerName, found := strings.Cut(owner, "/"); found {
		references = fmt.Sprintf("{apiVersion: apps/v1, kind: %s, name: %s, uid: %[2]s, controller: true}", ownerKind, ownerName)
	}
	return fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: %s, namespace: shop, uid: %[3]s, ownerReferences: [%s]}, %s}",
		version, kind, name, references, fields)
}

// replicas returns the fields of a workload that wants and has the given numbers of Pods.
func replicas(wanted, existing int, podSpec string) string {
	return fmt.Sprintf("spec: {replicas: %d, template: {spec: {%s}}}, status: {replicas: %d, updatedReplicas: %[3]d}", wanted, podSpec, existing)
}

func parse(t *testing.T, objects ...string) []manifest.Document {
	t.Helper()
	documents, err := manifest.Read("", strings.NewReader("---\n"+strings.Join(objects, "\n---\n")))
	if err != nil {
		t.Fatal(err)
	}
	return documents
}

func newInventory() *inventory.Inventory {
	return inventory.New(state.New(state.Options{}), inventory.Kinds{Custom: workload.Operators()})
}

func add(in *inventory.Inventory, d *manifest.Document) error {
	if d.Object.GroupKind != state.Pod {
		return in.AddWorkload(d)
	}

	pod, _, err := inventory.ReadPod(d.JSON)
	if err != nil {
		return err
	}
	return in.AddPod(pod)
}

func load(t *testing.T, objects ...string) *inventory.Inventory {
	t.Helper()
	in := newInventory()
	for _, d := range parse(t, objects...) {
		if err := add(in, &d); err != nil {
			t.Fatal(err)
		}
	}
	return in
}

func TestInventory_Subjects(t *testing.T) {
	type subject struct {
		Name        string
		Missing     int
		Controllers []string // of a Pod
		SharesWith  string   // the first subject that has the same request, if that is another
	}
	type contents struct {
		Subjects []subject
		Storage  []string
		Unread   int
		Partial  bool
	}

	const claim = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
	web := object("Deployment", "web", "", replicas(2, 2, ""))
	tests := map[string]struct {
		objects []string
		want    contents
	}{
		"a workload that is listed twice is added once": {
			objects: []string{web, web},
			want:    contents{Subjects: []subject{{Name: "web"}}},
		},
		"a controlled workload that has all its Pods is left to its controller": {
			objects: []string{
				web,
				object("ReplicaSet", "web-1", "Deployment/web", replicas(2, 2, "")),
				object("Pod", "web-1-a", "ReplicaSet/web-1", "spec: {}"),
			},
			want: contents{Subjects: []subject{{Name: "web"}, {Name: "web-1-a", Controllers: []string{"web-1", "web"}}}},
		},
		"a controlled workload that lacks Pods is a subject": {
			objects: []string{web, object("ReplicaSet", "web-1", "Deployment/web", replicas(3, 1, ""))},
			want:    contents{Subjects: []subject{{Name: "web"}, {Name: "web-1", Missing: 2}}},
		},
		"a controlled workload with claims is kept for its volumes": {
			objects: []string{object("StatefulSet", "db", "Deployment/web", replicas(1, 1, claim))},
			want:    contents{Storage: []string{"db"}},
		},
		"the claims of a controlled ReplicaSet are ignored": {
			objects: []string{object("ReplicaSet", "web-1", "Deployment/web", replicas(1, 1, claim))},
		},
		"Pods share a request only if their constraints are equal": {
			objects: []string{
				object("Pod", "a", "", "spec: {nodeName: one}"),
				object("Pod", "b", "", "spec: {nodeName: two}"),
				object("Pod", "c", "", "spec: {nodeName: two, nodeSelector: {pool: a}}"),
			},
			want: contents{Subjects: []subject{{Name: "a"}, {Name: "b", SharesWith: "a"}, {Name: "c"}}},
		},
		"a cycle of owners ends": {
			objects: []string{
				object("ReplicaSet", "x", "ReplicaSet/x", replicas(1, 1, "")),
				object("Pod", "a", "ReplicaSet/x", "spec: {}"),
			},
			want: contents{Subjects: []subject{{Name: "a", Controllers: []string{"x"}}}},
		},
		"a malformed workload does not stop the others": {
			objects: []string{object("Deployment", "broken", "", "spec: {replicas: many}"), web},
			want:    contents{Subjects: []subject{{Name: "web"}}, Unread: 1, Partial: true},
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			in := load(t, tt.objects...)

			got := contents{Unread: len(in.Unread), Partial: in.Partial}
			for _, storage := range in.Storage {
				got.Storage = append(got.Storage, storage.Object.Name)
			}
			for i, s := range in.Subjects {
				found := subject{Name: s.Object.Name, Missing: s.Missing()}
				if s.IsPod() {
					for _, controller := range in.ControllersOf(s) {
						found.Controllers = append(found.Controllers, controller.Object.Name)
					}
				}
				first := slices.IndexFunc(in.Subjects, func(other *inventory.Subject) bool { return other.Request == s.Request })
				if first < i {
					found.SharesWith = in.Subjects[first].Object.Name
				}
				got.Subjects = append(got.Subjects, found)
			}

			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestWithApplied_ReplacesPodsOnlyIfTheTemplateChanges(t *testing.T) {
	type subject struct {
		Name     string
		Selector map[string]string
		Replaced bool
	}
	describe := func(in *inventory.Inventory) (all []subject) {
		for _, s := range in.Subjects {
			all = append(all, subject{s.Object.Name, s.Request.Pod.Spec.NodeSelector, s.Before != nil})
		}
		return all
	}

	// Another webhook has added the zone to the Pod.
	const inPoolA = "nodeSelector: {pool: a}"
	stored := []string{
		object("StatefulSet", "db", "", replicas(1, 1, inPoolA)),
		object("Pod", "db-0", "StatefulSet/db", "spec: {nodeSelector: {pool: a, zone: z}}"),
	}
	template := subject{Name: "db", Selector: map[string]string{"pool": "a"}}
	pod := subject{Name: "db-0", Selector: map[string]string{"pool": "a", "zone": "z"}}
	moved := map[string]string{"pool": "b", "zone": "z"}

	tests := map[string]struct {
		applied string
		want    []subject
	}{
		"more replicas": {
			applied: object("StatefulSet", "db", "", replicas(3, 1, inPoolA)),
			want:    []subject{{"db", template.Selector, true}, pod},
		},
		"another selector, to which the zone is added again": {
			applied: object("StatefulSet", "db", "", replicas(1, 1, "nodeSelector: {pool: b}")),
			want:    []subject{{"db", moved, true}, {"db-0", moved, true}},
		},
		"a new workload": {
			applied: object("Deployment", "web", "", replicas(1, 0, "")),
			want:    []subject{template, pod, {Name: "web"}},
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			in := load(t, stored...)
			applied := in.Kinds.Reduce(&parse(t, tt.applied)[0])

			after := in.WithApplied(*applied, false, func(*inventory.Subject) bool { return true })

			if diff := cmp.Diff(tt.want, describe(after)); diff != "" {
				t.Errorf("after the change (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff([]subject{template, pod}, describe(in)); diff != "" {
				t.Errorf("the original Inventory has changed (-want +got):\n%s", diff)
			}
		})
	}
}

func TestAddPod_FailsAboveMaxBytes(t *testing.T) {
	d := &parse(t, object("Pod", "a", "", "spec: {}"))[0]
	pod, _, err := inventory.ReadPod(d.JSON)
	if err != nil {
		t.Fatal(err)
	}
	in := newInventory()
	in.MaxBytes = inventory.EstimateSize(&pod.Pod, &pod.PodDetails)

	if err := in.AddPod(pod); err != nil {
		t.Errorf("the first Pod: %v", err)
	}
	if err := in.AddPod(pod); !errors.Is(err, inventory.ErrMemoryLimit) {
		t.Errorf("the second Pod: got %v, want ErrMemoryLimit", err)
	}
}
