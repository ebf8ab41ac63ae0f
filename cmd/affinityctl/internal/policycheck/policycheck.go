// Package policycheck finds the classes and namespaces whose settings block Pods, or do not have their intended
// effect. "affinityctl status" prints these findings, and package regression compares them across a change.
package policycheck

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// Finding is a fault of a class or a namespace.
type Finding struct {
	Object inventory.Object `json:"object"`
	Reason string           `json:"reason"`
	// Severity is, after a change, "problem" for a broken reservation or for new Pods that the policy sends where
	// they can no longer run, and "warning" for any other finding.
	Severity diagnose.Severity `json:"severity"`
	advise.Advice

	Class string `json:"-"` // the class that it is about, if any
}

// Result has the findings of one scan.
type Result struct {
	OfNamespaces, OfClasses []Finding
	// Classes names the classes that were checked. For one namespace, those are the classes that it refers to.
	Classes []string
}

// Run checks the present State of an Inventory, of which scan is a scan. It skips the kinds that were not read.
// namespace is empty for all namespaces.
func Run(in *source.Inventory, scanned *scan.Scan, namespace string) Result {
	var r Result
	st := in.State()
	namespaces := selectNamespaces(st, namespace)
	if st.Unread(namespace, state.Namespace) == nil {
		for _, n := range namespaces {
			r.OfNamespaces = append(r.OfNamespaces, n.check(st, in.Evaluator.IsExcluded(n.name), scanned)...)
		}
	}
	if st.Unread("", state.AffinityClass) != nil {
		return r
	}

	used, allowed := referencedClasses(namespaces, scanned.Results)
	pools := nodepool.Read(st)
	nodes := pools.WithoutStartupTaints(state.Objects[*corev1.Node](st, state.Node))
	for _, class := range state.Objects[*v1alpha1.AffinityClass](st, state.AffinityClass) {
		if namespace == "" || used[class.Name] || allowed[class.Name] {
			r.Classes = append(r.Classes, class.Name)
			r.OfClasses = append(r.OfClasses, checkClass(st, class, used[class.Name], nodes, pools, scanned)...)
		}
	}
	return r
}

func correct(text string) fix.Fix { return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: text} }
