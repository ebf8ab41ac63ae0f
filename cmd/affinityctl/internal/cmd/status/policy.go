package status

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/suggest"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/classes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file checks that the settings of namespaces and classes have their intended effect.

func (r *Report) checkNamespaces(st *state.State, evaluator *audit.Evaluator, scan *audit.Scan) Check {
	if missing := st.Unread(r.Namespace, state.Namespace); missing != nil {
		return failedCheck("namespaces", Unknown, "Unread", missing.Error(), "add the Namespaces to the snapshot")
	}
	c, byMode := Check{Name: "namespaces", Result: OK}, map[string]int{}
	for i := range r.Namespaces {
		n := &r.Namespaces[i]
		byMode[n.Mode]++
		for _, f := range namespaceFindings(st, n, evaluator.Never(n.Name), scan) {
			f.Object = &audit.Object{APIVersion: "v1", Kind: "Namespace", Name: n.Name}
			c.add(f)
		}
	}
	addProblems(&c, slices.DeleteFunc(source.PolicyMistakes(st), func(p audit.Problem) bool {
		return p.Objects[0].Kind == state.Namespace.Kind && r.Namespace != "" && p.Objects[0].Name != r.Namespace
	}))
	var counts []string
	for _, mode := range policy.Modes() {
		if count := byMode[string(mode)]; count > 0 {
			counts = append(counts, fmt.Sprintf("%d in %s mode", count, mode))
		}
	}
	c.Summary = strings.Join(counts, ", ")
	if len(counts) > 0 {
		c.leadWithFindings()
		return c
	}
	if st.Options().Scope.ReservedNodes != "" {
		c.Summary = "none is governed, so only reservedNodes applies"
		return c
	}
	c.Summary = "none is governed, so nothing is enforced"
	result := Warning
	if r.Namespace != "" { // an admin may have left it out on purpose
		result, c.Summary = Note, r.Namespace+" is not governed, so nothing is enforced there"
	}
	if rank(c.Result) < rank(Warning) { // no namespace has settings that ask for enforcement
		optional := review.Fix{Kind: fix.Govern, Actor: fix.Admin, Text: "if you want classes enforced, choose a namespace and adopt it"}
		c.add(advisedFinding(result, "NotGoverned", "", audit.Advice{Problem: c.Summary, Fixes: []review.Fix{optional}}))
	}
	return c
}

// leadWithFindings starts the summary with the objects that need attention, so that the rest of it is
// not read as the problem.
func (c *Check) leadWithFindings() {
	var names []string
	for _, f := range c.Findings {
		if f.Object != nil && (f.Result == Warning || f.Result == Problem) {
			names = append(names, conclusion.Name(*f.Object))
		}
	}
	switch names = slices.Compact(slices.Sorted(slices.Values(names))); {
	case len(names) == 1:
		c.Summary = names[0] + " needs attention; in total: " + c.Summary
	case len(names) > 1:
		c.Summary = fmt.Sprintf("%d need attention; in total: %s", len(names), c.Summary)
	}
}

// governFix returns the fix for a namespace that is not in deny mode. If the scan has another command
// for that, a workload needs injection, and that command is used.
func governFix(namespace string, scan *audit.Scan) []review.Fix {
	plain := review.Fix{Kind: fix.Govern, Actor: fix.Admin, Text: "adopt the namespace", Command: "affinityctl adopt " + namespace + " --apply"}
	for i := range scan.Problems {
		for _, f := range scan.Problems[i].Fixes {
			if f.Kind == plain.Kind && f.Object.Name == namespace && f.Command != plain.Command {
				return []review.Fix{f}
			}
		}
	}
	return []review.Fix{plain}
}

// missingClassFix says what to do about the name of a class that does not exist.
func missingClassFix(st *state.State, name string) string {
	if nearest := suggest.Closest(name, st.Policy().Names(), min(len(name)-1, 2)); nearest != "" {
		return "correct the name to " + nearest + ", if that class was meant"
	}
	return "create the AffinityClass"
}

// namespaceFindings reports the settings of a namespace that have no effect or block all its Pods.
// excluded is true if no label can make it governed.
func namespaceFindings(st *state.State, n *tenants.Namespace, excluded bool, scan *audit.Scan) (found []Finding) {
	add := func(result Result, reason, advice, format string, values ...any) {
		found = append(found, Finding{Result: result, Reason: reason, Fix: advice, Message: "namespace " + n.Name + " " + fmt.Sprintf(format, values...)})
	}
	own, _ := st.Policy().Namespace(n.Name)
	tenancy, govern := st.Policy().Tenancy(n.Name), governFix(n.Name, scan)
	if excluded {
		govern = []review.Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: "remove its settings, or take it out of the chart value excludedNamespaces"}}
	}
	notEnforced := func(result Result, format string, values ...any) {
		found = append(found, advisedFinding(result, "NotEnforced", "namespace "+n.Name+" ", audit.Advice{Problem: fmt.Sprintf(format, values...), Fixes: govern}))
	}
	switch {
	case n.TenantsUnread && n.Governed():
		add(Unknown, "Unread", "try again once the server has published the namespace's NamespaceAffinity; add the Tenants to a snapshot", "may be restricted by Tenants that were not read")
	case n.TenantsUnread:
	case tenancy.Missing && n.Governed():
		add(Problem, "TenantMissing", "create the Tenant again, or delete the namespace", "may use no class, because its Tenant or an ancestor does not exist")
	case n.Restricted && !n.Governed():
		notEnforced(Problem, "is restricted (allowed: %s), but it is not governed, so nothing is enforced", n.AllowedText())
	case n.HasRules() && !n.Governed():
		notEnforced(Warning, "has a default class or injection, but it is not governed, so they have no effect")
	case n.Restricted && own.Unlabelled:
		notEnforced(Warning, "is restricted (allowed: %s), but only the label %s=deny makes that a fence", n.AllowedText(), policy.EnforceLabel)
	case n.Restricted && n.Mode != string(policy.Deny):
		notEnforced(Warning, "is restricted (allowed: %s), but %s mode admits Pods outside these classes", n.AllowedText(), n.Mode)
	}
	if own.Unknown {
		found = append(found, Finding{
			Result: Warning, Reason: "UnknownMode", Message: "namespace " + n.Name + " has an invalid mode, which counts as deny",
			Fix: "set its label " + policy.EnforceLabel + " to audit, warn or deny",
		})
	}
	if own.DefaultClass != "" && !tenancy.DefaultByNamespace && !tenancy.Missing && !n.TenantsUnread {
		add(Problem, "DefaultNotAllowed", "allow the class, or change the annotation "+policy.DefaultClassAnnotation, "has the default class %s, which it may not use", own.DefaultClass)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(append([]string{n.Default}, n.Allowed...)))) {
		class, err := st.Policy().Class(name)
		switch {
		case name == "" || st.Unread("", state.AffinityClass) != nil:
		case !slices.Contains(st.Policy().Names(), name) && name == n.Default:
			add(Problem, "ClassNotFound", missingClassFix(st, name), "has the default class %s, which does not exist", name)
		case !slices.Contains(st.Policy().Names(), name):
			add(Warning, "ClassNotFound", missingClassFix(st, name), "allows class %s, which does not exist", name)
		case err == nil && name == n.Default && len(class.ExclusiveTaints()) > 0 && !tenancy.Entitles(name) && !n.TenantsUnread:
			add(Problem, "ClassReserved", "add "+n.Name+" to spec.exclusive.namespaces of "+name+" if it should use the pool, or else change its default class", "has the default class %s, which is reserved for other namespaces", name)
		}
	}
	return found
}

// checkClasses checks that each class has usable nodes. For one namespace it checks only the classes
// that the namespace refers to.
func (r *Report) checkClasses(st *state.State, evaluator *audit.Evaluator, standings []*audit.Standing, server *settings.Settings) Check {
	if missing := st.Unread("", state.AffinityClass); missing != nil {
		return failedCheck("classes", Unknown, "Unread", missing.Error(), "add the AffinityClasses to the snapshot")
	}
	used := map[string]bool{}
	for i := range standings {
		for class := range strings.SplitSeq(standings[i].Class, ",") {
			used[class] = used[class] || standings[i].Reason != "" // the reason is empty in an ungoverned namespace
		}
	}
	allowed := map[string]bool{}
	for _, n := range r.Namespaces {
		used[n.Default] = true
		for _, class := range n.Allowed {
			allowed[class], used[class] = true, used[class] || len(n.Allowed) == 1
		}
	}
	c := Check{Name: "classes", Result: OK}
	var counts, uncounted []string
	for i := range r.Classes {
		class := &r.Classes[i]
		if r.Namespace != "" && !used[class.Name] && !allowed[class.Name] {
			continue
		}
		if class.NodeCounts == nil {
			counts, uncounted = append(counts, class.Name), append(uncounted, class.Name)
			continue
		}
		counts = append(counts, fmt.Sprintf("%s (%s)", class.Name, output.Plural(int(class.NodeCounts.Matching), "node")))
		for _, f := range classFindings(st, class, used[class.Name], poolsOf(st, class.Name)) {
			f.Object = &audit.Object{APIVersion: v1alpha1.GroupVersion.String(), Kind: state.AffinityClass.Kind, Name: class.Name}
			c.add(f)
		}
	}
	for _, class := range st.Policy().Exclusive() {
		r.checkReservation(&c, st, evaluator, class)
		checkListedTaints(&c, server, class)
	}
	r.checkGrants(&c, st)
	r.checkDefaultClass(&c, st)
	if len(uncounted) > 0 {
		result, missing := NotChecked, st.Unread("", state.Node)
		if !apierrors.IsForbidden(missing) && !errors.Is(missing, state.ErrNotInFiles) {
			result = Unknown
		}
		c.add(Finding{Result: result, Reason: "Unread", Message: "the nodes of " + output.JoinShort(uncounted)})
	}
	c.Summary = cmp.Or(output.JoinShort(counts), "none in use")
	c.leadWithFindings()
	return c
}

// poolsOf returns the node pools that can add a node to a class, whatever their taints.
func poolsOf(st *state.State, name string) []string {
	class, err := st.Policy().Class(name)
	if err != nil {
		return nil
	}
	pod := &corev1.Pod{Spec: affinityclass.Constraints{Affinity: &affinityclass.Affinity{NodeAffinity: new(class.Scheduling().NodeAffinity)}}.PodSpec()}
	pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	return source.MatchingNodePools(st, pod)
}

// classFindings reports why a class cannot run Pods or does not reserve its nodes. A class without
// nodes is a problem only if it is in use, because a node pool may be scaled to zero.
func classFindings(st *state.State, class *classes.Class, used bool, pools []string) (found []Finding) {
	add := func(result Result, reason, message, advice string) {
		found = append(found, Finding{Result: result, Reason: reason, Message: "class " + class.Name + " " + message, Fix: advice})
	}
	severity := Warning
	if used {
		severity = Problem
	}
	compiled, _ := st.Policy().Class(class.Name) // nil if it is invalid
	selector, listNodes := (&v1alpha1.AffinityClassSpec{NodeSelector: class.Selector, NodeSelectorTerms: class.Terms}).Text(), "affinityctl nodes --class "+class.Name
	switch nodes := class.NodeCounts; {
	case class.Invalid != "":
		add(Problem, "ClassInvalid", "is invalid: "+class.Invalid, "create it again with a valid spec")
	case nodes.Matching == 0 && len(pools) > 0:
		add(Note, string(audit.AwaitingNodePool), "has no nodes now, but NodePool "+output.JoinShort(pools)+" can add them", "")
	case nodes.Ready == 0 && compiled.ScalesFromZero():
		add(Note, string(audit.AwaitingNodePool), "has no ready node now, but it has scalesFromZero, so an autoscaler may add one", "")
	case nodes.Matching == 0:
		add(severity, "NoNodes", "has no nodes, so its Pods stay Pending", "add or label nodes that match "+selector)
	case nodes.Ready == 0:
		add(severity, "NoReadyNodes", "has no node that is ready and not cordoned", "repair or uncordon one; list them with "+listNodes)
	}
	if compiled == nil {
		return found
	}

	nodes := state.Objects[*corev1.Node](st, state.Node)
	if class.NodeCounts.Untainted > 0 {
		found = append(found, advisedFinding(Problem, "NodesUntainted", "class "+class.Name+" ", audit.Advice{
			Problem: fmt.Sprintf("is exclusive, but any Pod can run on %s without its taints", output.Plural(int(class.NodeCounts.Untainted), "node")),
			Fixes:   []review.Fix{audit.TaintFix(compiled, nodes)},
		}))
	}
	if missing := taints.FindMissingToleration(compiled, nodes); missing != nil {
		add(Warning, "NodesNotTolerated", missing.Problem, missing.Fix)
	}
	return found
}
