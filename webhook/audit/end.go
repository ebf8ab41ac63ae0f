package audit

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ConfigMap is the kind in which releases may name their class.
var ConfigMap = schema.GroupKind{Kind: "ConfigMap"}

// NamespaceAffinity is unread in a State that was read by milder rules than the server's.
var NamespaceAffinity = schema.GroupKind{Group: state.AffinityClass.Group, Kind: "NamespaceAffinity"}

// end says what rests on all that was read, such as which releases name a class and have not
// been given it.
func (a *Audit) end(namespace string) {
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
		a.Note(fmt.Sprintf("%d Pods violate their class or tenant fence and are admitted only if created by a user named in AffinityExemption %s", a.exempt[exemption], exemption))
	}
	for _, release := range releasesIn(a.state, namespace) {
		governed, _ := a.state.Policy().Namespace(release.Namespace)
		if governed.Mode == "" && !a.Adopting || !policy.Underived(release) || a.decision.Never(release.Namespace) {
			continue
		}
		class := policy.OfRelease(release).Class
		k := key{namespace: release.Namespace, release: release.Namespace + "/" + release.Name, class: class}
		if a.groups[k] == nil {
			a.groups[k] = &Release{Namespace: k.namespace, Release: k.release, Class: class, Mode: governed.Mode}
		}
		a.summary.Underived++
		a.groups[k].Underived, a.groups[k].Lost = Underived(a.state, release)
	}
	for _, name := range a.state.Policy().UnknownModes() {
		if namespace == "" || namespace == name {
			a.Note(fmt.Sprintf("the label %s of namespace %s has an unknown value, which is treated as deny: set audit, deny or warn", policy.EnforceLabel, name))
		}
	}
}

// Underived says why a release bears nothing of the class that it names, by a State; lost, that
// it cannot have it.
func Underived(s *state.State, release *lineage.Object) (why string, lost bool) {
	if why, lost = unusable(s, release); why != "" {
		return why, lost
	}
	if governed, _ := s.Policy().Namespace(release.Namespace); governed.Mode == "" {
		return "its namespace is not governed; the release receives its class once the namespace is governed", false
	}
	return "the affinity webhook has not processed the release yet (it handles about 100 releases per minute)", false
}

// unusable says why a release cannot have its class. One that is not allowed, or goes away,
// can still be kept; without one there is nothing to judge a Pod by.
func unusable(s *state.State, release *lineage.Object) (why string, lost bool) {
	policies, class := s.Policy(), policy.OfRelease(release).Class
	found, err := policies.Class(class)
	switch {
	case policy.MalformedName(class) != "":
		return "invalid AffinityClass name: " + policy.MalformedName(class), true
	case errors.Is(err, policy.ErrClassNotFound):
		return fmt.Sprintf("AffinityClass %q not found", class), true
	case err != nil:
		return fmt.Sprintf("AffinityClass %q is invalid: %v", class, err), true
	case unreadTenants(s, release.Namespace) != nil:
		return "cannot determine whether its tenant allows its class: " + unreadTenants(s, release.Namespace).Error(), false
	case !policies.Tenancy(release.Namespace).Allows(class):
		return fmt.Sprintf("AffinityClass %q is not allowed by its tenant", class), false
	case found.Terminating():
		return fmt.Sprintf("AffinityClass %q is being deleted", class), false
	}
	return "", false
}

// NoteUnread notes what is no answer because it could not be read, in a namespace or with "" in all.
func (a *Audit) NoteUnread(namespace, note string) {
	a.summary.unread = append(a.summary.unread, namespace)
	a.Note(note)
}

// wrong says whether a verdict is to be listed.
func wrong(v *review.Verdict) bool { return !v.Admits() || len(v.Violations) > 0 }
