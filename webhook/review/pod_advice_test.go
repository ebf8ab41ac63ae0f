package review_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

func fromYAML[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

// firstFix returns the recommended fix, or a zero one.
func firstFix(v review.Verdict) review.Fix { return append(v.Fixes, review.Fix{})[0] }

// namedOnly reads only the named, allowed, default and exclusive classes live, as the server does.
type namedOnly struct{ *world }

func (n namedOnly) Live(_ context.Context, namespace string, names []string) (*policy.Snapshot, error) {
	live, needed := n.classes, fmt.Sprint(names, n.classes.NamespacePolicy(namespace).Allowed, n.classes.NamespacePolicy(namespace).Default, "gpu")
	for _, name := range n.classes.Names() {
		if !strings.Contains(needed, name) {
			live = live.Without(name)
		}
	}
	return live, nil
}

var adviceDaemonSet = object(schema.GroupKind{Group: "apps", Kind: "DaemonSet"}, "agent")

func adviceReviewer(t *testing.T, namespace policy.Namespace, options review.Options) *review.Reviewer {
	w, _ := shop()
	w.live["DaemonSet/agent"] = adviceDaemonSet
	namespace.Mode, namespace.Restricted = policy.Deny, namespace.AllowedClasses != ""
	w.classes = policy.New(fromYAML[[]*v1alpha1.AffinityClass](t, `
- {metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
- {metadata: {name: dc2}, spec: {nodeSelector: {zone: dc2}}}
- {metadata: {name: bare}, spec: {nodeSelector: {zone: none}}}
- {metadata: {name: europe}, spec: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [dc1, dc2]}]}]}}
- {metadata: {name: arm}, spec: {nodeSelector: {arch: arm}, tolerations: [{key: arch, value: arm, effect: NoSchedule}]}}
- {metadata: {name: gpu}, spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}}
`)...).WithNamespace("shop", namespace)
	nodes := fromYAML[[]*corev1.Node](t, `
- {metadata: {name: n1, labels: {zone: dc1}}}
- {metadata: {name: n2, labels: {zone: dc2, disk: ssd}}}
- {metadata: {name: n3, labels: {arch: arm}}, spec: {taints: [{key: arch, value: arm, effect: NoSchedule}]}}
- {metadata: {name: n4, labels: {pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}, status: {allocatable: {nvidia.com/gpu: 1}}}
`)
	options.State, options.Nodes = review.NotAsked{}, func() []*corev1.Node { return nodes }
	return review.New(w.begin, namedOnly{w}, options)
}

// A tenant may be unable to read the classes, so its selectors must not discover those that it may not use.
func TestAdvice_HidesClassThatSelectorMatches(t *testing.T) {
	for _, defaultClass := range []string{"", "dc1"} {
		reviewer := adviceReviewer(t, policy.Namespace{Inject: true, AllowedClasses: "dc1", DefaultClass: defaultClass}, review.Options{})
		denial := func(zone string) string {
			req, err := review.NewTemplate("shop", "apps", fmt.Appendf(nil,
				`{"kind":"Deployment","metadata":{"name":"web","uid":"u"},"spec":{"template":{"spec":{"nodeSelector":{"zone":%q}}}}}`, zone))
			if err != nil {
				t.Fatal(err)
			}
			req.BeforeMutation = true
			v := reviewer.Pod(t.Context(), req)
			if v.Reason != review.FenceBroken {
				t.Fatalf("zone %s: got the reason %s, want FenceBroken", zone, v.Reason)
			}
			return strings.Replace(v.Message, "zone="+zone, "zone=ZONE", 1)
		}

		if ofClass, ofNone := denial("dc2"), denial("us"); ofClass != ofNone {
			t.Errorf("with the default %q, the zone of a class gets\n%s\nbut another zone gets\n%s", defaultClass, ofClass, ofNone)
		}
	}
}

// maxMessageBytes limits a whole denial: 256 bytes for the cause and the first fix, and half as many for the second.
const maxMessageBytes = 384

// ifItCan is the first fix for a class that the namespace may not use.
const ifItCan = "if it can run on the nodes of another class, name that class"

// Each case checks the first fix. If that patches the workload, the result must be admitted without a
// warning.
func TestAdvice_FirstFix(t *testing.T) {
	const (
		gpu    = "containers: [{resources: {limits: {nvidia.com/gpu: 1}}}]"
		inject = "affinityctl adopt shop --inject"
		grant  = "add shop to spec.exclusive.namespaces of gpu"

		flux  = "helm.toolkit.fluxcd.io/name: web"
		kueue = "labels: {kueue.x-k8s.io/podset: main}"
	)
	for name, tt := range map[string]struct {
		injects, daemonSet                bool
		allowed, class, defaultClass      string
		labels, annotations, podMeta, pod string

		reason  review.Reason
		kind    fix.Kind
		command string
		spec    string // the patch of the Pod spec, if the case checks it
		says    string // a part of the text of the fix
		second  string // a part of the text of the second fix
		third   string // a part of the third fix

		hasNoPatch bool // only the author knows what to write instead
	}{
		"no injection":                    {class: "dc1", reason: review.ContractBroken, kind: fix.EnableInjection, command: inject},
		"Flux":                            {labels: flux, reason: review.ContractBroken, kind: fix.DeliverToPods},
		"own selector":                    {injects: true, allowed: "dc1,gpu", class: "dc1", pod: "nodeSelector: {zone: dc2, disk: ssd}", reason: review.FenceBroken, kind: fix.RemoveConstraint, spec: `{"nodeSelector":{"disk":null,"zone":null}}`},
		"own selector, by hand":           {class: "dc1", pod: "nodeSelector: {zone: dc2}", reason: review.ContractBroken, kind: fix.RemoveConstraint, spec: `{"nodeSelector":{"zone":"dc1"}}`},
		"selector against terms":          {class: "europe", pod: "nodeSelector: {zone: us}", reason: review.ContractBroken, kind: fix.RemoveConstraint},
		"selector of Kueue":               {class: "dc1", podMeta: kueue, pod: "nodeSelector: {zone: dc2}", reason: review.ContractBroken, kind: fix.ChangeQueue},
		"toleration of Kueue":             {podMeta: kueue, pod: "tolerations: [{key: gpu, operator: Exists}]", reason: review.ClassReserved, kind: fix.ChangeQueue},
		"no class":                        {injects: true, allowed: "dc1", reason: review.FenceBroken, kind: fix.NameClass, says: "class=dc1"},
		"no class, several fit":           {injects: true, allowed: "dc1,dc2", reason: review.FenceBroken, kind: fix.ChooseClass},
		"another architecture":            {injects: true, class: "arm", pod: "nodeSelector: {arch: x86}", reason: review.ContractBroken, kind: fix.ChooseClass, second: "remove arch from"},
		"another architecture, no choice": {injects: true, allowed: "arm", class: "arm", pod: "nodeSelector: {arch: x86}", reason: review.FenceBroken, kind: fix.StayInside, second: "remove arch from", third: "create or allow a class"},
		"no class, empty pool":            {injects: true, allowed: "bare,gpu", reason: review.FenceBroken, kind: fix.ChooseClass},
		"no class, GPU":                   {injects: true, allowed: "arm,dc1,gpu", pod: gpu, reason: review.FenceBroken, kind: fix.ChooseClass},
		"no class, selector":              {injects: true, allowed: "dc1,dc2", pod: "nodeSelector: {disk: ssd}", reason: review.FenceBroken, kind: fix.ChooseClass, says: "(dc2)"},
		"no class, conflict":              {injects: true, allowed: "dc1", pod: "nodeSelector: {zone: dc2}", reason: review.FenceBroken, kind: fix.RemoveConstraint},
		"no class, by hand":               {allowed: "dc1,gpu", pod: gpu, reason: review.FenceBroken, kind: fix.ChooseClass},
		"misspelled":                      {injects: true, class: "eruope", reason: review.ClassNotFound, kind: fix.NameClass, says: "class=europe"},
		"misspelled, by hand":             {class: "dc-1", reason: review.ClassNotFound, kind: fix.NameClass},
		"misspelled, Helm":                {injects: true, class: "eruope", annotations: "meta.helm.sh/release-name: web", reason: review.ClassNotFound, kind: fix.NameClass},
		"misspelled, in template":         {injects: true, podMeta: "annotations: {affinity.cozystack.io/class: DC2}", reason: review.ClassMalformed, kind: fix.NameClass},
		"misspelled, in a fence":          {injects: true, allowed: "dc1,europe", class: "eruope", reason: review.FenceBroken, kind: fix.NameClass, says: "class=europe"},
		"misspelled, exclusive":           {injects: true, allowed: "dc1,gpu", class: "gpus", reason: review.FenceBroken, kind: fix.NameClass},
		"not allowed":                     {injects: true, allowed: "dc1", class: "europe", reason: review.FenceBroken, kind: fix.ChooseClass, says: ifItCan, second: "add europe to annotation"},
		"near a reserved class":           {injects: true, class: "gpus", reason: review.ClassNotFound, kind: fix.ChooseClass},
		"unknown, default first":          {injects: true, defaultClass: "dc2", class: "x86", reason: review.ClassNotFound, kind: fix.ChooseClass, says: "choose a class (dc2, arm, "},
		"cpu is not gpu":                  {injects: true, allowed: "dc1,gpu", class: "cpu", reason: review.FenceBroken, kind: fix.ChooseClass, says: ifItCan, second: "add cpu to annotation"},
		"allowed, but missing":            {injects: true, allowed: "dc1,dc3", class: "dc3", reason: review.ClassNotFound, kind: fix.CreateClass},
		"against its release":             {injects: true, labels: flux, class: "dc2", reason: review.ClassesConflict, kind: fix.ChooseClass},
		"reserved, without a list":        {injects: true, class: "gpu", reason: review.ClassReserved, kind: fix.ChooseClass, says: ifItCan, second: grant},
		"reserved, with a list":           {injects: true, allowed: "dc1", class: "gpu", pod: gpu, reason: review.FenceBroken, kind: fix.ChooseClass, says: ifItCan, second: "add gpu to annotation"},
		"reserved, and no other class":    {injects: true, allowed: "dc3", class: "gpu", reason: review.FenceBroken, kind: fix.StayInside, second: "add gpu to annotation"},
		"unlisted, and selected":          {allowed: "dc1", class: "europe", pod: "nodeSelector: {zone: dc2}", reason: review.FenceBroken, kind: fix.ChooseClass, says: ifItCan, second: "add europe to annotation"},
		"toleration":                      {pod: "tolerations: [{key: gpu, operator: Exists}, {key: spot}]", reason: review.ClassReserved, kind: fix.RemoveToleration, spec: `{"tolerations":[{"key":"spot"}]}`},
		"toleration that it needs":        {pod: gpu + ", tolerations: [{key: gpu, operator: Exists}]", reason: review.ClassReserved, kind: fix.RemoveConstraint, says: "without nvidia.com/gpu", second: grant, hasNoPatch: true},
		"toleration and a claim":          {pod: "tolerations: [{key: gpu, operator: Exists}], volumes: [{persistentVolumeClaim: {claimName: data}}]", reason: review.ClassReserved, kind: fix.RemoveToleration, says: "unless its volumes", second: grant, hasNoPatch: true},
		"wildcard toleration":             {daemonSet: true, pod: "tolerations: [{operator: Exists}]", reason: review.ClassReserved, kind: fix.AddConstraints},
		"wildcard, injected class":        {daemonSet: true, injects: true, class: "dc1", pod: "nodeSelector: {zone: dc1}, tolerations: [{operator: Exists}]", podMeta: `annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"nodeSelector":{"zone":"dc1"}}'}`, reason: review.ClassReserved, kind: fix.Recreate},
		"pinned":                          {injects: true, class: "dc1", pod: "nodeName: n2", reason: review.ContractBroken, kind: fix.RemoveConstraint, spec: `{"nodeName":null}`},
		"pinned, by hand":                 {allowed: "dc1", pod: "nodeName: n2", reason: review.FenceBroken, kind: fix.RemoveConstraint, spec: `{"nodeName":null,"nodeSelector":{"zone":"dc1"}}`},
		"DaemonSet, tainted class":        {daemonSet: true, class: "arm", reason: review.ContractBroken, kind: fix.AddConstraints, spec: `{"nodeSelector":{"arch":"arm"},"tolerations":[{"key":"arch","value":"arm","effect":"NoSchedule"}]}`},
		"DaemonSet, two classes":          {daemonSet: true, injects: true, allowed: "dc1,dc2", reason: review.FenceBroken, kind: fix.Recreate},
		"DaemonSet, by hand":              {daemonSet: true, allowed: "dc1,dc2", reason: review.FenceBroken, kind: fix.AddConstraints},
		"DaemonSet, our selector": {daemonSet: true, injects: true, class: "dc1", pod: "nodeSelector: {zone: dc2}", podMeta: `annotations: {affinity.cozystack.io/injected: '{"classes":["dc2"],"nodeSelector":{"zone":"dc2"}}'}`,
			reason: review.ContractBroken, kind: fix.Recreate},
		"own affinity": {injects: true, class: "dc1", pod: "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: NotIn, values: [dc1]}, {key: disk, operator: Exists}]}]}}}",
			reason: review.ContractBroken, kind: fix.RemoveConstraint, spec: `{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":null}}}`},
		"own selector, the rest fits": {injects: true, class: "dc2", pod: "nodeSelector: {zone: dc1, disk: ssd}", reason: review.ContractBroken, kind: fix.RemoveConstraint, spec: `{"nodeSelector":{"zone":null}}`},
		"Flux Kustomization":          {injects: true, class: "eruope", labels: "kustomize.toolkit.fluxcd.io/name: apps", reason: review.ClassNotFound, kind: fix.NameClass, says: "in Git"},
		"Argo CD":                     {injects: true, class: "dc1", annotations: "argocd.argoproj.io/tracking-id: web", pod: "nodeSelector: {zone: dc2}", reason: review.ContractBroken, kind: fix.RemoveConstraint, says: "in Git"},

		// A default is a decision, as a named class is.
		"default, one class satisfied":   {injects: true, defaultClass: "dc1", allowed: "dc1,dc2", pod: "nodeSelector: {zone: dc2}", reason: review.ContractBroken, kind: fix.RemoveConstraint, second: "class=dc2"},
		"default, two classes satisfied": {injects: true, defaultClass: "dc1", pod: "nodeSelector: {zone: dc2}", reason: review.ContractBroken, kind: fix.RemoveConstraint, second: "(dc2, europe)"},
		"default, no class satisfied":    {injects: true, defaultClass: "dc1", pod: "nodeSelector: {zone: us}", reason: review.ContractBroken, kind: fix.RemoveConstraint, second: "create a class"},
		"default, and the fence agrees":  {injects: true, defaultClass: "dc1", allowed: "dc1", pod: "nodeSelector: {zone: dc2}", reason: review.FenceBroken, kind: fix.RemoveConstraint},
	} {
		t.Run(name, func(t *testing.T) {
			reviewer := adviceReviewer(t, policy.Namespace{Inject: tt.injects, AllowedClasses: tt.allowed, DefaultClass: tt.defaultClass}, review.Options{})
			evaluate := func(object []byte, err error) review.Verdict {
				req, decodeErr := review.NewTemplate("shop", "apps", object)
				if err = cmp.Or(err, decodeErr); err != nil {
					t.Fatal(err)
				}
				req.BeforeMutation = true
				return reviewer.Pod(t.Context(), req)
			}
			kind := map[bool]string{false: "Deployment", true: "DaemonSet"}[tt.daemonSet]
			object, err := yaml.YAMLToJSON(fmt.Appendf(nil, "{kind: %s, metadata: {name: web, uid: u, labels: {%s}, annotations: {%s: %q, %s}}, spec: {template: {metadata: {%s}, spec: {%s}}}}",
				kind, tt.labels, policy.ClassAnnotation, tt.class, tt.annotations, tt.podMeta, tt.pod))
			v := evaluate(object, err)
			first := firstFix(v)
			t.Logf("%d bytes: %s", len(v.Message), v.Message)
			if v.Reason != tt.reason || first.Kind != tt.kind || first.Command != tt.command || tt.spec != "" && first.Patch != `{"spec":{"template":{"spec":`+tt.spec+`}}}` {
				t.Errorf("got %s with %#v", v.Reason, first)
			}
			if !strings.Contains(first.Line(), tt.says) {
				t.Errorf("the fix does not say %q", tt.says)
			}
			if tt.second != "" && (len(v.Fixes) < 2 || !strings.Contains(v.Fixes[1].Line(), tt.second)) {
				t.Errorf("the second fix does not say %q: %+v", tt.second, v.Fixes)
			}
			if tt.third != "" && (len(v.Fixes) < 3 || !strings.Contains(v.Fixes[2].Line(), tt.third)) {
				t.Errorf("the third fix does not say %q: %+v", tt.third, v.Fixes)
			}
			firstWay, _, _ := strings.Cut(v.Message, "; or") // the tests of fix.Recommend check the second way
			if len(strings.TrimSuffix(firstWay, first.Command)) > 256 || strings.Count(firstWay, "zone=dc1") > 1 || !strings.HasSuffix(firstWay, ": "+v.Problem+"; "+first.String()) {
				t.Error("the message is not one short cause and its first fix")
			}
			if len(v.Message) > maxMessageBytes {
				t.Errorf("the whole message has %d bytes, want at most %d", len(v.Message), maxMessageBytes)
			}

			switch {
			case tt.hasNoPatch:
				if first.Patch != "" {
					t.Errorf("the fix has the patch %s, want none", first.Patch)
				}
			case first.Object.Kind == kind && first.Kind != fix.Recreate && first.Kind != fix.ChooseClass:
				after := evaluate(jsonpatch.MergePatch(object, []byte(first.Patch)))
				if after.HasViolation() || len(after.Warnings) > 0 {
					t.Errorf("after the patch %s: %s %q", first.Patch, after.Message, after.Warnings)
				}
			}
		})
	}
}

// Only a reserved node without its taint may get a message of its own. As in the server, the live read of
// a node returns no taints.
func TestAdvice_DaemonSetOnReservedNode(t *testing.T) {
	for name, tt := range map[string]struct {
		taints, tolerations, allowed string
		blamesTaint                  bool
	}{
		"untainted":                 {blamesTaint: true},
		"tainted":                   {taints: "{key: gpu, effect: NoSchedule}"},
		"would tolerate it":         {tolerations: "{operator: Exists}"},
		"outside the allowed nodes": {allowed: "dc1"},
	} {
		t.Run(name, func(t *testing.T) {
			node := fromYAML[*corev1.Node](t, "{metadata: {name: n4, labels: {pool: gpu}}, spec: {taints: ["+tt.taints+"]}}")
			reviewer := adviceReviewer(t, policy.Namespace{AllowedClasses: tt.allowed}, review.Options{
				Node: func(string) *corev1.Node { return node },
				ReadNode: func(context.Context, string, string) (*corev1.Node, error) {
					return &corev1.Node{ObjectMeta: node.ObjectMeta}, nil
				},
			})
			req := podOwnedBy(adviceDaemonSet)
			req.Pod.Metadata.OwnerReferences[0].Controller = new(true)
			req.Pod.Spec = fromYAML[review.Spec](t, "{nodeName: n4, tolerations: ["+tt.tolerations+"]}")
			v := reviewer.Pod(t.Context(), req)
			if v.Kind != review.Denied || len(v.Violations) == 0 || (firstFix(v).Kind == fix.TaintNodes) != tt.blamesTaint {
				t.Errorf("got %s: %s", v.Kind, v.Message)
			}
			if tt.blamesTaint && !strings.Contains(v.Message, "check the effect first") {
				t.Errorf("the denial advises a taint without a check: %s", v.Message)
			}
		})
	}
}

// Mutation removes the injected class from a Pod on the wrong node, but its template does not lack it.
func TestAdvice_InjectedDaemonSetToleratesReservedNode(t *testing.T) {
	req := podOwnedBy(adviceDaemonSet)
	req.Pod.Metadata.OwnerReferences[0].Controller, req.Pod.Metadata.Annotations = new(true), classAnnotation("dc1")
	req.Pod.Spec = fromYAML[review.Spec](t, "{nodeName: n4, tolerations: [{operator: Exists}]}")
	v := adviceReviewer(t, policy.Namespace{Inject: true}, review.Options{}).Pod(t.Context(), req)
	if !strings.Contains(v.Problem, `tolerates the taint of class "gpu"`) {
		t.Errorf("got %s: %s", v.Kind, v.Message)
	}
}

func TestAdvice_NearestClassOfApplication(t *testing.T) {
	for _, tt := range []struct{ allowed, class, want string }{
		{"", "eruope", `use class "europe"`},
		{"dc1,europe", "eruope", `use class "europe"`},
		{"dc1", "eruope", ifItCan},
		{"", "gpus", "create it"},
	} {
		app := fromYAML[review.Application](t, "spec: {affinityClass: "+tt.class+"}")
		v := adviceReviewer(t, policy.Namespace{AllowedClasses: tt.allowed}, review.Options{}).Application(t.Context(), &review.ApplicationRequest{Namespace: "shop", Object: &app})
		if got := firstFix(v).Line(); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
