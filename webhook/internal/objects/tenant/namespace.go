package tenant

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/mistakes"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file warns about Namespace settings that will not work as written. It never denies: a
// Namespace is often applied before its classes, and must be writable while the server is down.
// The chart's admission policies reject malformed values.

// Namespace holds the fields that are evaluated of a Namespace.
type Namespace struct {
	Metadata decoded.Metadata `json:"metadata"`
}

// maxNamespaceClasses is the number of classes that are checked. The chart allows no more.
const maxNamespaceClasses = 256

// NamespaceWarnings returns warnings about the class settings of a Namespace that is being written.
func (r *Reviewer) NamespaceWarnings(ctx context.Context, scope policy.Scope, namespace *Namespace) []string {
	meta := &namespace.Metadata

	var texts []string
	object := &lineage.Object{GroupKind: decoded.NamespaceKind, Name: meta.Name, Labels: meta.Labels, Annotations: meta.Annotations}
	for _, m := range mistakes.Keys(object) {
		texts = append(texts, mistakes.Warning(m))
	}

	n := writtenNamespace(scope, meta)
	policies, err := r.readNamedClasses(ctx, n)
	if err != nil {
		texts = append(texts, "could not check that its AffinityClasses exist; run kubectl get affinityclasses")
	}
	in := &checks.Input{
		Caller:      checks.Server,
		Policy:      func() (*policy.Snapshot, bool) { return policies, err == nil },
		Suggestions: sync.OnceValue(func() []string { return r.suggestClasses(ctx, n.Name, n.AllowedByTenants(policies)) }),
	}

	var warnings []string
	for _, text := range texts {
		warnings = append(warnings, message.Clip(message.Printable("Namespace "+meta.Name+": "+text)))
	}
	for _, f := range checks.OfNamespace(in, n) {
		warnings = append(warnings, f.Warning())
	}

	if shown := message.MaxWarnings - 1; len(warnings) > message.MaxWarnings {
		rest := fmt.Sprintf("Namespace %s: it has %d more warnings; run affinityctl status", meta.Name, len(warnings)-shown)
		warnings = append(warnings[:shown], rest)
	}
	return warnings
}

// writtenNamespace describes a Namespace by its own labels and annotations.
func writtenNamespace(scope policy.Scope, meta *decoded.Metadata) *checks.Namespace {
	declared, _ := scope.ReadMetadata(meta.Name, meta.Labels, meta.Annotations)
	classes := slices.DeleteFunc(declared.Classes(), func(class string) bool { return policy.MalformedName(class) != "" })
	return &checks.Namespace{
		Name:       meta.Name,
		Declared:   declared,
		Rules:      &policy.NamespacePolicy{Restricted: declared.Restricted, Allowed: declared.Allowed(), Default: declared.DefaultClass},
		Classes:    classes[:min(len(classes), maxNamespaceClasses)],
		IsExcluded: scope.Excludes(meta.Name, meta.Labels),
	}
}

// readNamedClasses returns a policy with the namespace and the classes that it names. It reads them live, because they
// are often created a moment before the Namespace.
func (r *Reviewer) readNamedClasses(ctx context.Context, n *checks.Namespace) (*policy.Snapshot, error) {
	if len(n.Classes) == 0 {
		return policy.New(), nil
	}
	policies, err := r.Policies.Live(ctx, n.Name, n.Classes)
	if err != nil {
		return nil, err
	}
	return policies.WithNamespace(n.Name, n.Declared), nil
}

// suggestClasses returns the classes that the Tenants allow. The live read has only the named classes, so they come from
// the cache. If that fails, no name is suggested.
func (r *Reviewer) suggestClasses(ctx context.Context, namespace string, byTenants *policy.NamespacePolicy) []string {
	cached, err := r.Policies.Current(ctx, namespace)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(cached.Names()), func(class string) bool { return !byTenants.Allows(class) })
}
