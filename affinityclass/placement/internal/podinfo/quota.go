package podinfo

import (
	"cmp"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/resource"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// This file computes how much a Pod or a Kairon Machine (a virtual machine) counts against a quota.

// isCPUOrMemory reports whether the resource is cpu or memory, which have the two lowest numbers.
func (r Resource) isCPUOrMemory() bool { return r.Number <= memory }

// isFixed reports whether the resource is cpu, memory or ephemeral-storage.
func (r Resource) isFixed() bool { return r.Number < FixedResources }

// QuotaUsage returns the usage of the Pod or Machine by quota resource name.
// Source: for a Pod, podComputeUsageHelper of k8s.io/kubernetes/pkg/quota/v1/evaluator/core, v1.37.2.
func (r *PodInfo) QuotaUsage() map[string]int64 {
	if r.Kind == Machine {
		all := map[string]int64{"machines": 1}
		for _, n := range r.Requests {
			all[n.Name] = n.Amount
		}
		return all
	}

	all := map[string]int64{"pods": 1, "count/pods": 1}
	for _, n := range r.Requests {
		all["requests."+n.Name] = n.Amount
		// A quota may also name cpu, memory, ephemeral-storage and huge pages without the "requests." prefix.
		if n.isFixed() || strings.HasPrefix(n.Name, v1.ResourceHugePagesPrefix) {
			all[n.Name] = n.Amount
		}
	}
	for _, n := range r.Limits {
		if n.isFixed() { // quotas ignore the limits of huge pages and extended resources
			all["limits."+n.Name] = n.Amount
		}
	}
	return all
}

// UnstatedFor returns a container that does not state the request or limit that a quota counts
// under the given name, or "". A quota on cpu or memory rejects such a Pod, unless it has Pod-level
// resources. UnstatedFor returns "" if the defaults of LimitRanges are unknown.
// Source: Constraints of k8s.io/kubernetes/pkg/quota/v1/evaluator/core, v1.37.2.
func (r *PodInfo) UnstatedFor(quotaName string) string {
	defaultsAreKnown := r.Admitted && !slices.Contains(r.Admission.Unread, podmodel.LimitRangeKind)
	if !defaultsAreKnown {
		return ""
	}

	// For example, "cpu", "requests.cpu" and "limits.cpu" all have the name "cpu".
	name, isLimit := strings.CutPrefix(strings.TrimPrefix(quotaName, "requests."), "limits.")
	if !ResourceOf(name).isCPUOrMemory() || resource.IsPodLevelResourcesSet(r.Pod) {
		return ""
	}

	for _, c := range slices.Concat(r.Pod.Spec.Containers, r.Pod.Spec.InitContainers) {
		stated := c.Resources.Requests
		if isLimit {
			stated = c.Resources.Limits
		}
		if _, ok := stated[v1.ResourceName(name)]; !ok {
			return cmp.Or(c.Name, "without a name")
		}
	}
	return ""
}

// InScopes reports whether the Pod matches all scopes of a quota.
func (r *PodInfo) InScopes(quota *v1.ResourceQuotaSpec) bool {
	for _, scope := range quota.Scopes {
		if !r.inScope(&v1.ScopedResourceSelectorRequirement{ScopeName: scope, Operator: v1.ScopeSelectorOpExists}) {
			return false
		}
	}

	if quota.ScopeSelector == nil {
		return true
	}
	for i := range quota.ScopeSelector.MatchExpressions {
		if !r.inScope(&quota.ScopeSelector.MatchExpressions[i]) {
			return false
		}
	}
	return true
}

// inScope reports whether the Pod matches one scope.
// Source: podMatchesScopeFunc of k8s.io/kubernetes/pkg/quota/v1/evaluator/core, v1.37.2.
func (r *PodInfo) inScope(scope *v1.ScopedResourceSelectorRequirement) bool {
	terminating := r.Pod.Spec.ActiveDeadlineSeconds != nil // for a quota, this means a deadline and not a deletion
	bestEffort := !slices.ContainsFunc(slices.Concat(r.Requests, r.Limits), affectsQOS)

	switch scope.ScopeName {
	case v1.ResourceQuotaScopeTerminating:
		return terminating
	case v1.ResourceQuotaScopeNotTerminating:
		return !terminating
	case v1.ResourceQuotaScopeBestEffort:
		return bestEffort
	case v1.ResourceQuotaScopeNotBestEffort:
		return !bestEffort
	case v1.ResourceQuotaScopeCrossNamespacePodAffinity:
		return crossesNamespaces(r.Pod)
	case v1.ResourceQuotaScopePriorityClass:
		return matchesPriorityClass(scope, r.Pod.Spec.PriorityClassName)
	default:
		return false
	}
}

// affectsQOS reports whether a request or limit takes a Pod out of the BestEffort class. Only cpu
// and memory do.
// Source: ComputePodQOS of k8s.io/kubernetes/pkg/apis/core/v1/helper/qos, v1.37.2.
func affectsQOS(n ResourceAmount) bool { return n.isCPUOrMemory() && n.Amount > 0 }

// crossesNamespaces reports whether any Pod affinity term sets namespaces or namespaceSelector.
func crossesNamespaces(pod *v1.Pod) bool {
	return slices.ContainsFunc(rawTerms(pod.Spec.Affinity), func(t rawTerm) bool { return len(t.Namespaces) > 0 || t.NamespaceSelector != nil })
}

func matchesPriorityClass(scope *v1.ScopedResourceSelectorRequirement, class string) bool {
	switch scope.Operator {
	case v1.ScopeSelectorOpIn:
		return slices.Contains(scope.Values, class)
	case v1.ScopeSelectorOpNotIn:
		return !slices.Contains(scope.Values, class)
	case v1.ScopeSelectorOpDoesNotExist:
		return class == ""
	default: // Exists
		return class != ""
	}
}
