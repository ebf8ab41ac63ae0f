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
	selected, err := cluster.TargetNamespace(ctx, o.AllNamespaces)
	if err != nil {
		return nil, err
	}

	// Read all namespaces, because a release may deploy into another one.
	st, err := src.LoadPolicies(ctx, cluster, []string{""}, state.HelmRelease)
	if err != nil {
		return nil, err
	}
	reader, err := cluster.NewLineageReader(st.Releases())
	if err != nil {
		return nil, err
	}

	var governed []string
	for name, settings := range st.Policy().Governed() {
		isSelected := selected == "" || name == selected
		if isSelected && settings.Mode != "" {
			governed = append(governed, name)
		}
	}

	// Find the nodeSelector that satisfies all classes of each namespace.
	reviewer := review.New(func(namespace string) review.Reads { return reader.Begin(namespace) }, state.Fixed{State: st}, cluster.ServerOptions())
	static := reviewer.Static(ctx, governed, st.Releases().All())
	toParameters(static, st.Policy())

	report := &Report{
		paramNamespace: o.ServerNamespace,
		static:         static,
		mode: func(namespace string) policy.Mode {
			settings, _ := st.Policy().Namespace(namespace)
			return settings.Mode
		},
	}

	// One unreadable reference must not block the whole export.
	if missing := st.Unread("", audit.ConfigMap); missing != nil {
		report.Incomplete = fmt.Errorf("the policy may be missing a class, because a release's values could not be read: %w", missing)
	} else {
		report.Incomplete = source.RulesMismatch(st, selected)
	}
	return report, nil
}

// toParameters edits the maps of static in place. It replaces each selector with the namespace's whole entry
// in the parameter ConfigMap. A namespace without any selector still gets an entry if it must be kept off
// exclusive nodes.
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
