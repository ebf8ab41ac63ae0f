package export

import (
	"context"
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file runs "affinityctl export", which generates a ValidatingAdmissionPolicy that enforces
// AffinityClasses without the server.

// Options select the namespaces that the policy covers.
type Options struct {
	AllNamespaces   bool   // otherwise the namespace of the source
	ServerNamespace string // where the policy's parameter ConfigMap is created
}

// Run derives a ValidatingAdmissionPolicy from the releases, Tenants and modes of the cluster.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	only, err := cluster.TargetNamespace(ctx, o.AllNamespaces)
	if err != nil {
		return nil, err
	}
	st, err := src.LoadPolicies(ctx, cluster, []string{""}, state.HelmRelease)
	if err != nil {
		return nil, err
	}
	reader, err := cluster.NewLineageReader(st.Releases())
	if err != nil {
		return nil, err
	}
	mode := func(namespace string) policy.Mode {
		governed, _ := st.Policy().Namespace(namespace)
		return governed.Mode
	}
	var governed []string
	for name, labels := range st.Policy().Governed() {
		if labels.Mode != "" && (only == "" || name == only) {
			governed = append(governed, name)
		}
	}
	reviewer := review.New(func(namespace string) review.Reads { return reader.Begin(namespace) }, state.Fixed{State: st}, cluster.ServerOptions())
	report := &Report{paramNamespace: o.ServerNamespace, static: reviewer.Static(ctx, governed, st.Releases().All()), mode: mode}
	toParameters(report.static, st.Policy())
	if missing := st.Unread("", audit.ConfigMap); missing != nil { // one unreadable reference must not block the whole export
		report.Incomplete = fmt.Errorf("the policy may be missing a class, because a release's values could not be read: %w", missing)
	} else {
		report.Incomplete = source.RulesMismatch(st, only)
	}
	return report, nil
}

// toParameters replaces each selector with the namespace's whole entry in the parameter ConfigMap. A
// namespace without any selector still gets an entry if it must be kept off exclusive nodes.
func toParameters(static review.Static, policies *policy.Snapshot) {
	for namespace := range static.Without {
		if _, fenced := static.Fences[namespace]; !fenced && len(review.ReservedTaintKeys(policies, namespace)) > 0 {
			static.Fences[namespace] = ""
		}
	}
	for _, entries := range []map[string]string{static.Selectors, static.Fences} {
		for namespace, selectors := range entries {
			entries[namespace] = review.StaticParameter(policies, namespace, selectors)
		}
	}
}
