package review

import (
	"context"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file finds, for each namespace, the nodeSelectors that the policy of affinityctl export vap may accept. A
// namespace is restricted if it has a list of allowed classes.

// Static is the part of the policy that can be enforced with a Pod's nodeSelector alone, for example
// by a ValidatingAdmissionPolicy.
type Static struct {
	// Selectors holds, by namespace, the nodeSelector that a Pod must have. Pairs are key=value
	// separated by commas, and alternatives are separated by |. An empty string requires nothing.
	Selectors map[string]string
	// Without holds, for each other namespace, why no nodeSelector is sufficient.
	Without map[string]string
	// Fallbacks holds, for the restricted namespaces in Without, the selectors that satisfy only the
	// allowed classes, or NoSelector.
	Fallbacks map[string]string
}

// computeStatic implements Reviewer.Static.
func computeStatic(ctx context.Context, g *gather.Gatherer, namespaces []string, releases []*lineage.Object) Static {
	deployed := map[string][]*lineage.Object{}
	for _, release := range releases {
		for _, namespace := range slices.Compact([]string{release.Namespace, release.Release.TargetNamespace}) {
			if release.DeploysInto(namespace) {
				deployed[namespace] = append(deployed[namespace], release)
			}
		}
	}

	s := Static{Selectors: map[string]string{}, Without: map[string]string{}, Fallbacks: map[string]string{}}
	for _, namespace := range namespaces {
		selectors, why := findSelectors(ctx, g, namespace, deployed[namespace])
		if injectsAny(ctx, g, namespace, deployed[namespace]) {
			// This reason takes precedence over any from findSelectors.
			why = "injection is on, so its Pods need the mutating webhook"
		}
		selectorsSuffice := why == ""
		if selectorsSuffice {
			s.Selectors[namespace] = strings.Join(selectors, "|")
			continue
		}

		s.Without[namespace] = why
		if fallback := fallbackSelectors(ctx, g, namespace); fallback != "" {
			s.Fallbacks[namespace] = fallback
		}
	}
	return s
}

// injectsAny reports whether injection is on in a namespace, or for a release that deploys into it.
func injectsAny(ctx context.Context, g *gather.Gatherer, namespace string, releases []*lineage.Object) bool {
	policies, err := g.Policies.Current(ctx, namespace)
	if err != nil {
		return false // findSelectors reports the error
	}
	settings, _ := policies.Namespace(namespace)
	return settings.Inject || slices.ContainsFunc(releases, func(release *lineage.Object) bool {
		return g.Settings.Deliveries.DeliversToPods(release) && !policies.IsOfAnotherTenant(release, namespace)
	})
}

// NoSelector stands for a selector that no Pod satisfies.
const NoSelector = "none"

// fallbackSelectors returns the selectors for a Pod of no release, as an entry of Static.Fallbacks. It returns "" if
// such a Pod needs no nodeSelector.
func fallbackSelectors(ctx context.Context, g *gather.Gatherer, namespace string) string {
	selectors, why := findSelectors(ctx, g, namespace, nil)
	if why != "" {
		return NoSelector
	}
	return strings.Join(selectors, "|")
}

// findSelectors returns the nodeSelectors with which a Pod is admitted, whether it belongs to one of the releases or
// to none. If there are no such selectors, why says why.
func findSelectors(ctx context.Context, g *gather.Gatherer, namespace string, releases []*lineage.Object) (selectors []string, why string) {
	policies, err := g.Policies.Current(ctx, namespace)
	if err != nil {
		return nil, err.Error()
	}

	// Describe a Pod of no release and a Pod of each release, and merge the selectors of their classes. If two classes
	// set one key to different values, the later one wins, and firstDenial then finds the Pod that violates the other.
	reads := g.Begin(ctx, namespace)
	barePod := reads.Owners(gather.PodOfRelease(namespace, nil)).WithPolicy(policies) // WithPolicy adds the default class
	pods := []*gather.Description{barePod}
	merged := map[string]string{}
	for _, class := range barePod.Classes.Names {
		maps.Copy(merged, classSelector(policies, class))
	}
	for _, release := range releases {
		if policies.IsOfAnotherTenant(release, namespace) {
			continue
		}
		// Without the policy, the description has only the classes that come from the release, and no default.
		pod := reads.Owners(gather.PodOfRelease(namespace, release))
		for _, class := range pod.Classes.Names {
			maps.Copy(merged, classSelector(policies, class))
		}
		pods = append(pods, pod.WithPolicy(policies))
	}

	why = firstDenial(pods, merged)
	if why == "" {
		return []string{labels.Set(merged).String()}, ""
	}

	// The merged selector may not keep a Pod inside the allowed nodes. Each allowed class then gives an alternative.
	for _, class := range policies.NamespacePolicy(namespace).Allowed {
		narrower := maps.Clone(merged)
		maps.Copy(narrower, classSelector(policies, class))
		if firstDenial(pods, narrower) == "" {
			selectors = append(selectors, labels.Set(narrower).String())
		}
	}
	if len(selectors) == 0 {
		return nil, why
	}

	slices.Sort(selectors)
	return slices.Compact(selectors), ""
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
func firstDenial(pods []*gather.Description, selector map[string]string) string {
	for _, d := range pods {
		pod := d.Pod
		pod.Spec.NodeSelector = selector
		o := asSubmitted(d.WithPod(pod, nil))
		if o.Decision.Kind != Allowed && o.Decision.Kind != NotGoverned {
			return advise.OnPod(o, nil).Message
		}
	}
	return ""
}
