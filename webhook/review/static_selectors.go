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

// StaticMark is the annotation that a Pod is given when it is created and the server was
// asked, where an admission policy judges those of which it was not. It opens nothing: a
// Pod that bears it is not let in before the server has judged it.
const StaticMark = "affinity.cozystack.io/asked"

// Mark is the patch that says that the server was asked.
func Mark(req *Request) []PatchOp {
	return patch("annotations", req.Pod.Metadata.Annotations, map[string]string{StaticMark: "true"}, LabelSet{StaticMark})
}

// Static is what can be held of the decision by who knows neither whose Pod it is nor what
// classes there are, such as a ValidatingAdmissionPolicy.
type Static struct {
	// Selectors are, by namespace, the pairs that a Pod's nodeSelector must have: key=value by
	// commas, and | between those of which one is enough. An empty text asks for nothing.
	Selectors map[string]string
	// Without says of the other namespaces why no nodeSelector is enough.
	Without map[string]string
	// Fences are, of those of them that are restricted, the selectors that keep the fence alone:
	// NoSelector where none does.
	Fences map[string]string
}

// Static finds the selectors of governed namespaces, from memory. A Pod without a binary
// value that bears one of its namespace, whatever else it asks of nodes, keeps the fence and
// the classes of all the releases that deploy there, but for those of other tenants: the
// decision itself was asked of each.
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
		selectors, why := r.selectors(ctx, namespace, deployed[namespace])
		if why != "" {
			s.Without[namespace] = why
			if fence := r.fenceAlone(ctx, namespace); fence != "" {
				s.Fences[namespace] = fence
			}
			continue
		}
		s.Selectors[namespace] = strings.Join(selectors, "|")
	}
	return s
}

// NoSelector is what no Pod has.
const NoSelector = "none"

func (r *Reviewer) fenceAlone(ctx context.Context, namespace string) string {
	selectors, why := r.selectors(ctx, namespace, nil)
	if why != "" {
		return NoSelector
	}
	return strings.Join(selectors, "|")
}

func (r *Reviewer) selectors(ctx context.Context, namespace string, releases []*lineage.Object) (selectors []string, why string) {
	policies, err := r.policies.Current(ctx, namespace)
	if err != nil {
		return nil, err.Error()
	}
	reads, all := r.begin(namespace), map[string]string{}
	asked := []*podReview{r.find(ctx, podOf(namespace, nil), reads)}
	for _, release := range releases {
		if ofAnotherTenant(release, namespace, policies) {
			continue
		}
		found := r.find(ctx, podOf(namespace, release), reads)
		for _, class := range found.classes {
			maps.Copy(all, pairs(policies, class))
		}
		asked = append(asked, found)
	}
	if why = refuses(asked, all, policies); why == "" {
		return []string{labels.Set(all).String()}, ""
	}
	for _, class := range policies.Tenancy(namespace).Allowed { // where no release says which of them
		narrower := maps.Clone(all)
		maps.Copy(narrower, pairs(policies, class))
		if refuses(asked, narrower, policies) == "" {
			selectors = append(selectors, labels.Set(narrower).String())
		}
	}
	if len(selectors) > 0 {
		return slices.Compact(slices.Sorted(slices.Values(selectors))), ""
	}
	return nil, why
}

// ofAnotherTenant says whether a release stands in the namespace of a tenant that has no say
// in this one: it is not its own, nor above it. That such a release names this namespace as
// its target closes nothing here. An object here is of it by a label alone, and who writes
// that could leave it out; the fence and the namespace's own classes are kept all the same.
func ofAnotherTenant(release *lineage.Object, namespace string, policies *policy.Snapshot) bool {
	return release.Namespace != namespace && policies.Tenancy(release.Namespace).Tenant &&
		!slices.Contains(tenantv1.Path(namespace), release.Namespace)
}

// pairs are those of a class; none of one that cannot hold a Pod, which is refused for that.
func pairs(policies *policy.Snapshot, class string) map[string]string {
	found, err := policies.Class(class)
	if err != nil {
		return nil
	}
	return found.Scheduling().NodeSelector
}

// refuses is why one of the Pods would be, if it had this nodeSelector; empty for none.
func refuses(asked []*podReview, selector map[string]string, policies *policy.Snapshot) string {
	for _, found := range asked {
		found.request.Pod.Spec.NodeSelector = selector
		if v := found.judge(policies); v.Kind != Allowed && v.Kind != NotGoverned {
			return v.Message
		}
	}
	return ""
}

// podOf is any Pod of a release, or of none.
func podOf(namespace string, release *lineage.Object) *Request {
	req := &Request{Namespace: namespace, Mode: policy.Deny}
	req.Pod.Metadata.Name = "any"
	if release != nil {
		req.Pod.Metadata.Labels = map[string]string{lineage.LabelFluxName: release.Name, lineage.LabelFluxNamespace: release.Namespace}
	}
	return req
}
