package review

import (
	"strings"

	"github.com/cozystack/affinityclass/lineage"
)

// verdict fills in what every verdict says.
func (p *podReview) verdict(kind Kind, reason Reason) Verdict {
	return Verdict{Kind: kind, Reason: reason, Facts: p.facts()}
}

func (p *podReview) facts() Facts {
	facts := Facts{Subject: p.subject(), Classes: p.classes, Action: string(p.action), DryRun: p.request.DryRun}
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

// chain is what was walked; of several branches the first.
func (p *podReview) chain() []lineage.Hop {
	switch outcome := p.outcome.(type) {
	case lineage.Unmanaged:
		return outcome.Chain
	case lineage.Broken:
		return outcome.Chain
	case lineage.Unknown:
		return outcome.Chain
	}
	if found := branches(p.outcome); len(found) > 0 {
		return found[0].Chain
	}
	return nil
}

// shown is the part of the chain that whoever asks may see: nothing above the first
// object of another namespace.
func (p *podReview) shown(chain []lineage.Hop) []lineage.Hop {
	for i, hop := range chain {
		if hop.Object != nil && hop.Object.Namespace != "" && hop.Object.Namespace != p.request.Namespace {
			return chain[:i+1]
		}
	}
	return chain
}

// releasesShown are the topmost of each branch that whoever asks may see.
func (p *podReview) releasesShown() (releases []*lineage.Object) {
	for _, branch := range branches(p.outcome) {
		release := branch.Release
		if shown := p.shown(branch.Chain); len(shown) < len(branch.Chain) {
			release = shown[len(shown)-1].Object
		}
		releases = append(releases, release)
	}
	return releases
}

// top is the last owner below the chain's first release.
func top(chain []lineage.Hop) *Owner {
	var last *Owner
	for i, hop := range chain {
		if hop.Object == nil || hop.Object.GroupKind == lineage.HelmRelease {
			break
		}
		if i > 0 {
			last = &Owner{APIVersion: versionOf(chain[i-1].Object, hop.Object), Object: hop.Object}
		}
	}
	return last
}

// longestVersion bounds what a reference may say: nobody else does.
const longestVersion = 253

// versionOf is the version in which child's reference names its owner.
func versionOf(child, owner *lineage.Object) string {
	for _, ref := range child.Owners {
		if ref.UID == owner.UID && len(ref.APIVersion) <= longestVersion {
			return ref.APIVersion
		}
	}
	return ""
}

// application is how the release is called by the people who made it.
func application(release *lineage.Object) string {
	kind := release.Labels[lineage.LabelApplicationKind]
	name := release.Labels[lineage.LabelApplicationName]
	if kind == "" || name == "" {
		return "HelmRelease " + release.Namespace + "/" + release.Name
	}
	return kind + " " + name
}

// applications names the application of every release reached.
func (p *podReview) applications() string {
	var names []string
	for _, release := range p.releasesShown() {
		names = append(names, application(release))
	}
	return strings.Join(names, ", ")
}
