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

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/review"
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

	next := *stored
	mutateDaemonSet(t, r, &next, stored)
	if before, after := toJSON(t, stored.template), toJSON(t, next.template); before != after {
		t.Errorf("an unchanged write starts a rollout:\n%s\n%s", before, after)
	}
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
