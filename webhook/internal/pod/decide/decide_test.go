package decide_test

import (
	stdcmp "cmp"
	"encoding/json"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

var (
	errTimeout = errors.New("timeout")

	classSpecs = map[string]string{
		"dc1":     `{"nodeSelector":{"zone":"dc1"}}`,
		"dc2":     `{"nodeSelector":{"zone":"dc2"}}`,
		"warned":  `{"nodeSelector":{"zone":"dc1"},"enforcementAction":"Warn"}`,
		"audited": `{"nodeSelector":{"zone":"dc1"},"enforcementAction":"Audit"}`,
		"by-name": `{"nodeSelectorTerms":[{"matchFields":[{"key":"metadata.name","operator":"In","values":["future"]}]}]}`,
		"invalid": `{}`,
		"gpu":     `{"nodeSelector":{"zone":"gpu"},"tolerations":[{"key":"gpu","operator":"Exists"}],"exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}]}}`,
	}
	nodeZones = map[string]string{"n1": "dc1", "n2": "dc2", "g1": "gpu"}
)

// pod is the input of a test case. The zero value is a new, unconstrained Pod without owners, in deny mode.
type pod struct {
	kind          gather.Kind
	mode          policy.Mode
	allowed       string // the namespace's list of allowed classes
	class         string // the class annotation
	annotations   map[string]string
	owners        lineage.Outcome
	zone, node    string
	nodeErr       error
	tolerant      bool // it tolerates every taint
	gated         bool
	exempt        bool   // an exemption names its creator
	host          bool   // it has hostNetwork
	template      string // the kind of the workload, if this is a template
	unlabelled    bool   // the namespace has no mode label
	defaultClass  string // of the namespace
	noInjection   bool
	affinityNode  string // the one node that its node affinity names
	policyErr     error
	runtimeClass  gather.RuntimeClass
	noReserved    bool // the class gpu does not exist
	newAffinity   bool // its node affinity has an operator of a newer Kubernetes
	newToleration bool // so has its toleration of the taint gpu

	namespaceMode  policy.Mode // in the policy; the default is deny
	clusterDefault string
	confirms       bool // the cached data has rejected it
}

func (p pod) describe(t *testing.T) *gather.Description {
	t.Helper()
	policies := policy.New().WithNamespace("shop", policy.Namespace{
		Mode: stdcmp.Or(p.namespaceMode, policy.Deny), Inject: !p.noInjection, Unlabelled: p.unlabelled,
		Restricted: p.allowed != "", AllowedClasses: p.allowed, DefaultClass: p.defaultClass,
	})
	for name, spec := range classSpecs {
		class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}}
		if err := json.Unmarshal([]byte(spec), &class.Spec); err != nil {
			t.Fatal(err)
		}
		if name == p.clusterDefault {
			class.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
		}
		policies = policies.With(class)
	}
	if p.noReserved {
		policies = policies.Without("gpu")
	}
	if p.exempt {
		exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "importer"}}
		exemption.Spec.Usernames, exemption.Spec.Reason = []string{"alice"}, "runs where its volume is"
		policies = policies.WithExemption(exemption)
	}

	req := &gather.Request{Kind: p.kind, Namespace: "shop", Mode: p.mode, RuntimeClass: p.runtimeClass}
	req.Creator.Username, req.Pod.Metadata.Annotations, req.Pod.Spec.NodeName = "alice", p.annotations, p.node
	if p.class != "" {
		req.Pod.Metadata.Annotations = map[string]string{policy.ClassAnnotation: p.class}
	}
	if p.zone != "" {
		req.Pod.Spec.NodeSelector = map[string]string{"zone": p.zone}
	}
	if p.tolerant {
		req.Pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
	if p.newToleration {
		req.Pod.Spec.Tolerations = append(req.Pod.Spec.Tolerations, corev1.Toleration{Key: "gpu", Operator: "Matches"})
	}
	if p.newAffinity {
		term := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "zone", Operator: "Matches"}}}
		terms := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}}
		req.Pod.Spec.Affinity = &affinityclass.Affinity{NodeAffinity: &affinityclass.NodeAffinity{Required: terms}}
	}
	if p.gated {
		req.Pod.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.org/queue"}}
	}
	if p.affinityNode != "" {
		byName := []corev1.NodeSelectorRequirement{{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{p.affinityNode}}}
		terms := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchFields: byName}}}
		req.Pod.Spec.Affinity = &affinityclass.Affinity{NodeAffinity: &affinityclass.NodeAffinity{Required: terms}}
	}
	req.Pod.Spec.Host = p.host
	if p.template != "" {
		req.Kind = gather.PodTemplate
		req.Template = &decoded.Template{Owner: &lineage.Object{GroupKind: schema.GroupKind{Group: "apps", Kind: p.template}}}
	}
	if p.owners == nil {
		p.owners = lineage.Unmanaged{}
	}
	d := gather.Describe(req, &gather.Settings{}, p.owners)
	d.PolicyErr, d.ConfirmsDenial = p.policyErr, p.confirms
	if p.policyErr == nil {
		d = d.WithPolicy(policies)
	}
	d.Lookups.Node = func(name string) (*corev1.Node, error) {
		if p.nodeErr != nil || nodeZones[name] == "" {
			return nil, p.nodeErr
		}
		return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"zone": nodeZones[name]}}}, nil
	}
	return d
}

// inRelease returns the walk to a release that is not ready, and has a class and possibly a previous one.
func inRelease(class, previous string) lineage.Outcome {
	release := &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "web", Release: &lineage.Release{},
		Labels: map[string]string{policy.ClassLabel: class}, Annotations: map[string]string{policy.PreviousAnnotation: previous},
	}
	return lineage.Resolved{Release: release, Chain: []lineage.Hop{{Object: &lineage.Object{}}, {Object: release}}}
}

// inAwaitingRelease returns the walk to a release whose class is in a ConfigMap that does not exist yet.
func inAwaitingRelease() lineage.Outcome {
	walk := inRelease("", "").(lineage.Resolved)
	walk.Release.Annotations[policy.SourceAnnotation] = string(policy.FromValuesFrom)
	return walk
}

func recorded(record string) map[string]string {
	return map[string]string{affinityclass.InjectedAnnotation: record}
}

// result is the part of a Decision that the tests compare.
type result struct {
	Kind   verdict.Kind
	Reason verdict.Reason
	Waiver decide.Waiver
	Rules  []decide.Rule
}

func admitted(kind verdict.Kind, reason verdict.Reason) result {
	return result{Kind: kind, Reason: reason}
}

func denied(reason verdict.Reason, rules ...decide.Rule) result {
	return result{Kind: verdict.Denied, Reason: reason, Rules: rules}
}

func unknown(reason verdict.Reason, rules ...decide.Rule) result {
	return result{Kind: verdict.Unknown, Reason: reason, Rules: rules}
}

func waived(kind verdict.Kind, reason verdict.Reason, waiver decide.Waiver, rules ...decide.Rule) result {
	return result{kind, reason, waiver, rules}
}

func expect(t *testing.T, decision decide.Decision, want result) {
	t.Helper()
	got := result{Kind: decision.Kind, Reason: decision.Reason, Waiver: decision.Waiver}
	for _, violation := range decision.Finding.Violations {
		got.Rules = append(got.Rules, violation.Rule)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("decision (-want +got):\n%s", diff)
	}
}

type podCases map[string]struct {
	pod  pod
	want result
}

func (cases podCases) run(t *testing.T) {
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) { expect(t, decide.Pod(tt.pod.describe(t)), tt.want) })
	}
}

func TestPod_Class(t *testing.T) {
	podCases{
		"no class":                {pod{}, admitted(verdict.NotGoverned, verdict.NoRelease)},
		"release without a class": {pod{owners: inRelease("", "")}, admitted(verdict.NotGoverned, verdict.NoClass)},
		"inside its class":        {pod{class: "dc1", zone: "dc1"}, admitted(verdict.Allowed, verdict.ContractKept)},
		"unconstrained":           {pod{class: "dc1"}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"in another class":        {pod{owners: inRelease("dc1", ""), zone: "dc2"}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"in the previous class":   {pod{owners: inRelease("dc1", "dc2"), zone: "dc2"}, admitted(verdict.Allowed, verdict.ClassChanging)},
		"annotation contradicts the release": {
			pod{owners: inRelease("dc1", ""), class: "dc2", zone: "dc2"}, denied(verdict.ClassesConflict, decide.OutsideClass)},
		"an empty record does not waive the default": {
			pod{kind: gather.MutatedPod, defaultClass: "dc1", annotations: recorded(`{"sources":{}}`)}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"both classes of a record apply": {
			pod{kind: gather.MutatedPod, zone: "dc1", annotations: recorded(`{"sources":{"dc1":"annotation","dc2":"annotation"}}`)},
			denied(verdict.ClassesConflict, decide.OutsideClass)},
		"the previous class is missing": {pod{owners: inRelease("dc1", "dc9"), zone: "dc2"}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"a record does not waive the release's class": {
			pod{kind: gather.MutatedPod, owners: inRelease("dc1", ""), annotations: recorded(`{"sources":{}}`)}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"a record does not waive the Pod's own annotation": {
			pod{kind: gather.MutatedPod, annotations: map[string]string{policy.ClassAnnotation: "dc1", affinityclass.InjectedAnnotation: `{"sources":{}}`}},
			denied(verdict.ContractBroken, decide.OutsideClass)},
	}.run(t)
}

func TestPod_AllowedClasses(t *testing.T) {
	forged := map[string]string{affinityclass.InjectedAnnotation: `{"classes":["dc2"],"sources":{"dc2":"annotation"},"nodeSelector":{"zone":"dc2"}}`}
	mirror := map[string]string{lineage.AnnotationMirrorPod: "x"}
	podCases{
		"inside":            {pod{allowed: "dc1,dc2", zone: "dc2"}, admitted(verdict.Allowed, verdict.FenceKept)},
		"unconstrained":     {pod{allowed: "dc1"}, denied(verdict.FenceBroken, decide.OutsideAllowed)},
		"unlisted class":    {pod{allowed: "dc1", class: "dc2", zone: "dc2"}, denied(verdict.FenceBroken, decide.UnlistedClass)},
		"mirror annotation": {pod{allowed: "dc1", zone: "dc1", annotations: mirror}, denied(verdict.FenceBroken, decide.MirrorAnnotation)},
		"unlisted previous class": {
			pod{allowed: "dc1", owners: inRelease("dc1", "dc2"), zone: "dc2"}, denied(verdict.FenceBroken, decide.OutsideAllowed)},
		"forged record": {
			pod{kind: gather.MutatedPod, allowed: "dc1", zone: "dc2", annotations: forged}, denied(verdict.FenceBroken, decide.UnlistedClass)},
		"the action of a class does not relax it": {
			pod{allowed: "audited", class: "audited"}, denied(verdict.FenceBroken, decide.OutsideAllowed, decide.OutsideClass)},
		"unlisted class that does not exist": {pod{allowed: "dc1", class: "dc9"}, denied(verdict.FenceBroken, decide.UnlistedClass)},
		"unconstrained, and tolerates a reserved taint": {
			pod{allowed: "dc1", tolerant: true}, denied(verdict.FenceBroken, decide.OutsideAllowed, decide.ReservedTaint)},
	}.run(t)
}

func TestPod_ReservedNodes(t *testing.T) {
	podCases{
		"tolerates the taint":       {pod{tolerant: true}, denied(verdict.ClassReserved, decide.ReservedTaint)},
		"provably avoids the nodes": {pod{tolerant: true, zone: "dc1"}, admitted(verdict.NotGoverned, verdict.NoRelease)},
		"names the class":           {pod{class: "gpu"}, denied(verdict.ClassReserved, decide.ReservedClass)},
		"is granted the class":      {pod{allowed: "gpu", class: "gpu", zone: "gpu", tolerant: true}, admitted(verdict.Allowed, verdict.ContractKept)},
		"host Pod in an unlabelled namespace": {
			pod{host: true, unlabelled: true, zone: "gpu", tolerant: true}, denied(verdict.ClassReserved, decide.ReservedTaint)},
		"node agent in an unlabelled namespace": {
			pod{template: "DaemonSet", host: true, unlabelled: true, tolerant: true}, admitted(verdict.NotGoverned, verdict.NoRelease)},
		"node agent in a labelled namespace": {
			pod{template: "DaemonSet", host: true, tolerant: true}, denied(verdict.ClassReserved, decide.ReservedTaint)},
		"other DaemonSet in an unlabelled namespace": {
			pod{template: "DaemonSet", unlabelled: true, tolerant: true}, denied(verdict.ClassReserved, decide.ReservedTaint)},
		"its release has the class":                {pod{owners: inRelease("gpu", "")}, denied(verdict.ClassReserved, decide.ReservedClass, decide.OutsideClass)},
		"names the class, and tolerates its taint": {pod{class: "gpu", tolerant: true}, denied(verdict.ClassReserved, decide.ReservedClass)},
		"its release has the class, and it names an open one": {
			pod{owners: inRelease("gpu", ""), class: "dc1", zone: "dc1"}, denied(verdict.ClassReserved, decide.ReservedClass, decide.OutsideClass)},
	}.run(t)
}

func TestPod_PinnedNode(t *testing.T) {
	mirror := map[string]string{lineage.AnnotationMirrorPod: "x"}
	kept := admitted(verdict.Allowed, verdict.ContractKept)
	stored := func(node string) pod {
		return pod{kind: gather.StoredPod, owners: inRelease("dc1", ""), zone: "dc1", node: node, annotations: recorded(`{"node":"` + node + `"}`)}
	}
	podCases{
		"in its class":                  {pod{class: "dc1", zone: "dc1", node: "n1"}, admitted(verdict.Allowed, verdict.ContractKept)},
		"in its class, but no selector": {pod{class: "dc1", node: "n1"}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"outside its class":             {pod{class: "dc1", zone: "dc1", node: "n2"}, denied(verdict.ContractBroken, decide.WrongNode)},
		"outside the allowed nodes":     {pod{allowed: "dc1", zone: "dc1", node: "n2"}, denied(verdict.FenceBroken, decide.WrongNode)},
		"missing":                       {pod{allowed: "dc1", zone: "dc1", node: "gone"}, denied(verdict.FenceBroken, decide.WrongNode)},
		"reserved":                      {pod{node: "g1"}, denied(verdict.ClassReserved, decide.WrongNode)},
		"unreadable":                    {pod{class: "dc1", zone: "dc1", node: "n1", nodeErr: errTimeout}, unknown(verdict.ClassUnreadable, decide.WrongNode)},
		"chosen by the scheduler":       {pod{kind: gather.StoredPod, class: "dc1", zone: "dc1", node: "n2"}, admitted(verdict.Allowed, verdict.ContractKept)},
		"unreadable, and the Pod contradicts its class": {
			pod{class: "dc1", zone: "dc2", node: "n1", nodeErr: errTimeout}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"unreadable, and the Pod lacks its selector": {
			pod{class: "dc1", node: "n1", nodeErr: errTimeout}, unknown(verdict.ClassUnreadable, decide.WrongNode)},
		"unreadable in warn mode": {
			pod{class: "dc1", mode: policy.Warn, node: "n1", nodeErr: errTimeout},
			waived(verdict.Warned, verdict.ClassUnreadable, decide.ModeNotEnforced, decide.WrongNode)},
		"outside a class that only warns": {
			pod{class: "warned", node: "n2"}, waived(verdict.Warned, verdict.ContractBroken, decide.WarnAction, decide.WrongNode)},
		"reserved, and the class only warns": {pod{class: "warned", node: "g1"}, denied(verdict.ContractBroken, decide.WrongNode)},

		"relabelled under a running Pod": {stored("n2"), kept},
		"deleted under a running Pod":    {stored("gone"), kept},
		"reserved under a running Pod":   {stored("g1"), denied(verdict.ContractBroken, decide.WrongNode)},

		"missing, and chosen by the class": {pod{class: "by-name", affinityNode: "future"}, kept},
		"missing, and also in nodeName":    {pod{class: "by-name", affinityNode: "future", node: "future"}, denied(verdict.ContractBroken, decide.WrongNode)},

		"replaces the selector in warn mode without injection": {pod{mode: policy.Warn, noInjection: true, class: "dc1", node: "n1"}, kept},
		"does not excuse a contradiction": {
			pod{mode: policy.Warn, noInjection: true, class: "dc1", zone: "dc2", node: "n1"},
			waived(verdict.Warned, verdict.ContractBroken, decide.WarnAction, decide.OutsideClass)},
		"excuses nothing if it is unreadable": {
			pod{mode: policy.Warn, noInjection: true, class: "dc1", zone: "dc2", node: "n1", nodeErr: errTimeout},
			waived(verdict.Warned, verdict.ContractBroken, decide.WarnAction, decide.OutsideClass)},
		"does not excuse an unlisted class": {
			pod{mode: policy.Warn, noInjection: true, allowed: "dc1", class: "dc2", node: "n1"},
			waived(verdict.Warned, verdict.FenceBroken, decide.WarnAction, decide.UnlistedClass)},
		"does not excuse the mirror annotation": {
			pod{mode: policy.Warn, noInjection: true, allowed: "dc1", annotations: mirror, node: "n1"},
			waived(verdict.Warned, verdict.FenceBroken, decide.WarnAction, decide.MirrorAnnotation)},
		"unreadable, and the Pod is exempt": {
			pod{class: "dc1", exempt: true, node: "n1", nodeErr: errTimeout}, waived(verdict.Allowed, verdict.Exempt, decide.Exempted, decide.WrongNode)},
		"unreadable during a class change": {
			pod{owners: inRelease("dc1", "dc2"), zone: "dc2", node: "n2", nodeErr: errTimeout}, unknown(verdict.ClassUnreadable, decide.WrongNode)},
		"outside its class, by affinity":       {pod{class: "dc1", zone: "dc1", affinityNode: "n2"}, denied(verdict.ContractBroken, decide.WrongNode)},
		"outside its class, like its selector": {pod{class: "dc1", zone: "dc2", node: "n2"}, denied(verdict.ContractBroken, decide.WrongNode)},
		"outside a class that only warns, and the Pod can leave the allowed nodes": {
			pod{allowed: "warned,dc2", class: "warned", node: "n2"}, denied(verdict.FenceBroken, decide.WrongNode)},
		"unreadable in audit mode": {
			pod{class: "dc1", mode: policy.Audit, node: "n1", nodeErr: errTimeout},
			waived(verdict.Warned, verdict.ClassUnreadable, decide.ModeNotEnforced, decide.WrongNode)},
		"missing, and the class only warns": {
			pod{class: "warned", node: "gone", noReserved: true}, waived(verdict.Warned, verdict.ContractBroken, decide.WarnAction, decide.WrongNode)},
		"missing, and may join a reserved class": {pod{class: "warned", node: "gone"}, denied(verdict.ContractBroken, decide.WrongNode)},
		"unreadable, and the Pod names an unlisted class": {
			pod{allowed: "dc1", class: "dc2", node: "n1", nodeErr: errTimeout}, denied(verdict.FenceBroken, decide.UnlistedClass)},
		"outside the class of a Pending Pod": {
			pod{kind: gather.StoredPod, class: "dc1", zone: "dc1", affinityNode: "n2"}, denied(verdict.ContractBroken, decide.WrongNode)},
		"a DaemonSet's template only chooses where it has Pods": {pod{template: "DaemonSet", class: "dc1", zone: "dc1", affinityNode: "gone"}, kept},
	}.run(t)
}

func TestPod_Obstacles(t *testing.T) {
	podCases{
		"missing owner":    {pod{owners: lineage.Broken{}}, denied(verdict.OwnerBroken)},
		"unreadable owner": {pod{owners: lineage.Unknown{Err: errTimeout}}, unknown(verdict.OwnerUnreadable)},
		"forbidden owner":  {pod{owners: lineage.Unknown{Err: lineage.ErrForbidden, Lasting: true}}, unknown(verdict.OwnerForbidden)},
		"missing class":    {pod{class: "dc9"}, denied(verdict.ClassNotFound)},
		"malformed class":  {pod{class: "Dc_1"}, denied(verdict.ClassMalformed)},
		"invalid class":    {pod{class: "invalid"}, denied(verdict.ClassInvalid)},
		"malformed class in a restricted namespace": {pod{allowed: "dc1", class: "Dc_1"}, denied(verdict.ClassMalformed)},
	}.run(t)
}

func TestPod_Waivers(t *testing.T) {
	const outside, broken = decide.OutsideClass, verdict.ContractBroken
	podCases{
		"warn mode":    {pod{class: "dc1", mode: policy.Warn}, waived(verdict.Warned, broken, decide.WarnAction, outside)},
		"audit mode":   {pod{class: "dc1", mode: policy.Audit}, waived(verdict.Allowed, broken, decide.AuditAction, outside)},
		"warn action":  {pod{class: "warned"}, waived(verdict.Warned, broken, decide.WarnAction, outside)},
		"audit action": {pod{class: "audited"}, waived(verdict.Allowed, broken, decide.AuditAction, outside)},
		"exemption":    {pod{class: "dc1", exempt: true}, waived(verdict.Allowed, verdict.Exempt, decide.Exempted, outside)},
		"gate":         {pod{class: "dc1", gated: true, exempt: true}, waived(verdict.Allowed, verdict.Gated, decide.StillGated, outside)},

		"no exemption for a gate removal":                        {pod{kind: gather.GateRemoval, class: "dc1", exempt: true}, denied(broken, outside)},
		"no exemption for a missing class":                       {pod{class: "dc9", exempt: true}, denied(verdict.ClassNotFound)},
		"missing class in audit mode":                            {pod{class: "dc9", mode: policy.Audit}, waived(verdict.Warned, verdict.ClassNotFound, decide.ModeNotEnforced)},
		"a gate does not admit a Pod whose policy is unreadable": {pod{gated: true, policyErr: errTimeout}, unknown(verdict.ClassUnreadable)},
		"a gated Pod waits for the class of its release": {
			pod{gated: true, owners: inAwaitingRelease()}, waived(verdict.Allowed, verdict.Gated, decide.StillGated)},
	}.run(t)
}

func TestPod_SyntaxOfANewerKubernetes(t *testing.T) {
	podCases{
		"affinity may satisfy the class":             {pod{newAffinity: true, class: "dc1"}, unknown(verdict.ContractBroken, decide.OutsideClass)},
		"affinity may stay inside the allowed nodes": {pod{newAffinity: true, allowed: "dc1"}, unknown(verdict.FenceBroken, decide.OutsideAllowed)},
		"affinity may avoid reserved nodes":          {pod{newAffinity: true, tolerant: true}, unknown(verdict.ClassReserved, decide.ReservedTaint)},
		"a toleration may not match":                 {pod{newToleration: true}, unknown(verdict.ClassReserved, decide.ReservedTaint)},
		"the Pod passes anyway":                      {pod{newAffinity: true, class: "dc1", zone: "dc1"}, admitted(verdict.Allowed, verdict.ContractKept)},
		"an unlisted class is still denied":          {pod{newAffinity: true, allowed: "dc1", class: "dc2"}, denied(verdict.FenceBroken, decide.UnlistedClass)},
		"a missing class is still denied":            {pod{newAffinity: true, class: "dc9"}, denied(verdict.ClassNotFound)},
		"a known toleration is still denied":         {pod{newToleration: true, tolerant: true}, denied(verdict.ClassReserved, decide.ReservedTaint)},
		"a toleration cannot satisfy a class":        {pod{newToleration: true, class: "dc1", zone: "dc2"}, denied(verdict.ContractBroken, decide.OutsideClass)},
		"warn mode admits the Pod": {
			pod{newAffinity: true, class: "dc1", mode: policy.Warn}, waived(verdict.Warned, verdict.ContractBroken, decide.WarnAction, decide.OutsideClass)},
	}.run(t)
}

func TestNeedsLiveRead_ForARejectionOfUnknownSyntax(t *testing.T) {
	if decision := decide.Pod(pod{newAffinity: true, class: "dc1"}.describe(t)); !decision.NeedsLiveRead() {
		t.Error("the Pod is rejected on cached data")
	}
}

func TestAddedTolerations_ReservedNodes(t *testing.T) {
	for key, want := range map[string]result{
		"gpu":   denied(verdict.ClassReserved, decide.ReservedTaint),
		"other": admitted(verdict.NotGoverned, verdict.Unchanged),
	} {
		t.Run(key, func(t *testing.T) {
			d := pod{kind: gather.TolerationChange, exempt: true}.describe(t)
			expect(t, decide.AddedTolerations(d, []corev1.Toleration{{Key: key, Operator: corev1.TolerationOpExists}}), want)
		})
	}
}

func TestUnresolvedOwner_Outcomes(t *testing.T) {
	for name, tt := range map[string]struct {
		admittedUnderAll bool
		err              error
		want             result
	}{
		"no owner matters":   {true, nil, waived(verdict.Warned, verdict.OwnerBroken, decide.AnyOwner)},
		"some owner matters": {false, nil, denied(verdict.OwnerBroken)},
		"the search failed":  {true, errTimeout, unknown(verdict.ClassUnreadable)},
	} {
		t.Run(name, func(t *testing.T) {
			d := pod{owners: lineage.Broken{}}.describe(t)
			expect(t, decide.UnresolvedOwner(d, decide.Pod(d), tt.admittedUnderAll, tt.err), tt.want)
		})
	}
}

func TestAddedTolerations_UnreadPolicyIsUnknown(t *testing.T) {
	d := pod{kind: gather.TolerationChange, policyErr: errTimeout}.describe(t)
	expect(t, decide.AddedTolerations(d, []corev1.Toleration{{Key: "gpu"}}), unknown(verdict.ClassUnreadable))
}

func TestReservedNodesOnly_Outcomes(t *testing.T) {
	const update = gather.TolerationChange
	staysOff := admitted(verdict.NotGoverned, verdict.NoClass)
	wrongNode := denied(verdict.ClassReserved, decide.WrongNode)
	for name, tt := range map[string]struct {
		pod       pod
		tolerates string // a taint key
		want      result
	}{
		"tolerates the taint":              {pod{}, "gpu", denied(verdict.ClassReserved, decide.ReservedTaint)},
		"tolerates another taint":          {pod{}, "spot", staysOff},
		"names an open node":               {pod{node: "n1"}, "gpu", staysOff},
		"names a reserved node":            {pod{node: "g1"}, corev1.TaintNodeNotReady, wrongNode},
		"names it in both fields":          {pod{node: "g1", affinityNode: "g1"}, corev1.TaintNodeNotReady, wrongNode},
		"names it only in its affinity":    {pod{affinityNode: "g1"}, corev1.TaintNodeNotReady, staysOff},
		"was scheduled there":              {pod{kind: gather.StoredPod, node: "g1", affinityNode: "g1"}, corev1.TaintNodeNotReady, staysOff},
		"was created there":                {pod{kind: gather.StoredPod, node: "g1", annotations: recorded(`{"node":"g1"}`)}, corev1.TaintNodeNotReady, wrongNode},
		"adds the toleration there":        {pod{kind: update, node: "g1"}, "gpu", denied(verdict.ClassReserved, decide.ReservedTaint)},
		"adds it on an unread node":        {pod{kind: update, node: "g1", nodeErr: errTimeout}, "gpu", unknown(verdict.ClassUnreadable, decide.WrongNode)},
		"adds another on an unread node":   {pod{kind: update, node: "g1", nodeErr: errTimeout}, "spot", staysOff},
		"adds a usual one in an outage":    {pod{kind: update, node: "g1", policyErr: errTimeout}, corev1.TaintNodeNotReady, staysOff},
		"tolerates the taint in an outage": {pod{policyErr: errTimeout}, "gpu", unknown(verdict.ClassUnreadable)},
		"was scheduled before an outage":   {pod{kind: gather.StoredPod, node: "n1", policyErr: errTimeout}, corev1.TaintNodeNotReady, staysOff},
	} {
		t.Run(name, func(t *testing.T) {
			tolerations := []corev1.Toleration{{Key: tt.tolerates, Operator: corev1.TolerationOpExists}}
			expect(t, decide.ReservedNodesOnly(tt.pod.describe(t), tolerations), tt.want)
		})
	}
}

func TestTransientError_OnlyIfARetryMaySucceed(t *testing.T) {
	forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "affinityclasses"}, "", errors.New("no role"))
	for name, tt := range map[string]struct {
		pod  pod
		want error
	}{
		"unreadable policy": {pod{policyErr: errTimeout}, errTimeout},
		"forbidden policy":  {pod{policyErr: forbidden}, forbidden},
		"unreadable owner":  {pod{owners: lineage.Unknown{Err: errTimeout}}, errTimeout},
		"forbidden owner":   {pod{owners: lineage.Unknown{Err: lineage.ErrForbidden, Lasting: true}}, nil},
	} {
		if got := decide.TransientError(tt.pod.describe(t)); !errors.Is(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestMustWaitForOwner_IfThePodCouldGetTheWrongClass(t *testing.T) {
	for name, tt := range map[string]struct {
		pod  pod
		want bool
	}{
		"injection":               {pod{}, true},
		"a default":               {pod{noInjection: true, defaultClass: "dc1"}, true},
		"neither":                 {pod{noInjection: true}, false},
		"the Pod names its class": {pod{class: "dc1"}, false},
	} {
		tt.pod.owners = lineage.Unknown{Err: errTimeout}
		d := tt.pod.describe(t)
		if got := decide.MustWaitForOwner(d, d.Policy); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

func TestRuntimeClass_Effects(t *testing.T) {
	unread := gather.RuntimeClass{Unread: true}
	for name, tt := range map[string]struct {
		pod    pod
		noNode bool // its required binary affinity leaves it no node
		reason verdict.Reason
		effect decide.RuntimeClassEffect
	}{
		"missing":               {pod{runtimeClass: gather.RuntimeClass{Missing: true}}, false, verdict.RuntimeClassRejected, decide.Rejected},
		"denied violation":      {pod{runtimeClass: unread, class: "dc1"}, false, verdict.RuntimeClassUnread, decide.MayRemoveViolation},
		"tolerated violation":   {pod{runtimeClass: unread, class: "warned"}, false, verdict.ContractBroken, decide.MayRemoveViolation},
		"exempt violation":      {pod{runtimeClass: unread, class: "dc1", exempt: true}, false, verdict.Exempt, decide.NoEffect},
		"missing class":         {pod{runtimeClass: unread, class: "dc9"}, false, verdict.ClassNotFound, decide.NoEffect},
		"denied for its tags":   {pod{runtimeClass: unread, class: "warned"}, true, verdict.RequireUnsatisfied, decide.NoEffect},
		"warned about its tags": {pod{runtimeClass: unread, class: "warned", gated: true}, true, verdict.ContractBroken, decide.MayRemoveViolation},
	} {
		t.Run(name, func(t *testing.T) {
			d := tt.pod.describe(t)
			decision := decide.Requirement(d, decide.Pod(d), &gather.Neighbours{Broken: tt.noNode}, nil)
			tt.pod.tolerant = true
			worstCase := decide.Pod(tt.pod.describe(t))

			got := decide.RuntimeClass(d, decision, &worstCase, false)
			if got.Reason != tt.reason || got.RuntimeClass != tt.effect {
				t.Errorf("got %s with the effect %q, want %s with %q", got.Reason, got.RuntimeClass, tt.reason, tt.effect)
			}
		})
	}
}

// The derived labels of a Pod are only a guess while its owner is assumed.
func TestFindExemption_AssumedOwner(t *testing.T) {
	exists := func(key string) *v1alpha1.PodSelector {
		return &v1alpha1.PodSelector{MatchExpressions: []v1alpha1.PodSelectorRequirement{{Key: key, Operator: metav1.LabelSelectorOpExists}}}
	}
	for name, tt := range map[string]struct {
		selector *v1alpha1.PodSelector
		covers   bool
	}{
		"no selector":         {nil, true},
		"the Pod's own label": {exists("tier"), true},
		"the class label":     {exists(policy.ClassLabel), false},
		"its value":           {&v1alpha1.PodSelector{MatchLabels: map[string]string{policy.ClassLabel: "dc1"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := pod{owners: inRelease("dc1", "")}.describe(t)
			d.Pod.Metadata.Labels = map[string]string{"tier": "db"}
			d.Policy = d.Policy.WithExemption(&v1alpha1.AffinityExemption{
				ObjectMeta: metav1.ObjectMeta{Name: "importer"},
				Spec:       v1alpha1.AffinityExemptionSpec{Usernames: []string{"alice"}, PodSelector: tt.selector},
			})
			if decide.FindExemption(d) == nil {
				t.Fatal("the Pod is not exempt under its real owner")
			}

			d.Owners.Assumed = true
			if got := decide.FindExemption(d) != nil; got != tt.covers {
				t.Errorf("exempt: got %t, want %t", got, tt.covers)
			}
		})
	}
}
