package review

import (
	"strings"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/walk"
)

// This file fills in the details that every Pod verdict reports, such as the owner chain and the
// application.

// verdict returns a verdict with the facts that every Pod verdict carries.
func (p *podReview) verdict(kind Kind, reason Reason) Verdict {
	return Verdict{Kind: kind, Reason: reason, Facts: p.facts()}
}

func (p *podReview) facts() Facts {
	facts := Facts{Subject: p.subject(), Classes: p.classes, Action: string(p.action), DryRun: p.request.DryRun}
	facts.Sources, facts.Reverted, facts.Injection, facts.InjectionPatch = p.sources, p.simulated.reverted, p.simulated.added, p.simulated.patch
	facts.Hops = max(0, len(p.chain())-1)
	if found := branches(p.outcome); len(found) > 0 {
		facts.Release = found[0].Release
	}
	return facts
}

func (p *podReview) subject() Subject {
	if template := p.request.Template; template != nil {
		return Subject{template.Owner.Kind, p.request.Namespace, template.Owner.Name}
	}
	return Subject{podKind.Kind, p.request.Namespace, p.request.displayName()}
}

// chain returns the hops of the owner walk. If it reached several releases, it returns the first
// branch.
func (p *podReview) chain() []lineage.Hop { return walk.Chain(p.outcome) }

// visibleChain returns the part of the chain that the caller may see. It ends at the first object in
// another namespace.
func (p *podReview) visibleChain(chain []lineage.Hop) []lineage.Hop {
	for i, hop := range chain {
		if hop.Object != nil && hop.Object.Namespace != "" && hop.Object.Namespace != p.request.Namespace {
			return chain[:i+1]
		}
	}
	return chain
}

// visibleReleases returns the topmost release that the caller may see on each branch.
func (p *podReview) visibleReleases() (releases []*lineage.Object) {
	for _, branch := range branches(p.outcome) {
		release := branch.Release
		if shown := p.visibleChain(branch.Chain); len(shown) < len(branch.Chain) {
			release = shown[len(shown)-1].Object
		}
		releases = append(releases, release)
	}
	return releases
}

// topOwner returns the last owner below the chain's first release, such as the Deployment.
func topOwner(chain []lineage.Hop) *Owner {
	var last *Owner
	for i, hop := range chain {
		if hop.Object == nil || hop.Object.GroupKind == lineage.HelmRelease {
			break
		}
		if i > 0 {
			last = &Owner{APIVersion: ownerAPIVersion(chain[i-1].Object, hop.Object), Object: hop.Object}
		}
	}
	return last
}

// maxAPIVersionLength limits the apiVersion of an owner reference, which the API server does not.
const maxAPIVersionLength = 253

// ownerAPIVersion returns the apiVersion in the child's reference to its owner.
func ownerAPIVersion(child, owner *lineage.Object) string {
	for _, ref := range child.Owners {
		if ref.UID == owner.UID && len(ref.APIVersion) <= maxAPIVersionLength {
			return ref.APIVersion
		}
	}
	return ""
}

// applicationName returns the name by which users know a release: its application's kind and name if
// it has them.
func applicationName(release *lineage.Object) string {
	kind := release.Labels[lineage.LabelApplicationKind]
	name := release.Labels[lineage.LabelApplicationName]
	if kind == "" || name == "" {
		return "HelmRelease " + release.Namespace + "/" + release.Name
	}
	return kind + " " + name
}

// applicationNames lists the application of every release that the walk reached.
func (p *podReview) applicationNames() string {
	var names []string
	for _, release := range p.visibleReleases() {
		names = append(names, applicationName(release))
	}
	return strings.Join(names, ", ")
}
