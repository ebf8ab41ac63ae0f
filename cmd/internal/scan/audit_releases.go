package scan

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file holds the part of an audit that finds problems with HelmReleases and their
// AffinityClasses. A release receives its class when the webhook admits it. A release is "underived" if it names a
// class but has not received it, for example because it was stored before its namespace was governed.

// ConfigMap is the kind through which a release can name its class with valuesFrom.
var ConfigMap = schema.GroupKind{Kind: "ConfigMap"}

// NamespaceAffinity is a marker for State.Unread. A State records this kind as unread if it was loaded
// with more lenient binary affinity rules than the server uses.
var NamespaceAffinity = schema.GroupKind{Group: state.AffinityClass.Group, Kind: "NamespaceAffinity"}

// addPolicyNotes adds the notes about unread kinds, exemptions and unknown modes. "" means all namespaces.
func (a *Audit) addPolicyNotes(namespace string) {
	if missing := a.state.Unread(namespace, state.HelmRelease); missing != nil {
		a.NoteUnread(namespace, "cannot determine which releases have not received their class: "+missing.Error())
	}
	if missing := a.state.Unread(namespace, ConfigMap); missing != nil {
		a.NoteUnread(namespace, "cannot determine whether every release names a class: "+missing.Error())
	}
	if missing := a.state.Unread(namespace, NamespaceAffinity); missing != nil {
		a.NoteUnread(namespace, missing.Error())
	}

	for _, exemption := range slices.Sorted(maps.Keys(a.exempt)) {
		exemptPods := a.exempt[exemption]
		a.Note(fmt.Sprintf("%d Pods violate their class or the allowed classes and are admitted only if created by a user named in AffinityExemption %s", exemptPods, exemption))
	}

	for _, name := range a.state.Policy().UnknownModes() {
		if namespace == "" || namespace == name {
			a.Note(fmt.Sprintf("the label %s of namespace %s has an unknown value, which is treated as deny: set audit, deny or warn", policy.EnforceLabel, name))
		}
	}
}

// addUnderivedReleases adds the releases in governed namespaces that name a class but have not received it.
func (a *Audit) addUnderivedReleases(c *inventory.Cluster, releases []*lineage.Object) {
	for _, release := range releases {
		if !policy.Underived(release) || !c.IsGoverned(release.Namespace) {
			continue
		}

		group := a.groupFor(diagnose.Group{Namespace: release.Namespace, Release: inventory.ReleaseName(release), Class: policy.OfRelease(release).Class})
		group.Underived, group.Lost = Underived(a.state, release)
		a.summary.Underived++
	}
}

// Underived explains why a release has not received the class that it names. lost is true if the
// class is missing or invalid.
func Underived(s *state.State, release *lineage.Object) (why string, lost bool) {
	why, lost = classProblem(s, release)
	if why != "" {
		return why, lost
	}

	settings, _ := s.Policy().Namespace(release.Namespace)
	isGoverned := settings.Mode != ""
	if !isGoverned {
		return "its namespace is not governed; the release receives its class once the namespace is governed", false
	}
	return "the affinity webhook has not processed the release yet (it handles about 100 releases per minute)", false
}

// classProblem explains why a release cannot use its class, or returns "". lost is true if the class
// is missing or invalid, so that Pods cannot be checked against it. Pods can still satisfy a class
// that is disallowed or being deleted.
func classProblem(s *state.State, release *lineage.Object) (why string, lost bool) {
	class := policy.OfRelease(release).Class
	policies := s.Policy()
	nameProblem := policy.MalformedName(class)
	found, err := policies.Class(class)
	switch {
	case nameProblem != "":
		return "invalid AffinityClass name: " + nameProblem, true
	case errors.Is(err, policy.ErrClassNotFound):
		return fmt.Sprintf("AffinityClass %q not found", class), true
	case err != nil:
		return fmt.Sprintf("AffinityClass %q is invalid: %v", class, err), true
	}

	if unread := inventory.UnreadTenants(s, release.Namespace); unread != nil {
		return "cannot determine whether its tenant allows its class: " + unread.Error(), false
	}

	nsPolicy := policies.NamespacePolicy(release.Namespace)
	switch {
	case !nsPolicy.Allows(class) && nsPolicy.RestrictedByNamespace:
		return fmt.Sprintf("AffinityClass %q is not allowed in its namespace", class), false
	case !nsPolicy.Allows(class):
		return fmt.Sprintf("AffinityClass %q is not allowed by its tenant", class), false
	case found.Terminating():
		return fmt.Sprintf("AffinityClass %q is being deleted", class), false
	}
	return "", false
}

// NoteUnread adds a note about something that could not be read, and marks the namespace's results
// as incomplete. "" means all namespaces.
func (a *Audit) NoteUnread(namespace, note string) {
	a.summary.unread = append(a.summary.unread, namespace)
	a.Note(note)
}

// hasProblem reports whether a verdict belongs in the report. Warned is tested separately, because a Pod
// that was admitted despite an unreadable owner or an unknown class has no violations.
func hasProblem(v *review.Verdict) bool {
	return !v.Admits() || v.Kind == review.Warned || len(v.Violations) > 0
}
