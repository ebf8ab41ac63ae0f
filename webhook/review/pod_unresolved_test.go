package review_test

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Deploying lists the cached releases, or fails if reads of "HelmReleaseList" do.
func (w *world) Deploying(_ context.Context, namespace string) (releases []*lineage.Object, err error) {
	for _, key := range slices.Sorted(maps.Keys(w.cached)) {
		if w.cached[key].DeploysInto(namespace) {
			releases = append(releases, w.cached[key])
		}
	}
	return releases, w.failing["HelmReleaseList"]
}

func TestPod_UnresolvedOwnerInDenyMode(t *testing.T) {
	unconstrained := func(r *review.Request) { r.Pod.Spec.NodeSelector = nil }
	restricted := func(w *world, r *review.Request) {
		r.Namespace = "tenant-root"
		w.classes = w.classes.WithNamespace(r.Namespace, policy.Namespace{Mode: policy.Deny, Tenant: true}).
			WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "root", Allowed: []string{"dc1"}})
		w.liveClasses = w.classes
	}
	// part is a release in another namespace that deploys here, and whose own owner is gone.
	part := func(w *world) {
		child := object(lineage.HelmRelease, "web", object(replicaSet, "gone"))
		child.Namespace, child.Release = "platform", &lineage.Release{TargetNamespace: "shop"}
		w.cached["HelmRelease/web"] = child
	}
	// exemptUnless exempts the creator's Pods, except those whose label key is dc1.
	exemptUnless := func(key string) func(*world, *review.Request) {
		return func(w *world, r *review.Request) {
			exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{
				Usernames: []string{queue}, Reason: "queues",
				PodSelector: &v1alpha1.PodSelector{MatchExpressions: []v1alpha1.PodSelectorRequirement{
					{Key: key, Operator: metav1.LabelSelectorOpNotIn, Values: []string{"dc1"}},
				}},
			}}
			exemption.Name = "queue"
			w.classes = w.classes.WithExemption(exemption)
			w.liveClasses, r.Creator = w.classes, review.Creator{Username: queue}
			unconstrained(r)
		}
	}
	tests := map[string]struct {
		change   func(*world, *review.Request)
		admitted bool
	}{
		"no class and no restriction": {func(w *world, r *review.Request) {
			w.cached["HelmRelease/web"] = release("web", "")
			unconstrained(r)
		}, true},
		"satisfies the only class in use": {func(*world, *review.Request) {}, true},
		"violates the only class in use":  {func(_ *world, r *review.Request) { unconstrained(r) }, false},
		"satisfies one class of two":      {func(w *world, _ *review.Request) { w.cached["HelmRelease/z"] = release("z", "dc2") }, false},
		"a release names a missing class": {func(w *world, _ *review.Request) { w.cached["HelmRelease/z"] = release("z", "dc9") }, false},
		"a release in another namespace deploys here": {func(w *world, _ *review.Request) {
			other := release("z", "dc2")
			other.Namespace, other.Release.TargetNamespace = "platform", "shop"
			w.cached["HelmRelease/z"] = other
		}, false},
		"violates a class that only warns": {func(w *world, r *review.Request) {
			lenient := class("dc1", "dc1")
			lenient.Spec.EnforcementAction = v1alpha1.Warn
			w.classes, w.liveClasses = policy.New(lenient), policy.New(lenient)
			unconstrained(r)
		}, true},
		"the violated class is in use only in the cache": {func(w *world, r *review.Request) {
			w.live = maps.Clone(w.cached)
			w.live["HelmRelease/web"] = release("web", "")
			unconstrained(r)
		}, true},
		"exempt under any owner":                                    {exemptUnless("tier"), true},
		"exempt only under another class":                           {exemptUnless(policy.ClassLabel), false},
		"inside the allowed nodes":                                  {restricted, true},
		"outside the allowed nodes":                                 {func(w *world, r *review.Request) { restricted(w, r); unconstrained(r) }, false},
		"a release has an unresolved owner, and no class is in use": {func(w *world, r *review.Request) { part(w); unconstrained(r) }, true},
		"a release has an unresolved owner, and may inherit a class": {func(w *world, _ *review.Request) {
			part(w)
			parent := release("z", "dc2")
			parent.Namespace = "platform"
			w.cached["HelmRelease/z"] = parent
		}, false},
		"a release awaits its class": {func(w *world, _ *review.Request) {
			w.cached["HelmRelease/z"] = release("z", "")
			w.cached["HelmRelease/z"].Annotations = map[string]string{policy.SourceAnnotation: string(policy.FromValuesFrom)}
		}, false},
		"a release inherits a class through its Flux label": {func(w *world, _ *review.Request) {
			part(w)
			child, parent := w.cached["HelmRelease/web"], release("z", "dc2")
			child.Owners, child.Labels = nil, map[string]string{lineage.LabelFluxName: "z"}
			parent.Namespace = "platform"
			w.cached["HelmRelease/z"] = parent
		}, false},
		"a denial cannot be confirmed": {func(w *world, r *review.Request) { w.liveClassesErr = errors.New("timeout"); unconstrained(r) }, false},
		"releases cannot be listed":    {func(w *world, _ *review.Request) { w.failing["HelmReleaseList"] = errors.New("not synced") }, false},
		"a release cannot be read":     {func(w *world, _ *review.Request) { w.failing["HelmRelease"] = errors.New("timeout") }, false},
		"a release cannot be read live": {func(w *world, r *review.Request) {
			w.live = maps.Clone(w.cached)
			w.live["HelmRelease/web"] = object(lineage.HelmRelease, "web") // a result without its spec is a failed read
			unconstrained(r)
		}, false},
	}
	for name, tt := range tests {
		for reason, failure := range map[review.Reason]error{
			review.OwnerForbidden: lineage.ErrForbidden, review.OwnerUnreadable: context.DeadlineExceeded, review.OwnerBroken: lineage.ErrNotFound,
		} {
			t.Run(name+"/"+string(reason), func(t *testing.T) {
				w, req := shop()
				w.failing["ReplicaSet"] = failure
				tt.change(w, req)
				got := review.New(w.begin, w, review.Options{Deployers: w}).Pod(t.Context(), req)
				if got.Admits() != tt.admitted {
					t.Fatalf("got %s %s: %s", got.Kind, got.Reason, got.Message)
				}
				if tt.admitted && (got.Kind != review.Warned || got.Reason != reason || len(got.Warnings) == 0) {
					t.Errorf("got %s %s with warnings %q, want Warned %s", got.Kind, got.Reason, got.Warnings, reason)
				}
				if undetermined := w.failing["HelmReleaseList"] != nil || w.failing["HelmRelease"] != nil || w.liveClassesErr != nil; undetermined && got.Kind != review.Unknown {
					t.Errorf("got %s, want Unknown", got.Kind)
				}
			})
		}
	}
}

// The Pod names a release that is too new for the list of deploying releases.
func TestPod_UnresolvedOwnerChecksReleaseNamedByLabel(t *testing.T) {
	w, req := shop()
	w.failing["ReplicaSet"] = lineage.ErrForbidden
	req.Pod.Metadata.Labels, req.Pod.Spec.NodeSelector = map[string]string{lineage.LabelFluxName: "web"}, nil
	if got := review.New(w.begin, w, review.Options{Deployers: &world{}}).Pod(t.Context(), req); got.Admits() {
		t.Errorf("got %s: %s", got.Kind, got.Message)
	}
}

// The release has got a class from its valuesFrom since that list was cached.
func TestPod_UnresolvedOwnerChecksClassFromValuesFrom(t *testing.T) {
	listed := release("z", "")
	listed.Release.TakesFrom = []string{"ConfigMap"}
	list := &world{cached: map[string]*lineage.Object{"HelmRelease/z": listed}}

	for class, want := range map[string]bool{"dc1": true, "dc2": false} {
		w, req := shop()
		w.failing["ReplicaSet"] = lineage.ErrForbidden
		w.cached["HelmRelease/z"] = release("z", class)
		if got := review.New(w.begin, w, review.Options{Deployers: list}).Pod(t.Context(), req); got.Admits() != want {
			t.Errorf("class %s: got %s: %s", class, got.Kind, got.Message)
		}
	}
}

// The Pod's owner is a release that is too new for that list, and whose own owner is forbidden.
func TestPod_UnresolvedOwnerChecksReleaseOnTheChain(t *testing.T) {
	for class, want := range map[string]bool{"dc1": true, "dc2": false} {
		w, _ := shop()
		w.failing["ReplicaSet"] = lineage.ErrForbidden
		child := object(lineage.HelmRelease, "web", object(replicaSet, "above"))
		child.Release = &lineage.Release{Class: class}
		w.cached["HelmRelease/web"] = child
		if got := review.New(w.begin, w, review.Options{Deployers: &world{}}).Pod(t.Context(), podOwnedBy(child)); got.Admits() != want {
			t.Errorf("class %s: got %s: %s", class, got.Kind, got.Message)
		}
	}
}

// The owner may name a class, which the Pod could not get later.
func TestPod_WaitsForAnOwnerThatTimedOutWhereInjectionIsOn(t *testing.T) {
	for inject, want := range map[bool]review.Kind{true: review.Unknown, false: review.Warned} {
		c := newInjectionCase(t)
		c.namespace.Inject, c.failing["Deployment"] = inject, context.DeadlineExceeded
		if _, got := c.admit(t); got.Kind != want {
			t.Errorf("injection %t: got %s, want %s: %s", inject, got.Kind, want, got.Message)
		}
	}
}

func TestPod_UnresolvedOwnerCausesNoLiveReadInWarnMode(t *testing.T) {
	w, req := shop()
	w.failing["ReplicaSet"] = lineage.ErrForbidden
	req.Mode, req.Pod.Spec.NodeSelector = policy.Warn, nil
	if got := review.New(w.begin, w, review.Options{Deployers: w}).Pod(t.Context(), req); got.Kind != review.Warned || w.liveReads > 0 {
		t.Errorf("got %s after %d live reads", got.Kind, w.liveReads)
	}
}

func TestPod_WarningsKeepTheFixWhenLong(t *testing.T) {
	w, req := shop()
	w.failing["ReplicaSet"] = lineage.ErrForbidden
	req.Mode, req.Pod.Metadata.GenerateName = policy.Audit, strings.Repeat("a", 200)
	got := evaluatePod(w, req)
	if !strings.Contains(strings.Join(got.Warnings, "\n"), "extraOwnerKinds") {
		t.Errorf("the warnings do not name the chart value: %q", got.Warnings)
	}
}

func TestReplay_MissingOwnerRepeatsRecordedVerdict(t *testing.T) {
	for _, selector := range []map[string]string{nil, {"zone": "dc1", "disk": "ssd"}} {
		w, req := shop()
		delete(w.cached, "ReplicaSet/web-7c")
		req.Pod.Spec.NodeSelector = selector
		want, recorded := review.New(review.RecordReads(w.begin), w, review.Options{Deployers: w}).Record(t.Context(), req, nil)
		text, err := json.Marshal(recorded)
		var loaded review.Recording
		if err := errors.Join(err, json.Unmarshal(text, &loaded)); err != nil {
			t.Fatal(err)
		}
		got := loaded.Replay(t.Context(), w.classes, review.Options{})
		if got.Kind != want.Kind || got.Reason != review.OwnerBroken || got.Admits() != (selector != nil) {
			t.Errorf("selector %v: replayed %s %s, recorded %s %s", selector, got.Kind, got.Reason, want.Kind, want.Reason)
		}
	}
}

func TestRelease_WarnAndAuditAdmitReleaseWithoutClass(t *testing.T) {
	const owned = `{"metadata":{"name":"part","ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"gone","uid":"u"}]},"spec":{"values":`
	for values, namesClass := range map[string]bool{`{}`: false, `{"affinityClass":"dc1"}`: true} {
		for _, mode := range policy.Modes() {
			w, _ := shop()
			req := &review.ReleaseRequest{Namespace: "shop", Mode: mode, Object: decodeRelease(t, owned+values+"}}")}
			got := review.New(w.begin, w, review.Options{}).Release(t.Context(), req)
			if want := mode != policy.Deny && !namesClass; got.Admits() != want || got.Reason != review.OwnerBroken || want && len(got.Warnings) == 0 {
				t.Errorf("values %s in %s: got %s %s with warnings %q", values, mode, got.Kind, got.Reason, got.Warnings)
			}
		}
	}
}
