package review

import (
	"context"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// This file supports fail-static mode, in which an admission policy checks node selectors while the
// server is unavailable.

// StaticMark is the annotation that the mutating webhook sets on a new Pod. With failStatic, an
// admission policy validates the Pods that lack it. Forging it gains nothing, because a Pod that has
// it must pass the validating webhook.
const StaticMark = "affinity.cozystack.io/asked"

// markLabel repeats StaticMark for the policy's objectSelector, which the API server checks before it
// needs the policy's parameters. It has its own prefix, because older servers warn about unknown keys
// under ours.
const markLabel = "webhook.affinity.cozystack.io/asked"

// replayedLabel is set by the admission policy that replays decisions while the server is down.
const replayedLabel = "affinity.cozystack.io/replayed"

// Mark returns the patch that sets StaticMark and its label. It also removes the label that hands a Pod
// to the replay policies, because the server decides on this Pod itself.
func Mark(req *Request) []PatchOp {
	meta := &req.Pod.Metadata
	return append(patchMap("annotations", meta.Annotations, map[string]string{StaticMark: "true"}, LabelSet{StaticMark}),
		patchMap("labels", meta.Labels, map[string]string{markLabel: "true"}, LabelSet{markLabel, replayedLabel})...)
}

// Static is the part of the policy that can be enforced with a Pod's nodeSelector alone, for example
// by a ValidatingAdmissionPolicy.
type Static struct {
	// Selectors holds, by namespace, the nodeSelector that a Pod must have. Pairs are key=value
	// separated by commas, and alternatives are separated by |. An empty string requires nothing.
	Selectors map[string]string
	// Without holds, for each other namespace, why no nodeSelector is sufficient.
	Without map[string]string
	// Fences holds, for the restricted namespaces in Without, the selectors that satisfy only the
	// fence, or NoSelector.
	Fences map[string]string
}

// Static computes the selectors of governed namespaces from cached data, by evaluating a Pod with
// each candidate selector. A Pod that has one of the selectors and no binary affinity satisfies the
// fence and the class of every release that deploys into the namespace, except other tenants'
// releases.
func (r *Reviewer) Static(ctx context.Context, namespaces []string, releases []*lineage.Object) Static {
	deployed := map[string][]*lineage.Object{}
	for _, release := range releases {
		for _, namespace := range slices.Compact([]string{release.Namespace, release.Release.TargetNamespace}) {
			if release.DeploysInto(namespace) {
				deployed[namespace] = append(deployed[namespace], release)
			}
		}
	}
	s := Static{map[string]string{}, map[string]string{}, map[string]string{}}
	for _, namespace := range namespaces {
		selectors, why := r.findSelectors(ctx, namespace, deployed[namespace])
		if r.injectsAny(ctx, namespace, deployed[namespace]) {
			why = "injection is on, so its Pods need the mutating webhook"
		}
		if why != "" {
			s.Without[namespace] = why
			if fence := r.fenceSelectors(ctx, namespace); fence != "" {
				s.Fences[namespace] = fence
			}
			continue
		}
		s.Selectors[namespace] = strings.Join(selectors, "|")
	}
	return s
}

// injectsAny reports whether injection is on in a namespace, or for a release that deploys into it.
func (r *Reviewer) injectsAny(ctx context.Context, namespace string, releases []*lineage.Object) bool {
	policies, err := r.policies.Current(ctx, namespace)
	if err != nil {
		return false // findSelectors reports the error
	}
	settings, _ := policies.Namespace(namespace)
	return settings.Inject || slices.ContainsFunc(releases, func(release *lineage.Object) bool {
		return r.options.deliversToPods(release) && !ofAnotherTenant(release, namespace, policies)
	})
}

// NoSelector stands for a selector that no Pod satisfies.
const NoSelector = "none"

func (r *Reviewer) fenceSelectors(ctx context.Context, namespace string) string {
	selectors, why := r.findSelectors(ctx, namespace, nil)
	if why != "" {
		return NoSelector
	}
	return strings.Join(selectors, "|")
}

func (r *Reviewer) findSelectors(ctx context.Context, namespace string, releases []*lineage.Object) (selectors []string, why string) {
	policies, err := r.policies.Current(ctx, namespace)
	if err != nil {
		return nil, err.Error()
	}
	reads, all := r.begin(namespace), map[string]string{}
	asked := []*podReview{r.findClasses(ctx, podOfRelease(namespace, nil), reads)}
	asked[0].resolve(policies)
	for _, class := range asked[0].classes {
		maps.Copy(all, classSelector(policies, class))
	}
	for _, release := range releases {
		if ofAnotherTenant(release, namespace, policies) {
			continue
		}
		found := r.findClasses(ctx, podOfRelease(namespace, release), reads)
		for _, class := range found.classes {
			maps.Copy(all, classSelector(policies, class))
		}
		asked = append(asked, found)
	}
	if why = firstDenial(asked, all, policies); why == "" {
		return []string{labels.Set(all).String()}, ""
	}
	for _, class := range policies.Tenancy(namespace).Allowed { // the releases do not determine one allowed class
		narrower := maps.Clone(all)
		maps.Copy(narrower, classSelector(policies, class))
		if firstDenial(asked, narrower, policies) == "" {
			selectors = append(selectors, labels.Set(narrower).String())
		}
	}
	if len(selectors) > 0 {
		return slices.Compact(slices.Sorted(slices.Values(selectors))), ""
	}
	return nil, why
}

// ofAnotherTenant reports whether a release belongs to a tenant that is neither the namespace's nor
// one of its ancestors. Such a release must not block a namespace by naming it as its target.
// Ignoring it is safe: objects belong to it only by a label that their author could omit, and the
// fence and the namespace's own classes still apply.
func ofAnotherTenant(release *lineage.Object, namespace string, policies *policy.Snapshot) bool {
	return release.Namespace != namespace && policies.Tenancy(release.Namespace).Tenant &&
		!slices.Contains(tenantv1.Path(namespace), release.Namespace)
}

// classSelector returns the nodeSelector of a class, or nil if the class is missing or invalid.
func classSelector(policies *policy.Snapshot, class string) map[string]string {
	found, err := policies.Class(class)
	if err != nil {
		return nil
	}
	return found.Scheduling().NodeSelector
}

// firstDenial returns the message of the first Pod that would be denied with this nodeSelector, or
// "".
func firstDenial(asked []*podReview, selector map[string]string, policies *policy.Snapshot) string {
	for _, found := range asked {
		found.request.Pod.Spec.NodeSelector = selector
		if v := found.evaluate(policies); v.Kind != Allowed && v.Kind != NotGoverned {
			return v.Message
		}
	}
	return ""
}

// podOfRelease returns a request for an unconstrained Pod of a release, or of no release.
func podOfRelease(namespace string, release *lineage.Object) *Request {
	req := &Request{Namespace: namespace, Mode: policy.Deny}
	req.Pod.Metadata.Name = "any"
	if release != nil {
		req.Pod.Metadata.Labels = map[string]string{lineage.LabelFluxName: release.Name, lineage.LabelFluxNamespace: release.Namespace}
	}
	return req
}
