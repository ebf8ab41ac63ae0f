package tenant

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/typo"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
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
	settings, governed := scope.ReadMetadata(meta.Name, meta.Labels, meta.Annotations)

	var warnings []string
	object := &lineage.Object{GroupKind: decoded.NamespaceKind, Name: meta.Name, Labels: meta.Labels, Annotations: meta.Annotations}
	for _, m := range mistakes.Keys(object) {
		warnings = append(warnings, mistakes.Warning(m))
	}

	hasSettings := settings.Inject || settings.Restricted || settings.DefaultClass != ""
	if hasSettings && !governed {
		why := fmt.Sprintf("until it is governed; label it %s=deny, warn or audit", policy.EnforceLabel)
		if scope.Excludes(meta.Name, meta.Labels) {
			why = "because it is a system namespace or in the chart value excludedNamespaces or providerNamespaces"
		}
		warnings = append(warnings, "its class settings have no effect "+why)
	}
	// Unlabelled means that only the chart value platformNamespaces.all governs the namespace. Restricted means that
	// it has a list of allowed classes.
	if settings.Unlabelled && settings.Restricted {
		warnings = append(warnings, fmt.Sprintf("only the label %s=deny makes its allowed classes a security boundary; platformNamespaces.all does not", policy.EnforceLabel))
	}
	warnings = append(warnings, r.namespaceClassWarnings(ctx, meta.Name, settings)...)

	warnings = warnings[:min(len(warnings), message.MaxWarnings)]
	for i, warning := range warnings {
		warnings[i] = message.Clip(message.Printable("Namespace " + meta.Name + ": " + warning))
	}
	return warnings
}

// namespaceClassWarnings describes the named classes that the namespace cannot use. It reads them
// live, because they are often created a moment before the Namespace.
func (r *Reviewer) namespaceClassWarnings(ctx context.Context, name string, settings policy.Namespace) []string {
	classes := slices.DeleteFunc(settings.Classes(), func(class string) bool { return policy.MalformedName(class) != "" })
	if len(classes) == 0 {
		return nil
	}
	classes = classes[:min(len(classes), maxNamespaceClasses)]
	policies, err := r.Policies.Live(ctx, name, classes)
	if err != nil {
		return []string{"could not check that its AffinityClasses exist; run kubectl get affinityclasses"}
	}

	// Find the classes that the Tenants allow here. Leave out the namespace's own annotations, because those are being
	// checked: they can narrow what the Tenants allow, but cannot add to it.
	withoutAnnotations := policy.Namespace{Mode: settings.Mode, Tenant: settings.Tenant}
	byTenants := policies.WithNamespace(name, withoutAnnotations).NamespacePolicy(name)

	var missing, terminating, notAllowed []string
	for _, className := range classes {
		class, err := policies.Class(className)
		switch {
		case errors.Is(err, policy.ErrClassNotFound):
			missing = append(missing, className)
		case err == nil && class.Terminating():
			terminating = append(terminating, className)
		case !byTenants.Allows(className):
			notAllowed = append(notAllowed, className)
		}
	}

	var warnings []string
	if len(missing) > 0 {
		warnings = r.missingClassWarnings(ctx, name, missing, byTenants)
	}
	if len(terminating) > 0 {
		warnings = append(warnings, fmt.Sprintf("AffinityClass %s is being deleted; name another class, so that the deletion can finish", joinNames(terminating)))
	}
	if len(notAllowed) > 0 {
		advice := "add it to the Tenant's spec.allowedAffinityClasses"
		if ancestor := byTenants.RestrictedByAncestor; ancestor != "" {
			advice = "allow it" + inAnnotationOf(ancestor)
		}
		warnings = append(warnings, fmt.Sprintf("its Tenant does not allow AffinityClass %s, so the annotations cannot grant it; %s", joinNames(notAllowed), advice))
	}

	// Here the namespace's own annotations count, because its allowed classes can be the grant.
	defaultClass := &classref.Ref{Class: settings.DefaultClass}
	if byTenants.Allows(defaultClass.Class) && classref.CheckGranted(name, defaultClass, policies.WithNamespace(name, settings)) != nil {
		warnings = append(warnings, fmt.Sprintf("its default AffinityClass %s is reserved for other namespaces, so no Pod here can use it; add the namespace to the class's %s, or correct the annotation",
			defaultClass.Class, classref.GrantField))
	}
	return warnings
}

// missingClassWarnings returns a warning for each name that looks like a typo of an allowed class, and one for all
// other names.
func (r *Reviewer) missingClassWarnings(ctx context.Context, namespace string, missing []string, nsPolicy *policy.NamespacePolicy) []string {
	// The live read has only the named classes, so take the candidates from the cache. If that fails, no name is suggested.
	var candidates []string
	if cached, err := r.Policies.Current(ctx, namespace); err == nil {
		candidates = slices.DeleteFunc(slices.Clone(cached.Names()), func(class string) bool { return !nsPolicy.Allows(class) })
	}

	var warnings, unknown []string
	for _, class := range missing {
		if nearest := typo.NearestClass(class, candidates); nearest != "" {
			warnings = append(warnings, fmt.Sprintf("AffinityClass %s does not exist; did you mean %s?", class, nearest))
		} else {
			unknown = append(unknown, class)
		}
	}
	if len(unknown) > 0 {
		warnings = append(warnings, fmt.Sprintf("AffinityClass %s does not exist, so no Pod can use it; create it, or correct the annotation", joinNames(unknown)))
	}
	return warnings
}

func joinNames(names []string) string {
	return bounded.JoinTruncated(names, message.MaxNamed, len(names))
}
