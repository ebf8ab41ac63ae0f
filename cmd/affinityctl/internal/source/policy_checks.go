package source

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file runs package checks on an Inventory, and adds the fixes and findings that need a scan.

// CheckOptions select what CheckPolicy checks.
type CheckOptions struct {
	Caller       checks.Caller
	Namespace    string // empty for all namespaces
	Installation checks.Installation
}

// CheckResult has the findings of CheckPolicy.
type CheckResult struct {
	OfNamespaces, OfClasses []checks.Finding
	// Classes names the classes whose nodes were checked. For one namespace, those are the classes that it refers to.
	Classes []string
}

// CheckPolicy checks the present State, of which scanned is a scan. It skips the kinds that were not read.
func (in *Inventory) CheckPolicy(scanned *scan.Scan, o CheckOptions) CheckResult {
	var r CheckResult
	st := in.State()
	input := newCheckInput(st, o)

	namespaces := in.namespacesToCheck(o.Namespace)
	if st.Unread(o.Namespace, state.Namespace) == nil {
		for _, n := range namespaces {
			r.OfNamespaces = append(r.OfNamespaces, checkNamespace(input, n, scanned)...)
		}
	}
	if st.Unread("", state.AffinityClass) != nil {
		return r
	}

	used, allowed := referencedClasses(namespaces, scanned.Results)
	var classes []*checks.Class
	for _, object := range state.Objects[*v1alpha1.AffinityClass](st, state.AffinityClass) {
		class := checks.Class{Object: object, IsUsed: used[object.Name]}
		class.Compiled, class.Err = st.Policy().Class(object.Name)
		classes = append(classes, &class)
		if o.Namespace == "" || class.IsUsed || allowed[object.Name] {
			r.Classes = append(r.Classes, object.Name)
			r.OfClasses = append(r.OfClasses, checkClass(input, class, st, scanned)...)
		}
	}
	r.OfClasses = append(r.OfClasses, checks.ClusterWide(input, classes...)...)
	return r
}

func newCheckInput(st *state.State, o CheckOptions) *checks.Input {
	names := sets.New[string]()
	for _, object := range state.Objects[*corev1.Namespace](st, state.Namespace) {
		names.Insert(object.Name)
	}
	hasAllNames := o.Namespace == "" && st.Unread("", state.Namespace) == nil

	policies, hasClasses := st.Policy(), st.Unread("", state.AffinityClass) == nil
	nodes, pools := state.Objects[*corev1.Node](st, state.Node), nodepool.Read(st)
	return &checks.Input{
		Caller:         o.Caller,
		Policy:         func() (*policy.Snapshot, bool) { return policies, hasClasses },
		NamespaceNames: func() (sets.Set[string], bool) { return names, hasAllNames },
		Suggestions:    policies.Names,
		Covers: func(namespace string) bool {
			return (o.Namespace == "" || o.Namespace == namespace) && !HasUnreadTenants(st, namespace)
		},
		Nodes:        nodes,
		StartedNodes: pools.WithoutStartupTaints(nodes),
		NodePools:    NodePoolTaints(st, pools),
		Installation: o.Installation,
	}
}

// namespacesToCheck returns the selected namespace, or else all that are governed or have class settings.
func (in *Inventory) namespacesToCheck(selected string) (found []*checks.Namespace) {
	st := in.State()
	for _, object := range state.Objects[*corev1.Namespace](st, state.Namespace) {
		n := &checks.Namespace{Name: object.Name, Rules: st.Policy().NamespacePolicy(object.Name)}
		n.Declared, _ = st.Policy().Namespace(n.Name)
		if isSelected := n.Name == selected || selected == "" && (n.IsGoverned() || n.HasRules()); !isSelected {
			continue
		}

		n.Classes = sets.List(sets.New(n.Rules.Allowed...).Insert(n.Rules.Default).Delete(""))
		n.IsExcluded, n.TenantsUnread = in.Evaluator.IsExcluded(n.Name), HasUnreadTenants(st, n.Name)
		found = append(found, n)
	}
	return found
}

// referencedClasses returns the classes that Pods depend on, and those that a namespace allows. Pods
// depend on their own classes, on a default, and on the only class that their namespace allows.
func referencedClasses(namespaces []*checks.Namespace, results []*scan.ObjectResult) (used, allowed map[string]bool) {
	used = map[string]bool{}
	for _, result := range results {
		if result.Reason == "" { // its namespace is not governed
			continue
		}
		for class := range strings.SplitSeq(result.Class, ",") {
			used[class] = true
		}
	}

	allowed = map[string]bool{}
	for _, n := range namespaces {
		used[n.Rules.Default] = true
		if len(n.Rules.Allowed) == 1 {
			used[n.Rules.Allowed[0]] = true
		}
		for _, class := range n.Rules.Allowed {
			allowed[class] = true
		}
	}
	return used, allowed
}

func checkNamespace(input *checks.Input, n *checks.Namespace, scanned *scan.Scan) []checks.Finding {
	found := checks.OfNamespace(input, n)
	for _, f := range found {
		if at := slices.IndexFunc(f.Fixes, func(f fix.Fix) bool { return f.Kind == fix.Govern }); at >= 0 {
			f.Fixes[at] = adoptFix(n.Name, scanned)
		}
	}
	return found
}

// adoptFix returns the fix for a namespace that is not in deny mode. That is normally a plain adopt command. The scan
// suggests a different command if a workload in the namespace needs injection, and that one then takes precedence.
func adoptFix(namespace string, scanned *scan.Scan) fix.Fix {
	plain := fix.Fix{Kind: fix.Govern, Actor: fix.Admin, Text: "adopt the namespace", Command: output.ShellWords("affinityctl", "adopt", namespace, "--apply")}
	for i := range scanned.Problems {
		for _, f := range scanned.Problems[i].Fixes {
			if f.Kind == plain.Kind && f.Object.Name == namespace && f.Command != plain.Command {
				return f
			}
		}
	}
	return plain
}

// checkClass counts the nodes of a class, and checks it. It skips a class whose nodes are not known.
func checkClass(input *checks.Input, class checks.Class, st *state.State, scanned *scan.Scan) (found []checks.Finding) {
	if class.Err != nil {
		return checks.OfClass(input, &class)
	}
	counts := CountNodes(st, class.Object, class.Compiled, input.Nodes)
	if counts == nil {
		return nil
	}
	class.Nodes, class.IsCounted = *counts, true

	// Only the scan knows what the autoscalers would do.
	var growth advise.Advice
	if counts.Ready == 0 {
		growth, class.ExpectsNode = scanned.ExpectsNode(class.Compiled)
	}
	if class.ExpectsNode {
		found = append(found, checks.NewClassFinding(class.Object.Name, checks.Note, string(diagnose.ReasonAwaitingNodePool), growth.Problem))
	}

	for _, f := range checks.OfClass(input, &class) {
		switch f.Reason {
		case checks.ReasonNoNodes:
			f.Fixes[0].Text, f.Fixes[0].Wording = growth.Fixes[0].Text, growth.Fixes[0].Wording
		case checks.ReasonNodesUntainted:
			taint := advise.TaintFix(class.Compiled, input.Nodes)
			if firstStep := taints.AdviceBeforeTainting(class.Compiled, st.Policy(), input.Nodes); firstStep != "" {
				taint.Text, taint.Wording, taint.Command = firstStep, fix.Wording{}, ""
			}
			f.Fixes = fix.Order([]fix.Fix{taint})
		}
		found = append(found, f)
	}
	return found
}

// ObjectOfFinding identifies the subject of a finding as a report does.
func ObjectOfFinding(f checks.Finding) inventory.Object {
	object := inventory.Object{APIVersion: "v1", Kind: f.Subject.Kind, Name: f.Subject.Name}
	if f.Subject.Kind == checks.KindClass {
		object.APIVersion = v1alpha1.GroupVersion.String()
	}
	return object
}

// HasUnreadTenants reports whether the Tenants were not read, and the name or the labels of a namespace suggest that
// it has one.
func HasUnreadTenants(st *state.State, name string) bool {
	object, found := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: name})
	hasTenantName := tenantv1.Path(name) != nil // such as tenant-root or tenant-web
	return (hasTenantName || found && inventory.OfTenant(object)) && st.UnreadTenants(name) != nil
}

// CountNodes counts the nodes of a class. If the Nodes were not read, it returns the counts in the status of the
// class, or nil if those are out of date.
func CountNodes(st *state.State, class *v1alpha1.AffinityClass, compiled *affinityclass.Class, nodes []*corev1.Node) *v1alpha1.NodeCounts {
	if st.Unread("", state.Node) != nil {
		ready := meta.FindStatusCondition(class.Status.Conditions, v1alpha1.ClassReady)
		if ready == nil || ready.ObservedGeneration != class.Generation {
			return nil
		}
		return &class.Status.Nodes
	}

	return new(compiled.CountNodes(nodes))
}

// NodePoolTaints describes the NodePools of a State for package checks.
func NodePoolTaints(st *state.State, pools *nodepool.Pools) checks.NodePools {
	return func(pod *corev1.Pod) map[string][]corev1.Taint {
		found := map[string][]corev1.Taint{}
		suitable, _ := pools.Match(pod)
		for _, object := range state.Objects[*unstructured.Unstructured](st, state.NodePool) {
			if !slices.Contains(suitable, object.GetName()) {
				continue
			}

			// The template has its taints in the same field as a Node. A NodePool that suits a Pod is well-formed.
			var spec corev1.NodeSpec
			fields, _, _ := unstructured.NestedMap(object.Object, "spec", "template", "spec")
			_ = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &spec)
			found[object.GetName()] = spec.Taints
		}
		return found
	}
}
