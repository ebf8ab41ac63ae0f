package review_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review"
)

// restoreTarget is a cluster at one moment of a restore. Its nodes have the labels pool=new and pool=tainted.
type restoreTarget struct {
	class     string // the spec of the class fast in YAML; empty if the class does not exist
	isDefault bool   // fast is the cluster's default
	namespace policy.Namespace
	reserves  bool  // the class gpu reserves the nodes with the label and the taint gpu
	byTenant  bool  // the Pod's creator is no admin
	claimsErr error // the error of each read of a claim
}

func (c restoreTarget) reviewer(t *testing.T) *review.Reviewer {
	t.Helper()
	policies := policy.New().WithNamespace("shop", c.namespace)
	if c.class != "" {
		fast := objects.Class("fast", nil)
		fast.Spec = parseYAMLAs[v1alpha1.AffinityClassSpec](t, c.class)
		if c.isDefault {
			fast.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
		}
		policies = policies.With(fast)
	}
	if c.reserves {
		gpu := objects.Class("gpu", nil)
		gpu.Spec = parseYAMLAs[v1alpha1.AffinityClassSpec](t, `{nodeSelector: {gpu: a}, exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}`)
		policies = policies.With(gpu)
	}
	nodes := parseYAMLAs[[]*corev1.Node](t, `[{metadata: {name: a, labels: {pool: new}}},
		{metadata: {name: b, labels: {pool: tainted}}, spec: {taints: [{key: db, effect: NoSchedule}]}}]`)

	storage := fixed.NewStorage(t, claimWithoutClass)
	storage.Errors["PersistentVolumeClaim"] = c.claimsErr

	w := &world{classes: policies, liveClasses: policies}
	return review.New(w.begin, w, review.Options{
		Storage: storage,
		State:   review.NotAsked{}, Nodes: func() []*corev1.Node { return nodes },
		IsAdmin: func(context.Context, string, review.Creator) bool { return !c.byTenant },
	})
}

func parseYAMLAs[T any](t *testing.T, text string) (parsed T) {
	t.Helper()
	objects.Must(t, yaml.UnmarshalStrict([]byte(strings.ReplaceAll(text, "\t", " ")), &parsed))
	return parsed
}

func (c restoreTarget) request(t *testing.T, pod *corev1.Pod) *review.Request {
	t.Helper()
	req := &review.Request{Namespace: "shop", Mode: c.namespace.Mode, Creator: review.Creator{Username: "velero"}, UntrustedRecord: true}
	text, err := json.Marshal(pod)
	objects.Must(t, err)
	objects.Must(t, json.Unmarshal(text, &req.Pod))
	return req
}

func withPatch(t *testing.T, pod *corev1.Pod, ops []review.PatchOp) *corev1.Pod {
	t.Helper()
	text, err := json.Marshal(append([]review.PatchOp{}, ops...))
	objects.Must(t, err)
	patch, err := jsonpatch.DecodePatch(text)
	objects.Must(t, err)
	text, err = json.Marshal(pod)
	objects.Must(t, err)
	text, err = patch.Apply(text)
	objects.Must(t, err)
	return new(parseYAMLAs[corev1.Pod](t, string(text)))
}

// create returns a Pod as the mutating webhook leaves it.
func (c restoreTarget) create(t *testing.T, pod *corev1.Pod) *corev1.Pod {
	t.Helper()
	return withPatch(t, pod, c.reviewer(t).Mutate(t.Context(), c.request(t, pod), nil).Patch)
}

// backUp returns the copy that Velero makes of a Pod with the given fields, which ran in this cluster.
func (c restoreTarget) backUp(t *testing.T, annotations, spec string) *corev1.Pod {
	t.Helper()
	pod := parseYAMLAs[corev1.Pod](t, fmt.Sprintf("{metadata: {name: db, labels: {%s: db}, annotations: {%s}}, spec: {%s}}", affinityclass.WorkloadLabel, annotations, spec))
	copied := c.create(t, &pod)
	copied.Labels[affinityclass.RestoreLabel] = "nightly"
	return copied
}

func isWaiting(pod *corev1.Pod) bool {
	return affinityclass.HasRestoreGate(pod.Labels, pod.Spec.SchedulingGates)
}

const (
	oldPool      = "nodeSelector: {pool: old}"
	newPool      = "nodeSelector: {pool: new}"
	namesFast    = "affinity.cozystack.io/class: fast"
	hasDataClaim = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]"
)

func requiredTerms(terms string) string {
	return "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [" + terms + "]}}}"
}

func poolTerm(pool string) string {
	return "{matchExpressions: [{key: pool, operator: In, values: [" + pool + "]}]}"
}

func TestRestore_WhichPodsWait(t *testing.T) {
	for name, tt := range map[string]struct {
		source, target    restoreTarget
		annotations, spec string
		waits             string // a part of the cause; empty if the Pod gets no gate
		onlyIfDenied      bool   // it waits only in deny mode
	}{
		"its class is missing":         {annotations: namesFast, waits: `class "fast" does not exist`},
		"its class has no nodes":       {annotations: namesFast, target: restoreTarget{class: oldPool}, waits: `class "fast" has no nodes`},
		"its class scales from zero":   {annotations: namesFast, target: restoreTarget{class: "{scalesFromZero: true, " + oldPool + "}"}},
		"its class lacks a toleration": {annotations: namesFast, target: restoreTarget{class: "nodeSelector: {pool: tainted}"}, waits: "does not tolerate"},
		"its class has moved":          {annotations: namesFast, target: restoreTarget{class: newPool}},
		"its Tenant is missing":        {target: restoreTarget{namespace: policy.Namespace{Tenant: true}}, waits: "Tenant"},
		"it never had a class":         {},
		"it is pinned":                 {annotations: namesFast, spec: requiredTerms("{matchFields: [{key: metadata.name, operator: In, values: [a]}]}")},

		"its default and those nodes are gone": {source: restoreTarget{class: oldPool, isDefault: true}, waits: "would now get none"},
		"only its default is gone":             {source: restoreTarget{class: newPool, isDefault: true}},

		"its preferred default and those nodes are gone": {source: restoreTarget{class: oldPool, isDefault: true}, spec: hasDataClaim, waits: "no default and no such node"},
		"only its preferred default is gone":             {source: restoreTarget{class: newPool, isDefault: true}, spec: hasDataClaim},
		"its preferred default has no nodes": {source: restoreTarget{class: oldPool, isDefault: true}, target: restoreTarget{class: oldPool, isDefault: true},
			spec: hasDataClaim, waits: `class "fast" has no nodes`},

		"its claim cannot be read": {source: restoreTarget{class: newPool, isDefault: true}, spec: hasDataClaim,
			target: restoreTarget{class: newPool, isDefault: true, claimsErr: context.DeadlineExceeded}, waits: "could not be read"},

		"it contradicts its class": {annotations: namesFast, spec: "nodeSelector: {pool: own}", target: restoreTarget{class: newPool}},
		"it contradicts its class, and has a claim": {annotations: namesFast, spec: "nodeSelector: {pool: own}, " + hasDataClaim, target: restoreTarget{class: newPool},
			waits: "pool=own", onlyIfDenied: true},
		"an allowed class is missing": {target: restoreTarget{namespace: policy.Namespace{Restricted: true, AllowedClasses: "fast"}}, waits: "waits", onlyIfDenied: true},
	} {
		for _, mode := range []policy.Mode{policy.Deny, policy.Warn} {
			t.Run(name+"/"+string(mode), func(t *testing.T) {
				source, target := tt.source, tt.target
				if source.class == "" {
					source.class = oldPool
				}
				source.namespace = policy.Namespace{Mode: mode, Inject: true}
				target.namespace.Mode, target.namespace.Inject = mode, true
				copied := source.backUp(t, tt.annotations, tt.spec)

				restored := target.create(t, copied)
				mustWait := tt.waits != "" && (mode == policy.Deny || !tt.onlyIfDenied)
				if isWaiting(restored) != mustWait {
					t.Fatalf("the Pod has the gates %v, want it to wait: %t", restored.Spec.SchedulingGates, mustWait)
				}
				if !mustWait {
					return
				}

				predicted := target.request(t, copied)
				predicted.BeforeMutation = true
				for _, req := range []*review.Request{target.request(t, restored), predicted} {
					v := target.reviewer(t).Pod(t.Context(), req)
					if v.Kind != review.Warned || v.Reason != review.RestoreWaits || !strings.Contains(strings.Join(v.Warnings, " "), tt.waits) {
						t.Errorf("got %s (%s) with the warnings %q, want RestoreWaits with %q", v.Kind, v.Reason, v.Warnings, tt.waits)
					}
				}
				if ops, _ := target.reviewer(t).Ungate(t.Context(), target.request(t, restored), nil); ops != nil {
					t.Errorf("the gate is removed although nothing has changed: %v", ops)
				}
				if again := target.create(t, restored); !cmp.Equal(again, restored, cmpopts.EquateEmpty()) {
					t.Errorf("a second call changes the Pod: %s", cmp.Diff(restored, again))
				}
			})
		}
	}
}

// Each Pod is restored before its class. It must end up as if it had been restored afterwards.
func TestRestore_AddsTheClassLater(t *testing.T) {
	const (
		ownTerm       = "{matchExpressions: [{key: disk, operator: DoesNotExist}]}"
		ownToleration = "tolerations: [{key: own, operator: Exists}]"
		spread        = ", topologySpread: [{topologyKey: zone}]"
	)
	terms := func(pools ...string) string {
		text := ""
		for _, pool := range pools {
			text += poolTerm(pool) + ","
		}
		return "nodeSelectorTerms: [" + text + "]"
	}

	for name, tt := range map[string]struct {
		before, after, spec string
		isDefault, byTenant bool
		waits               string
	}{
		"another selector":               {before: oldPool, after: newPool},
		"another toleration":             {before: oldPool + ", tolerations: [{key: old, operator: Exists}]", after: "nodeSelector: {pool: tainted}, tolerations: [{key: db, operator: Exists}]"},
		"a spread":                       {before: oldPool + spread, after: newPool + spread},
		"other terms":                    {before: terms("old"), after: terms("new", "newer")},
		"other terms, and a toleration":  {before: terms("old"), after: terms("new"), spec: ownToleration},
		"a toleration, and its own term": {before: terms("old"), after: terms("new"), spec: ownToleration + ", " + requiredTerms(ownTerm)},
		"another key, by a tenant":       {before: "nodeSelector: {group: old}", after: newPool, byTenant: true, waits: "from its backup"},
		"another term, and its own":      {before: terms("old"), after: terms("new"), spec: requiredTerms(ownTerm)},
		"the same terms split its own":   {before: terms("new", "newer"), after: terms("new", "newer"), spec: requiredTerms(ownTerm)},
		"the cluster's default":          {before: oldPool, after: newPool, isDefault: true},
		"a preferred default":            {before: oldPool, after: newPool, isDefault: true, spec: hasDataClaim},
		"the same class, by a tenant":    {before: newPool, after: newPool, byTenant: true},
		"new terms would split its own":  {before: oldPool, after: terms("new", "newer"), spec: requiredTerms(ownTerm), waits: "cannot add, remove or replace a term"},
		"another selector, by a tenant":  {before: oldPool, after: newPool, byTenant: true, waits: "pool=old"},
		"the class is no longer default": {before: oldPool, isDefault: true, waits: "would now get none"},
	} {
		t.Run(name, func(t *testing.T) {
			namespace := policy.Namespace{Mode: policy.Deny, Inject: true}
			annotations := namesFast
			if tt.isDefault {
				annotations = ""
			}
			copied := restoreTarget{class: "{" + tt.before + "}", isDefault: tt.isDefault, namespace: namespace}.backUp(t, annotations, tt.spec)
			waiting := restoreTarget{namespace: namespace, byTenant: tt.byTenant}.create(t, copied)
			if !isWaiting(waiting) {
				t.Fatal("the Pod has no gate")
			}

			later := restoreTarget{isDefault: tt.isDefault, namespace: namespace}
			if tt.after != "" {
				later.class = "{" + tt.after + "}"
			}
			ops, v := later.reviewer(t).Ungate(t.Context(), later.request(t, waiting), nil)
			if tt.waits != "" {
				if ops != nil || !strings.Contains(v.Problem, tt.waits) {
					t.Errorf("got the patch %v and %q, want a wait with %q", ops, v.Problem, tt.waits)
				}
				return
			}

			started := withPatch(t, waiting, ops)
			if diff := cmp.Diff(later.create(t, copied), started, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("%s; the Pod differs from one that was restored after its class:\n%s", v.Problem, diff)
			}
			if v := later.reviewer(t).Update(t.Context(), later.request(t, started), &later.request(t, waiting).Pod); !v.Admits() {
				t.Errorf("the update is denied: %s", v.Message)
			}
		})
	}
}

func TestRestore_GetsItsClassAfterInjectionWasTurnedOff(t *testing.T) {
	injecting := policy.Namespace{Mode: policy.Warn, Inject: true}
	waiting := restoreTarget{namespace: injecting}.create(t, restoreTarget{class: oldPool, namespace: injecting}.backUp(t, namesFast, ""))

	later := restoreTarget{class: newPool, namespace: policy.Namespace{Mode: policy.Warn}}
	ops, _ := later.reviewer(t).Ungate(t.Context(), later.request(t, waiting), nil)
	if started := withPatch(t, waiting, ops); isWaiting(started) || started.Spec.NodeSelector["pool"] != "new" {
		t.Errorf("the Pod has the gates %v and the selector %v", started.Spec.SchedulingGates, started.Spec.NodeSelector)
	}
}

func TestRestore_StaysOffNodesWhoseReservationIsNotRestoredYet(t *testing.T) {
	namespace := policy.Namespace{Mode: policy.Deny, Inject: true}
	source := restoreTarget{class: "nodeSelectorTerms: [" + poolTerm("old") + "]", reserves: true, namespace: namespace}
	copied := source.backUp(t, namesFast, "tolerations: [{operator: Exists}]")

	target := restoreTarget{class: "nodeSelectorTerms: [" + poolTerm("new") + "]", namespace: namespace}
	waiting := restoreTarget{namespace: namespace}.create(t, copied)
	ops, _ := target.reviewer(t).Ungate(t.Context(), target.request(t, waiting), nil)

	for name, pod := range map[string]*corev1.Pod{"before its class": withPatch(t, waiting, ops), "after its class": target.create(t, copied)} {
		for labels, want := range map[string]bool{"{pool: new}": true, "{pool: new, gpu: a}": false} {
			node := parseYAMLAs[corev1.Node](t, "metadata: {labels: "+labels+"}")
			if got, _ := nodeaffinity.GetRequiredNodeAffinity(pod).Match(&node); got != want || isWaiting(pod) {
				t.Errorf("restored %s, the Pod matches %s: %t, want %t; it has %v", name, labels, got, want, pod.Spec.Affinity)
			}
		}
	}
}

// An older replica, or a timeout, can leave a restored Pod without its gate.
func TestRestore_PodThatMissedItsGateIsSentAgain(t *testing.T) {
	namespace := policy.Namespace{Mode: policy.Deny, Inject: true}
	copied := restoreTarget{class: oldPool, namespace: namespace}.backUp(t, namesFast, "")
	target := restoreTarget{namespace: namespace}
	if v := target.reviewer(t).Pod(t.Context(), target.request(t, copied)); v.Admits() || v.Code != http.StatusTooManyRequests {
		t.Errorf("got %s with code %d, want a denial that client-go retries", v.Kind, v.Code)
	}
}

func TestRestore_WaitsForTheDefaultOfItsTenant(t *testing.T) {
	record := affinityclass.InjectedAnnotation + `: '{"classes":["own"],"sources":{"own":"default"},"nodeSelector":{"pool":"old"}}'`
	pod := parseYAMLAs[corev1.Pod](t, "{metadata: {labels: {velero.io/restore-name: nightly}, annotations: {"+record+"}}, spec: {"+oldPool+"}}")
	general := objects.Class("general", map[string]string{"pool": "new"})
	general.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}

	for namespace, want := range map[string]bool{"tenant-acme": true, "shop": false} {
		policies := policy.New().With(general).WithNamespace(namespace, policy.Namespace{Mode: policy.Deny, Inject: true})
		w := &world{classes: policies, liveClasses: policies}
		reviewer := review.New(w.begin, w, review.Options{State: review.NotAsked{}, IsAdmin: func(context.Context, string, review.Creator) bool { return true }})

		req := restoreTarget{}.request(t, &pod)
		req.Namespace = namespace
		if got := isWaiting(withPatch(t, &pod, reviewer.Mutate(t.Context(), req, nil).Patch)); got != want {
			t.Errorf("the Pod in %s waits: %t, want %t", namespace, got, want)
		}
	}
}

func TestRestore_StartsAlthoughItsNewOwnerIsUnreadable(t *testing.T) {
	target := restoreTarget{namespace: policy.Namespace{Mode: policy.Standard, Unlabelled: true, Inject: true}}
	copied := restoreTarget{class: oldPool, namespace: target.namespace}.backUp(t, namesFast, "")
	delete(copied.Annotations, policy.ClassAnnotation) // its owner has named the class
	waiting := target.create(t, copied)
	waiting.OwnerReferences = []metav1.OwnerReference{{APIVersion: "example.com/v1", Kind: "Database", Name: "db", UID: "db", Controller: new(true)}}

	policies := policy.New().With(objects.Class("fast", map[string]string{"pool": "new"})).With(simple("dc1")).WithNamespace("shop", target.namespace)
	w := &world{
		classes: policies, liveClasses: policies, failing: map[string]error{"Database": lineage.ErrForbidden},
		cached: map[string]*lineage.Object{"HelmRelease/unrelated": release("unrelated", "dc1")},
	}
	ops, v := review.New(w.begin, w, review.Options{State: review.NotAsked{}, Deployers: w}).Ungate(t.Context(), target.request(t, waiting), nil)
	if pool := withPatch(t, waiting, ops).Spec.NodeSelector["pool"]; pool != "new" {
		t.Errorf("the Pod selects the pool %q: %s", pool, v.Problem)
	}
}

func TestRestore_WarnsOfTheGateWithoutTheLabel(t *testing.T) {
	const gate = "schedulingGates: [{name: " + affinityclass.RestoreGate + "}]"
	c := newDefaultCase(t)
	c.setSpec(t, gate)
	c.req.BeforeMutation = true
	labelled := templateOf(t, "Deployment", gate)
	labelled.Pod.Metadata.Labels = map[string]string{affinityclass.RestoreLabel: "nightly"}

	for name, tt := range map[string]struct {
		verdict review.Verdict
		field   string // that the warning names
	}{
		"a Pod":                     {c.reviewer().Pod(t.Context(), c.req), "spec.schedulingGates"},
		"a template":                {c.reviewer().Template(t.Context(), templateOf(t, "Deployment", gate)), "spec.template.spec.schedulingGates"},
		"a template with the label": {c.reviewer().Template(t.Context(), labelled), ""},
		"another gate":              {c.reviewer().Template(t.Context(), templateOf(t, "Deployment", "schedulingGates: [{name: queue}]")), ""},
	} {
		var field string
		for _, warning := range tt.verdict.Warnings {
			if _, named, found := strings.Cut(warning, "; remove the gate from "); found {
				field = named
			}
		}
		if field != tt.field || !tt.verdict.Admits() {
			t.Errorf("%s: got %s with the warnings %q, want one about %q", name, tt.verdict.Kind, tt.verdict.Warnings, tt.field)
		}
	}
}
