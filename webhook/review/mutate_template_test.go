package review_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// injectedDaemonSet returns a stored DaemonSet.
func injectedDaemonSet(t *testing.T, r *review.Reviewer, class string, manifest nodeConstraints) *editedWorkload {
	t.Helper()
	w := &editedWorkload{class: class}
	w.applyManifest(manifest)
	mutateDaemonSet(t, r, w, nil)
	return w
}

func TestMutateTemplate_KeepsTheTemplateIfTheNewClassCannotBeInjected(t *testing.T) {
	r := zoneReviewer(t)
	stored := injectedDaemonSet(t, r, "ab", nodeConstraints{Terms: []corev1.NodeSelectorTerm{term(requirement("zone", "a", "d"))}})
	for class, warning := range map[string]string{"b-or-c": "keeps its previous injection", "missing": ""} {
		next := *stored
		next.class = class
		mutation, err := r.MutateTemplate(t.Context(), "shop", "apps", next.daemonSet(t), stored.daemonSet(t), time.Time{})
		if err != nil || len(mutation.Patch) > 0 || !strings.Contains(strings.Join(mutation.Warnings, "\n"), warning) {
			t.Errorf("class %s: got patch %+v, warnings %q and error %v", class, mutation.Patch, mutation.Warnings, err)
		}
	}
}

func TestMutateTemplate_ReadsRecordsOfTheSecondFormat(t *testing.T) {
	r := zoneReviewer(t)
	stored := injectedDaemonSet(t, r, "b-or-c", nodeConstraints{Terms: []corev1.NodeSelectorTerm{term(requirement("disk", "a"))}})
	record := affinityclass.RecordedInjection(stored.template.Annotations)
	record.Requirements = nil
	stored.template.Annotations[affinityclass.InjectedAnnotation] = record.Record(1 << 20)

	for write, storedClass := range map[string]string{"an unchanged write": stored.class, "correcting a misspelled class": "b-or-x"} {
		old, next := *stored, *stored
		old.class = storedClass
		mutateDaemonSet(t, r, &next, &old)
		if before, after := toJSON(t, old.template), toJSON(t, next.template); before != after {
			t.Errorf("%s starts a rollout:\n%s\n%s", write, before, after)
		}
	}

	next := *stored
	next.class, next.edited = "a", true
	extendTerms(&next.template.Spec, requirement("edit", "a"))
	mutateDaemonSet(t, r, &next, stored)
	if !slices.Equal(allowedNodes(next.template.Spec), next.wantedNodes()) {
		t.Errorf("after an edit and a class change, the template is %s", toJSON(t, next.template))
	}
}

func TestMutateTemplate_KeepsAChoiceAmongTheTermsOfTheClass(t *testing.T) {
	r := zoneReviewer(t)
	stored := injectedDaemonSet(t, r, "b-or-c", nodeConstraints{})
	for _, terms := range [][]corev1.NodeSelectorTerm{
		{term(requirement("zone", "c"))},
		{term(requirement("zone", "b"), requirement("disk", "a")), term(requirement("zone", "c"))},
	} {
		next := *stored
		setTerms(&next.template.Spec, terms)
		want := allowedNodes(next.template.Spec)
		mutateDaemonSet(t, r, &next, stored)
		if !slices.Equal(allowedNodes(next.template.Spec), want) {
			t.Errorf("%s became %s", toJSON(t, terms), toJSON(t, next.template.Spec))
		}
	}
}

func TestMutateTemplate_SkipsJobsOfOtherControllers(t *testing.T) {
	r := zoneReviewer(t)
	mutate := func(job string) string {
		mutation, err := r.MutateTemplate(t.Context(), "shop", "batch", []byte(job), nil, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		return apply(t, job, mutation.Patch)
	}
	local := mutate(fmt.Sprintf(`{"kind":"Job","metadata":{"name":"a","labels":{"kueue.x-k8s.io/queue-name":"q"},"annotations":{"affinity.cozystack.io/class":"a"}},
		"spec":{"managedBy":%q,"template":{"metadata":{},"spec":{}}}}`, batchv1.JobControllerName))
	if fromYAML[batchv1.Job](t, local).Spec.Template.Spec.NodeSelector["zone"] != "a" {
		t.Fatalf("a Job of the Job controller is not injected: %s", local)
	}
	// Kueue's webhook sets managedBy between our two calls.
	remote := mutate(strings.Replace(local, batchv1.JobControllerName, "kueue.x-k8s.io/multikueue", 1))
	if template := fromYAML[batchv1.Job](t, remote).Spec.Template; len(template.Spec.NodeSelector)+len(template.Annotations) > 0 {
		t.Errorf("a Job of MultiKueue is injected: %s", remote)
	}
}

func TestMutateTemplate_RecoversARecordThatAnApplyDeleted(t *testing.T) {
	r := zoneReviewer(t)
	stored := injectedDaemonSet(t, r, "a", nodeConstraints{})
	next := *stored
	next.class, next.template.Annotations = "b-or-c", nil
	mutateDaemonSet(t, r, &next, stored)
	if !slices.Equal(allowedNodes(next.template.Spec), next.wantedNodes()) {
		t.Errorf("after a class change, the template is %s", toJSON(t, next.template))
	}
}

func TestMutateTemplate_ReplacesTheInjectionOfAnExportedManifest(t *testing.T) {
	r := zoneReviewer(t)
	exported := injectedDaemonSet(t, r, "a", nodeConstraints{})
	exported.class = "b-or-c"
	set := fromYAML[appsv1.DaemonSet](t, string(exported.daemonSet(t)))
	set.Annotations[corev1.LastAppliedConfigAnnotation] = toJSON(t, appsv1.DaemonSet{Spec: set.Spec})
	mutation, err := r.MutateTemplate(t.Context(), "shop", "apps", []byte(toJSON(t, set)), nil, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	got := fromYAML[appsv1.DaemonSet](t, apply(t, toJSON(t, set), mutation.Patch)).Spec.Template
	if !slices.Equal(allowedNodes(got.Spec), exported.wantedNodes()) {
		t.Errorf("the template is %s", toJSON(t, got))
	}
}

func TestMutateTemplate_JobChangesOnlyBeforeItStarts(t *testing.T) {
	const queue = decoded.KueueQueueLabel
	r := zoneReviewer(t)
	write := func(t *testing.T, job batchv1.Job, old []byte) batchv1.Job {
		mutation, err := r.MutateTemplate(t.Context(), "shop", "batch", []byte(toJSON(t, job)), old, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		return fromYAML[batchv1.Job](t, apply(t, toJSON(t, job), mutation.Patch))
	}
	enqueue := func(job *batchv1.Job) { job.Labels[queue] = "other" }
	nameClass := func(job *batchv1.Job) { job.Annotations[policy.ClassAnnotation] = "a" }
	handOver := func(job *batchv1.Job) {
		job.Spec.ManagedBy = new("kueue.x-k8s.io/multikueue")
		job.Annotations[policy.ClassAnnotation] = "b-or-c"
	}

	for name, tt := range map[string]struct {
		class, queue string // at its creation
		started      bool
		update       func(*batchv1.Job)
		zone         string
	}{
		"its first queue":                 {"a", "", false, enqueue, "a"},
		"its first queue after its start": {"a", "", true, enqueue, ""},
		"another class":                   {"b-or-c", "q", false, nameClass, "a"},
		"another class after its start":   {"b-or-c", "q", true, nameClass, ""},
		"a class that exists":             {"missing", "q", false, nameClass, "a"},
		"another class, but no queue":     {"b-or-c", "", false, nameClass, ""},
		"another class and controller":    {"a", "q", false, handOver, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			job := fromYAML[batchv1.Job](t, `{kind: Job, metadata: {name: train}}`)
			job.Labels, job.Annotations, job.Spec.Suspend = map[string]string{queue: tt.queue}, classAnnotation(tt.class), new(!tt.started)
			job = write(t, job, nil)
			stored := toJSON(t, job)

			tt.update(&job)
			if got := write(t, job, []byte(stored)).Spec.Template.Spec.NodeSelector["zone"]; got != tt.zone {
				t.Errorf("the template selects the zone %q, want %q", got, tt.zone)
			}
		})
	}
}

func TestMutateTemplate_OtherUpdatesOfAQueuedJobInjectNothing(t *testing.T) {
	job := []byte(`{"kind":"Job","metadata":{"name":"a","labels":{"kueue.x-k8s.io/queue-name":"q"},"annotations":{"affinity.cozystack.io/class":"a"}},
		"spec":{"suspend":true,"template":{"metadata":{},"spec":{}}}}`)
	if mutation, err := zoneReviewer(t).MutateTemplate(t.Context(), "shop", "batch", job, job, time.Time{}); err != nil || len(mutation.Patch) > 0 {
		t.Errorf("got the patch %+v and the error %v", mutation.Patch, err)
	}
}

func TestMutateTemplate_JobGetsTheDefaultWithItsFirstQueue(t *testing.T) {
	const stored = `{"kind":"Job","metadata":{"name":"a","labels":{}},"spec":{"suspend":true,"template":{"metadata":{},"spec":{}}}}`
	queued := strings.Replace(stored, `"labels":{}`, `"labels":{"`+decoded.KueueQueueLabel+`":"q"}`, 1)
	c := newInjectionCase(t)
	c.namespace.DefaultClass = "dc1"

	mutation, err := c.reviewer().MutateTemplate(t.Context(), "shop", "batch", []byte(queued), []byte(stored), time.Time{})
	if got := apply(t, queued, mutation.Patch); err != nil || fromYAML[batchv1.Job](t, got).Spec.Template.Spec.NodeSelector["zone"] != "dc1" {
		t.Errorf("got %s and the error %v", got, err)
	}
}

func TestMutateTemplate_QueuedJobAvoidsReservedNodesInEveryMode(t *testing.T) {
	const job = `{"kind":"Job","metadata":{"name":"a","labels":{"kueue.x-k8s.io/queue-name":"q"}},
		"spec":{"template":{"metadata":{},"spec":{"tolerations":[{"operator":"Exists"}]}}}}`
	reserved := allowedNodes(corev1.PodSpec{NodeSelector: map[string]string{"zone": "c"}})

	for _, mode := range policy.Modes() {
		c := newInjectionCase(t)
		c.namespace.Mode = mode
		c.classes = c.classes.With(classFromJSON(t, "reserved", `{"nodeSelector":{"zone":"c"},"tolerations":[{"key":"reserved","operator":"Exists"}],
			"exclusive":{"taints":[{"key":"reserved","effect":"NoSchedule"}]}}`))

		mutation, err := c.reviewer().MutateTemplate(t.Context(), "shop", "batch", []byte(job), nil, time.Time{})
		got := fromYAML[batchv1.Job](t, apply(t, job, mutation.Patch)).Spec.Template.Spec
		if err != nil || sets.New(allowedNodes(got)...).HasAny(reserved...) {
			t.Errorf("in %s mode: got %s and the error %v", mode, toJSON(t, got), err)
		}
	}
}

// A DaemonSet keeps its template until its next rollout, so it must not get a class from a stale cache.
func TestMutateTemplate_DaemonSetGetsAClassEditThatIsNotCachedYet(t *testing.T) {
	const manifest = `{"kind":"DaemonSet","metadata":{"name":"a","annotations":{"affinity.cozystack.io/class":"dc1"}},"spec":{"template":{"metadata":{},"spec":{}}}}`
	c := newInjectionCase(t)
	reviewer := c.reviewer()
	c.liveClasses = c.classes.With(class("dc1", "moved"))

	mutation, err := reviewer.MutateTemplate(t.Context(), "shop", "apps", []byte(manifest), nil, time.Time{})
	if got := apply(t, manifest, mutation.Patch); err != nil || fromYAML[appsv1.DaemonSet](t, got).Spec.Template.Spec.NodeSelector["zone"] != "moved" {
		t.Errorf("got %s and the error %v", got, err)
	}
}

func TestMutateTemplate_ReplaceMakesTheSelectorTheAuthors(t *testing.T) {
	r := zoneReviewer(t)
	stored := injectedDaemonSet(t, r, "a", nodeConstraints{})
	next := *stored
	next.class, next.template.Annotations = "", nil

	for manager, want := range map[string]string{"kubectl-replace": "a", "helm": ""} {
		mutation, err := r.MutateTemplate(decoded.WithSender(t.Context(), decoded.Sender{FieldManager: manager}), "shop", "apps", next.daemonSet(t), stored.daemonSet(t), time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		got := fromYAML[appsv1.DaemonSet](t, apply(t, string(next.daemonSet(t)), mutation.Patch))
		if zone := got.Spec.Template.Spec.NodeSelector["zone"]; zone != want {
			t.Errorf("%s: the template selects the zone %q, want %q", manager, zone, want)
		}
	}
}

// The applier owns the whole nodeSelector, which in the second call includes what the first call has injected.
func TestMutateTemplate_LaterWebhookChangesTheClassOfAServerSideApply(t *testing.T) {
	const stored = `{"kind":"DaemonSet","spec":{"template":{"metadata":{},"spec":{"nodeSelector":{"disk":"a"}}}},"metadata":{"name":"agent",
		"managedFields":[{"manager":"argocd","operation":"Apply","fieldsV1":{"f:spec":{"f:template":{"f:spec":{"f:nodeSelector":{}}}}}}]}}`
	ctx := decoded.WithSender(t.Context(), decoded.Sender{FieldManager: "argocd"})
	set := fromYAML[appsv1.DaemonSet](t, stored)

	for _, class := range []string{"a", "b"} {
		set.Annotations = classAnnotation(class)
		mutation, err := zoneReviewer(t).MutateTemplate(ctx, "shop", "apps", []byte(toJSON(t, set)), []byte(stored), time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		set = fromYAML[appsv1.DaemonSet](t, apply(t, toJSON(t, set), mutation.Patch))
		if got := set.Spec.Template.Spec.NodeSelector; got["zone"] != class || got["disk"] != "a" {
			t.Errorf("with the class %s, the template selects %v", class, got)
		}
	}
}
