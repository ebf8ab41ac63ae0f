package review

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// ownerChains returns the Pod's owners below its first release, bottom up, for each branch of the
// walk. For a template, a chain starts at the object that holds it.
func (p *podReview) ownerChains() (chains [][]*lineage.Object) {
	walks := [][]lineage.Hop{p.chain()}
	if ambiguous, ok := p.outcome.(lineage.Ambiguous); ok {
		for _, branch := range ambiguous.Branches[1:] {
			walks = append(walks, branch.Chain)
		}
	}
	if p.outcome == nil && p.request.Template != nil {
		return [][]*lineage.Object{{p.request.Template.Owner}}
	}
	for _, walk := range walks {
		var owners []*lineage.Object
		for i, hop := range walk {
			if hop.Bypassed != nil {
				owners = append(owners, hop.Bypassed)
			}
			if hop.Object == nil || hop.Object.GroupKind == lineage.HelmRelease {
				break
			}
			if i > 0 || p.request.Template != nil && !p.assumed {
				owners = append(owners, hop.Object)
			}
		}
		if len(owners) > 0 {
			chains = append(chains, owners)
		}
	}
	return chains
}

// topLevelOwners returns the last owner of each chain, such as a Deployment or an operator's
// resource. Owners in between are ignored, because old ReplicaSets keep stale copies of their
// Deployment's annotations. An unresolved chain has no top-level owner.
func (p *podReview) topLevelOwners() (owners []*lineage.Object) {
	if p.unresolved() {
		return nil
	}
	for _, chain := range p.ownerChains() {
		owners = append(owners, chain[len(chain)-1])
	}
	return owners
}

// ignoredClassRequests describes the class annotations of owners in between and of a jobTemplate,
// which have no effect.
func (p *podReview) ignoredClassRequests() (ignored []string) {
	unused := func(name string) bool { return name != "" && !slices.Contains(p.classes, name) }
	for _, chain := range p.ownerChains() {
		top := chain[len(chain)-1]
		for i, owner := range chain[:len(chain)-1] {
			copied := owner.Kind == "ReplicaSet" && chain[i+1].Kind == "Deployment"
			if name := owner.Annotations[policy.ClassAnnotation]; unused(name) && !copied {
				ignored = append(ignored, clip(printable(fmt.Sprintf("annotation %s=%s on %s %s has no effect; set it on the top-level owner, %s %s",
					policy.ClassAnnotation, quoted(name), owner.Kind, owner.Name, top.Kind, top.Name))))
			}
		}
	}
	if t := p.request.Template; t != nil && unused(t.JobClass) {
		ignored = append(ignored, clip(printable(fmt.Sprintf("annotation %s=%s in spec.jobTemplate.metadata has no effect; set it on the CronJob", policy.ClassAnnotation, quoted(t.JobClass)))))
	}
	return ignored[:min(len(ignored), 2)]
}

// classChangeWarning warns when a workload's class annotation changes where nothing is injected.
// The new class applies at once, also to Pods that are recreated from the previous template.
func (p *podReview) classChangeWarning(policies *policy.Snapshot) string {
	template := p.request.Template
	if template.OldAnnotations == nil || len(p.classes) == 0 || p.injectionIsOn(policies) || !enforces(p.request.Mode) ||
		template.OldAnnotations[policy.ClassAnnotation] == template.Owner.Annotations[policy.ClassAnnotation] ||
		p.request.Pod.Metadata.Annotations[policy.ClassAnnotation] != "" {
		return ""
	}
	return "the new class applies at once: until the rollout ends, a Pod recreated from the old template is denied if it violates that class; " +
		"to avoid this, annotate the Pod template instead, or label the namespace " + policy.InjectLabel + "=true"
}
