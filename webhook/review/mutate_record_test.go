package review_test

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// forgeRecord returns a record that claims some of the manifest's constraints.
func forgeRecord(random *rand.Rand, manifest nodeConstraints, class string) string {
	record := affinityclass.Injection{Classes: []string{class}[:random.IntN(2)]}
	record.Sources = []map[string]string{nil, {}, {class: "annotation"}, {class: "default"}, {class: "release"}}[random.IntN(5)]
	if random.IntN(3) > 0 {
		record.NodeSelector = manifest.Selector
	}

	switch random.IntN(4) {
	case 0:
		record.NodeAffinity = &affinityclass.AffinityChange{}
	case 1:
		record.NodeAffinity = &affinityclass.AffinityChange{Before: &corev1.NodeSelector{NodeSelectorTerms: drawManifest(random).Terms}}
	case 2:
		record.NodeAffinity = &affinityclass.AffinityChange{Digest: "edited"}
		for i, own := range manifest.Terms {
			claimed := own.MatchExpressions[random.IntN(len(own.MatchExpressions)+1):]
			record.Requirements = append(record.Requirements, affinityclass.AddedRequirements{Term: i, MatchExpressions: claimed})
		}
	}
	return record.Record(1 << 16)
}

// reviewerWithAdmin returns the reviewer of a case, for which only the user "admin" is an admin.
func reviewerWithAdmin(c *injectionCase) *review.Reviewer {
	c.reviewer() // applies the settings of the namespace
	return review.New(c.begin, c.world, review.Options{Deployers: c.world, State: review.NotAsked{}, Nodes: pinnedNodes,
		IsAdmin: func(_ context.Context, _ string, user review.Creator) bool { return user.Username == "admin" },
	})
}

func TestMutate_ForgedRecordsOpenNoNode(t *testing.T) {
	random, names := rand.New(rand.NewPCG(draws.Seed(t), 0)), slices.Sorted(maps.Keys(zoneClasses()))
	anyClass := func() string { return names[random.IntN(len(names))] }
	c := newInjectionCase(t)
	for name, constraints := range zoneClasses() {
		c.classes = c.classes.With(classFromJSON(t, name, toJSON(t, constraints)))
	}

	rounds, effective := draws.Size(1000, 20_000), 0
	for range rounds {
		manifest, claimed := drawManifest(random), anyClass()
		pod := corev1.Pod{Spec: manifest.podSpec()}
		pod.Annotations = map[string]string{affinityclass.InjectedAnnotation: forgeRecord(random, manifest, claimed)}
		if random.IntN(2) == 0 {
			pod.Annotations[policy.ClassAnnotation] = anyClass()
		}
		if random.IntN(2) == 0 {
			pod.OwnerReferences = c.req.Pod.Metadata.OwnerReferences
		}
		c.namespace.DefaultClass = []string{"", anyClass()}[random.IntN(2)]

		// The API server may call the webhook twice.
		mutate := func(untrusted bool) corev1.PodSpec {
			text := toJSON(t, pod)
			for range 2 {
				req := &review.Request{Namespace: c.req.Namespace, Pod: fromYAML[review.Pod](t, text), UntrustedRecord: untrusted}
				req.Creator.Username = "tenant"
				text = apply(t, text, reviewerWithAdmin(c).Mutate(t.Context(), req, nil).Patch)
			}
			return fromYAML[corev1.Pod](t, text).Spec
		}
		submitted := sets.New(allowedNodes(pod.Spec)...)
		if !submitted.HasAll(allowedNodes(mutate(false))...) {
			effective++
		}

		result := mutate(true)
		if submitted.HasAll(allowedNodes(result)...) {
			continue
		}

		// The documented gap: a Pod without an owner swaps the constraints of a real class for its namespace's default.
		maySwap := pod.OwnerReferences == nil && c.namespace.DefaultClass != ""
		isInDefault := slices.Equal(allowedNodes(result), allowedNodes(result, zoneClasses()[c.namespace.DefaultClass].podSpec()))
		lostOnlyClass := submitted.HasAll(allowedNodes(result, zoneClasses()[claimed].podSpec())...)
		if !maySwap || !isInDefault || !lostOnlyClass {
			t.Fatalf("with the default %q, the Pod %s became %s", c.namespace.DefaultClass, toJSON(t, pod), toJSON(t, result))
		}
	}
	if effective < rounds/5 {
		t.Errorf("only %d of %d records would open a node if they were trusted", effective, rounds)
	}
}

// An admin such as Argo CD may create a tenant's forged Pod. Zone c is reserved, and every Pod tolerates its taint.
func TestMutate_RecordFromAdminKeepsRestrictionsAndReservations(t *testing.T) {
	random, names := rand.New(rand.NewPCG(draws.Seed(t), 0)), append(slices.Sorted(maps.Keys(zoneClasses())), "reserved")
	anyClass := func() string { return names[random.IntN(len(names))] }
	c := newInjectionCase(t)
	for name, constraints := range zoneClasses() {
		c.classes = c.classes.With(classFromJSON(t, name, toJSON(t, constraints)))
	}
	c.classes = c.classes.With(classFromJSON(t, "reserved", `{"nodeSelector":{"zone":"c"},"tolerations":[{"key":"reserved","operator":"Exists"}],
		"exclusive":{"taints":[{"key":"reserved","effect":"NoSchedule"}]}}`))
	allowed := sets.New(allowedNodes(zoneClasses()["ab"].podSpec())...)
	reserved := sets.New(allowedNodes(corev1.PodSpec{NodeSelector: map[string]string{"zone": "c"}})...)

	rounds, moved := draws.Size(1000, 20_000), 0
	for range rounds {
		manifest := drawManifest(random)
		pod := corev1.Pod{Spec: manifest.podSpec()}
		pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
		pod.Annotations = map[string]string{affinityclass.InjectedAnnotation: forgeRecord(random, manifest, anyClass())}
		if random.IntN(2) == 0 {
			pod.Annotations[policy.ClassAnnotation] = anyClass()
		}
		c.namespace.Restricted, c.namespace.AllowedClasses = false, ""
		if random.IntN(2) == 0 {
			c.namespace.Restricted, c.namespace.AllowedClasses = true, "a,b,ab"
		}

		reviewer, text := reviewerWithAdmin(c), toJSON(t, pod)
		req := &review.Request{Namespace: c.req.Namespace, Pod: fromYAML[review.Pod](t, text), Creator: review.Creator{Username: "admin"}, UntrustedRecord: true}
		text = apply(t, text, reviewer.Mutate(t.Context(), req, nil).Patch)
		req.Pod = fromYAML[review.Pod](t, text)
		if v := reviewer.Pod(t.Context(), req); !v.Admits() {
			continue
		}

		nodes := allowedNodes(fromYAML[corev1.Pod](t, text).Spec)
		if reserved.HasAny(nodes...) || c.namespace.Restricted && !allowed.HasAll(nodes...) {
			t.Fatalf("in %+v, the Pod %s was admitted as %s", c.namespace, toJSON(t, pod), text)
		}
		if !sets.New(allowedNodes(pod.Spec)...).HasAll(nodes...) {
			moved++
		}
	}
	if moved < rounds/10 {
		t.Errorf("only %d of %d Pods were admitted with other nodes", moved, rounds)
	}
}

// recordOfMovedClass is honest if class dc2 once selected the zone "old".
const recordOfMovedClass = `{"classes":["dc2"],"sources":{"dc2":"annotation"},"nodeSelector":{"zone":"old"}}`

func TestMutate_TrustsRecordOnlyFromControllerOfQueuedJob(t *testing.T) {
	kind := schema.GroupKind{Group: "batch", Kind: "Job"}
	controller := policy.Creators(kind)[0]
	for _, tt := range []struct{ creator, queue, zone string }{{controller, "q", "dc2"}, {controller, "", "old"}, {"tenant", "q", "old"}} {
		c, job := newInjectionCase(t), object(kind, "train")
		job.Labels = map[string]string{"kueue.x-k8s.io/queue-name": tt.queue}
		c.cached["Job/train"] = job
		c.req = podOwnedBy(job)
		c.req.Creator.Username, c.req.UntrustedRecord = tt.creator, true
		c.req.Pod.Spec.NodeSelector = map[string]string{"zone": "old"}
		c.req.Pod.Metadata.Annotations = map[string]string{policy.ClassAnnotation: "dc2", affinityclass.InjectedAnnotation: recordOfMovedClass}

		if pod, _ := c.admit(t); pod.Spec.NodeSelector["zone"] != tt.zone {
			t.Errorf("%+v: got the selector %v", tt, pod.Spec.NodeSelector)
		}
	}
}

func TestMutateTemplate_ChecksNewRecord(t *testing.T) {
	const current = `{"classes":["dc2"],"sources":{"dc2":"annotation"},"nodeSelector":{"zone":"dc2"}}`
	type version struct{ zone, record string }
	outdated := version{"old", recordOfMovedClass}

	for name, tt := range map[string]struct {
		kind, queue       string
		owned, suspended  bool
		stored, submitted version
		zone              string
		dropsRecord       bool
	}{
		"a queued Job":                           {kind: "Job", queue: "q", submitted: outdated, zone: "old", dropsRecord: true},
		"a Job that may get a queue later":       {kind: "Job", submitted: outdated, zone: "old", dropsRecord: true},
		"the same Job, applied again":            {kind: "Job", stored: version{zone: "old"}, submitted: outdated, zone: "old", dropsRecord: true},
		"a Job whose record has become true":     {kind: "Job", queue: "q", stored: version{zone: "dc2"}, submitted: version{"dc2", current}, zone: "dc2", dropsRecord: true},
		"a suspended Job keeps its own selector": {kind: "Job", suspended: true, stored: version{zone: "dc2"}, submitted: version{"dc2", current}, zone: "dc2", dropsRecord: true},
		"a rollback that drops an own selector":  {kind: "DaemonSet", owned: true, stored: version{zone: "dc2"}, submitted: outdated, zone: "dc2"},
		"a restored Job":                         {kind: "Job", queue: "q", submitted: version{"dc2", current}, zone: "dc2"},
		"a stored Job after a class edit":        {kind: "Job", queue: "q", stored: outdated, submitted: outdated, zone: "old"},
		"an owned DaemonSet":                     {kind: "DaemonSet", owned: true, submitted: outdated, zone: "old", dropsRecord: true},
		"the rollback of an owned DaemonSet":     {kind: "DaemonSet", owned: true, stored: version{"dc2", current}, submitted: outdated, zone: "dc2"},
		"an update that claims its selector":     {kind: "DaemonSet", owned: true, stored: version{"old", `{"sources":{}}`}, submitted: outdated, zone: "old", dropsRecord: true},
		"a DaemonSet without an owner":           {kind: "DaemonSet", submitted: outdated, zone: "old", dropsRecord: true},
		"a Job has no rollback":                  {kind: "Job", stored: version{zone: "dc2"}, submitted: outdated, zone: "old", dropsRecord: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newInjectionCase(t)
			workload := func(v version) []byte {
				if v == (version{}) {
					return nil
				}
				w := batchv1.Job{TypeMeta: metav1.TypeMeta{Kind: tt.kind}} // both kinds have spec.template
				w.Name, w.Labels = "work", map[string]string{"kueue.x-k8s.io/queue-name": tt.queue}
				if tt.suspended {
					w.Spec.Suspend = new(true)
				}
				if tt.owned {
					w.OwnerReferences = c.replicaSet.Owners
				}
				w.Spec.Template.Annotations = map[string]string{policy.ClassAnnotation: "dc2", affinityclass.InjectedAnnotation: v.record}
				w.Spec.Template.Spec.NodeSelector = map[string]string{"zone": v.zone}
				return []byte(toJSON(t, w))
			}

			group := map[string]string{"Job": "batch", "DaemonSet": "apps"}[tt.kind]
			m, err := c.reviewer().MutateTemplate(t.Context(), c.req.Namespace, group, workload(tt.submitted), workload(tt.stored), time.Time{})
			if err != nil {
				t.Fatal(err)
			}

			got := fromYAML[batchv1.Job](t, apply(t, string(workload(tt.submitted)), m.Patch)).Spec.Template
			listsSelector := strings.Contains(got.Annotations[affinityclass.InjectedAnnotation], "nodeSelector")
			warns := strings.Contains(strings.Join(m.Warnings, "\n"), "so they are kept")
			wasWarned := tt.kind == "Job" && tt.stored != version{} // when it was created
			if got.Spec.NodeSelector["zone"] != tt.zone || listsSelector == tt.dropsRecord || warns != (tt.dropsRecord && !wasWarned) {
				t.Errorf("got the template %s and the warnings %q", toJSON(t, got), m.Warnings)
			}
		})
	}
}

func TestMutateTemplate_BelievesOnlyAnAdminsRestoreOfADaemonSet(t *testing.T) {
	const record = `{"classes":["a"],"nodeSelector":{"pool":"sandbox"}}`
	for name, tt := range map[string]struct {
		user, traits, class string
		hasLabel, isUpdate  bool
		believed            bool
	}{
		"a team":                           {user: "dev"},
		"a team, with a class":             {user: "dev", class: "b"},
		"a team, with Velero's label":      {user: "dev", hasLabel: true},
		"a team, in an update":             {user: "dev", isUpdate: true},
		"a team, for a host Pod":           {user: "dev", traits: "agent team"},
		"an admin, without a class":        {user: "admin"},
		"an admin, with a class":           {user: "admin", class: "b", believed: true},
		"an admin, before its class":       {user: "admin", class: "missing", believed: true},
		"an admin, with Velero's label":    {user: "admin", hasLabel: true, believed: true},
		"an admin, with the label, update": {user: "admin", hasLabel: true, isUpdate: true},
		"an admin, with an owner":          {user: "admin", traits: "deployment", hasLabel: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDaemonSetCase(t).with("standard " + tt.traits)
			c.writer = tt.user
			template := &c.manifest.Spec.Template
			template.Spec.NodeSelector = map[string]string{"pool": "sandbox"}
			if tt.class != "" {
				c.manifest.Annotations = classAnnotation(tt.class)
			}
			if tt.hasLabel {
				c.manifest.Labels = map[string]string{affinityclass.RestoreLabel: "nightly"}
			}
			if tt.isUpdate {
				c.sync()
			}

			template.Annotations = map[string]string{affinityclass.InjectedAnnotation: record}
			c.sync()
			stored := c.stored.Spec.Template
			mayLoseSelector := stored.Spec.NodeSelector["pool"] != "sandbox" || strings.Contains(stored.Annotations[affinityclass.InjectedAnnotation], "sandbox")
			if mayLoseSelector != tt.believed {
				t.Errorf("got the template %s, want its record believed: %t", toJSON(t, stored), tt.believed)
			}
		})
	}
}

// The API server calls the webhook again after a later webhook has changed the template.
func TestMutateTemplate_KeepsOwnRecordAfterLaterWebhook(t *testing.T) {
	edits := map[string]string{"tolerations": `[{"key":"spot","operator":"Exists"}]`, "affinity": `{}`}
	for kind, group := range map[string]string{"Job": "batch", "DaemonSet": "apps"} {
		for field, value := range edits {
			c := newInjectionCase(t)
			c.classes = c.classes.With(classFromJSON(t, "pool", `{"nodeSelector":{"pool":"a"},"tolerations":[{"key":"pool","operator":"Exists"}],
				"nodeSelectorTerms":[{"matchExpressions":[{"key":"gpu","operator":"Exists"}]}]}`))
			mutate := func(workload string) string {
				m, err := c.reviewer().MutateTemplate(t.Context(), c.req.Namespace, group, []byte(workload), nil, time.Time{})
				if err != nil || len(m.Warnings) > 0 {
					t.Errorf("%s with other %s: got the error %v and the warnings %q", kind, field, err, m.Warnings)
				}
				return apply(t, workload, m.Patch)
			}

			w := batchv1.Job{TypeMeta: metav1.TypeMeta{Kind: kind}} // both kinds have spec.template
			w.Name, w.Labels, w.OwnerReferences = "work", map[string]string{"kueue.x-k8s.io/queue-name": "q"}, c.replicaSet.Owners
			w.Spec.Template.Annotations = classAnnotation("pool")
			first := mutate(toJSON(t, w))
			second := mutate(apply(t, first, []review.PatchOp{{Op: "add", Path: "/spec/template/spec/" + field, Value: fromYAML[any](t, value)}}))

			want, got := fromYAML[batchv1.Job](t, first).Spec.Template, fromYAML[batchv1.Job](t, second).Spec.Template
			if !maps.Equal(got.Annotations, want.Annotations) {
				t.Errorf("%s with other %s: got %v, want %v", kind, field, got.Annotations, want.Annotations)
			}
		}
	}
}

// The manifest keeps zone=dc1, so the class is refused and no new record is written. The Pods would trust the old one.
func TestMutateTemplate_StoresNoRecordThatListsMore(t *testing.T) {
	job := batchv1.Job{TypeMeta: metav1.TypeMeta{Kind: "Job"}}
	job.Name, job.Labels = "work", map[string]string{"kueue.x-k8s.io/queue-name": "q"}
	job.Spec.Template.Spec.NodeSelector = map[string]string{"zone": "dc1"}
	job.Spec.Template.Annotations = classAnnotation("dc2")
	job.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: toJSON(t, job)}
	job.Spec.Template.Annotations[affinityclass.InjectedAnnotation] = `{"classes":["dc1"],"nodeSelector":{"zone":"dc1","team":"red"}}`

	c := newInjectionCase(t)
	m, err := c.reviewer().MutateTemplate(t.Context(), c.req.Namespace, "batch", []byte(toJSON(t, job)), nil, time.Time{})
	if got := apply(t, toJSON(t, job), m.Patch); err != nil || strings.Contains(got, "team") {
		t.Errorf("got %s and the error %v", got, err)
	}
}

// The Pods of a queued Job trust the record of its template, and a Job can get its queue later.
func TestMutateTemplate_DropsAForgedRecordThatItCannotReplace(t *testing.T) {
	const listsSelector, listsMore = `{"nodeSelector":{"zone":"dc1"}}`, `{"nodeSelector":{"team":"red"}}`
	for name, tt := range map[string]struct {
		queue, class, record string
		policyIsUnread       bool
		restoredInRelease    bool // by an admin, in a namespace that allows only the class of the release
	}{
		"the Job has no queue":            {"", "dc1", listsMore, false, false},
		"the Job contradicts its class":   {"q", "dc2", listsMore, false, false},
		"the Job's class does not exist":  {"q", "gone", listsSelector, false, false},
		"the policy could not be read":    {"q", "dc1", `{"classes":["dc1"],` + listsSelector[1:], true, false},
		"one of two classes is forbidden": {"q", "gpu", listsMore, false, true},
	} {
		job := batchv1.Job{TypeMeta: metav1.TypeMeta{Kind: "Job"}}
		job.Name, job.Labels = "work", map[string]string{"kueue.x-k8s.io/queue-name": tt.queue}
		job.Spec.Template.Spec.NodeSelector = map[string]string{"zone": "dc1"}
		job.Spec.Template.Annotations = map[string]string{policy.ClassAnnotation: tt.class, affinityclass.InjectedAnnotation: tt.record}

		c := newInjectionCase(t)
		ctx, reviewer := t.Context(), c.reviewer()
		if tt.restoredInRelease {
			job.Labels[lineage.LabelFluxName] = c.inRelease("dc1").Name
			c.namespace.Restricted, c.namespace.AllowedClasses = true, "dc1"
			ctx, reviewer = decoded.WithSender(ctx, decoded.Sender{User: review.Creator{Username: "admin"}}), reviewerWithAdmin(c)
		}
		if tt.policyIsUnread {
			reviewer = review.New(c.begin, unreadPolicy{c.world}, review.Options{})
		}
		m, err := reviewer.MutateTemplate(ctx, c.req.Namespace, "batch", []byte(toJSON(t, job)), nil, time.Time{})

		got := fromYAML[batchv1.Job](t, apply(t, toJSON(t, job), m.Patch)).Spec.Template
		if err != nil || got.Annotations[affinityclass.InjectedAnnotation] != "" || got.Spec.NodeSelector["zone"] != "dc1" {
			t.Errorf("%s: got %s and the error %v", name, toJSON(t, got), err)
		}
	}
}

func TestMutateTemplate_LeavesOtherTemplatesAlone(t *testing.T) {
	for name, tt := range map[string]struct{ group, kind, queue, record string }{
		"a Deployment with a queue":    {"apps", "Deployment", "q", ""},
		"a Deployment with a record":   {"apps", "Deployment", "", recordOfMovedClass},
		"a Job with an invalid record": {"batch", "Job", "", "invalid"},
	} {
		c := newInjectionCase(t)
		w := batchv1.Job{TypeMeta: metav1.TypeMeta{Kind: tt.kind}} // both kinds have spec.template
		w.Name, w.Labels, w.OwnerReferences = "work", map[string]string{"kueue.x-k8s.io/queue-name": tt.queue}, c.replicaSet.Owners
		w.Spec.Template.Annotations = map[string]string{policy.ClassAnnotation: "dc2", affinityclass.InjectedAnnotation: tt.record}

		if m, err := c.reviewer().MutateTemplate(t.Context(), c.req.Namespace, tt.group, []byte(toJSON(t, w)), nil, time.Time{}); err != nil || len(m.Patch) > 0 {
			t.Errorf("%s: got the patch %+v and the error %v", name, m.Patch, err)
		}
	}
}
