package cluster

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Scheduler is kube-scheduler's configuration, with one profile per schedulerName.
type Scheduler struct{ Profiles map[string]*Profile }

// Profile holds the plugin settings of one kube-scheduler profile.
type Profile struct {
	Weights  map[string]int64 // score plugin weights, by plugin name
	Disabled map[string]bool  // disabled filter plugins, by plugin name

	Strategy              Strategy           // scoring strategy of NodeResourcesFit
	IgnoredResources      []string           // resource names and groups that NodeResourcesFit skips
	Balanced              []WeightedResource // resources of NodeResourcesBalancedAllocation
	VolumeShape           []ShapePoint       // scoring function of VolumeBinding
	HardPodAffinityWeight int64
	// OwnPreferencesOnly ignores the terms of existing Pods when scoring a Pod that has no
	// preferred terms.
	OwnPreferencesOnly bool

	// AddedAffinity is required of every Pod's node, and AddedPreferences adds to node scores. Both
	// may be nil.
	AddedAffinity    *nodeaffinity.NodeSelector
	AddedPreferences *nodeaffinity.PreferredSchedulingTerms

	// DefaultConstraints apply to Pods without spread constraints. The selector comes from the
	// Pod's controller.
	DefaultConstraints []podinfo.SpreadConstraint
	// SystemDefaults is true for kube-scheduler's built-in constraints, which allow a node to lack
	// their keys.
	SystemDefaults bool

	// PercentageOfNodesToScore is the share of nodes that must be found feasible before the search
	// stops. Zero derives it from the cluster size.
	PercentageOfNodesToScore int64
	// Extenders maps each extender to the most points that it can add to a score. Previews do not
	// call extenders.
	Extenders map[string]int64
}

// Strategy is the scoring strategy of NodeResourcesFit.
type Strategy struct {
	Type      string // LeastAllocated, MostAllocated or RequestedToCapacityRatio
	Resources []WeightedResource
	Shape     []ShapePoint // only for RequestedToCapacityRatio
}

// WeightedResource is a resource that a plugin scores, with its weight.
type WeightedResource struct {
	Name   string
	Weight int64
}

// ShapePoint maps a utilization in percent to a score from 0 to 10.
type ShapePoint struct{ Utilization, Score int64 }

// DefaultProfile returns kube-scheduler's default profile.
// Source: getDefaultPlugins and the defaults of k8s.io/kubernetes/pkg/scheduler/apis/config/v1,
// and systemDefaultConstraints of its plugin podtopologyspread, v1.37.2.
func DefaultProfile() *Profile {
	resources := []WeightedResource{{string(v1.ResourceCPU), 1}, {string(v1.ResourceMemory), 1}}
	return &Profile{
		Weights: map[string]int64{
			"TaintToleration": 3, "NodeAffinity": 2, "NodeResourcesFit": 1, "PodTopologySpread": 2,
			"InterPodAffinity": 2, "NodeResourcesBalancedAllocation": 1, "ImageLocality": 1,
			"VolumeBinding": 1, "DynamicResources": 2,
		},
		Strategy:              Strategy{Type: "LeastAllocated", Resources: resources},
		Balanced:              resources,
		VolumeShape:           []ShapePoint{{0, 10}, {100, 0}},
		HardPodAffinityWeight: 1,
		DefaultConstraints: []podinfo.SpreadConstraint{
			{Key: v1.LabelHostname, MaxSkew: 3, HonorAffinity: true}, {Key: v1.LabelTopologyZone, MaxSkew: 5, HonorAffinity: true},
		},
		SystemDefaults: true,
	}
}

// defaultScheduler has only the default profile. It must not be modified.
var defaultScheduler = &Scheduler{Profiles: map[string]*Profile{v1.DefaultSchedulerName: DefaultProfile()}}

// Ignores reports whether NodeResourcesFit skips the resource. Only a name with a group, such as
// example.com/gpu, can be skipped.
func (p *Profile) Ignores(resource string) bool {
	group, _, extended := strings.Cut(resource, "/")
	return extended && (slices.Contains(p.IgnoredResources, resource) || slices.Contains(p.IgnoredResources, group))
}

// Constraints returns the Pod's hard or soft spread constraints. A Pod that has none gets the
// profile's defaults, with its controller's selector. kube-scheduler also uses the selectors of
// matching Services, which are not modelled. A hard constraint is one with DoNotSchedule.
// Source: getConstraints and buildDefaultConstraints of kube-scheduler's plugin podtopologyspread, v1.37.2.
func (c *Cycle) Constraints(hard bool) []*podinfo.SpreadConstraint {
	if len(c.Pod.Spread) > 0 || c.Pod.Kind != podinfo.Pod {
		return selectConstraints(c.Pod.Spread, hard)
	}

	selector := c.Pod.Controlled // the selector of the Pod's controller
	if selector == nil || selector.Empty() {
		return nil
	}
	defaults := selectConstraints(slices.Clone(c.Profile.DefaultConstraints), hard)
	for _, constraint := range defaults {
		constraint.Selector = selector
	}
	return defaults
}

// selectConstraints returns pointers to the hard or the soft constraints of a list.
func selectConstraints(all []podinfo.SpreadConstraint, hard bool) []*podinfo.SpreadConstraint {
	var found []*podinfo.SpreadConstraint
	for i := range all {
		if all[i].Hard == hard {
			found = append(found, &all[i])
		}
	}
	return found
}

// Priority returns the request's priority. For a Pod it uses spec.priority, then the named
// PriorityClass, then the global default, then 0. If there are several defaults, the lowest
// applies, as in the API server.
// Source: getDefaultPriorityClass of k8s.io/kubernetes/plugin/pkg/admission/priority, v1.37.2.
func (s *Snapshot) Priority(r *podinfo.PodInfo) int64 {
	switch {
	case r.PriorityOverride != nil:
		return *r.PriorityOverride
	case r.Kind == podinfo.Machine:
		return r.Priority
	case r.Pod.Spec.Priority != nil:
		return int64(*r.Pod.Spec.Priority)
	}

	var defaults []int64
	for key, object := range s.storage.objects[PriorityClasses] {
		class, _ := object.(*schedulingv1.PriorityClass)
		if key.Name == r.Pod.Spec.PriorityClassName {
			return int64(class.Value)
		}
		if class.GlobalDefault {
			defaults = append(defaults, int64(class.Value))
		}
	}

	// The default applies only to a Pod that names no class, and not to one whose class is missing.
	if r.Pod.Spec.PriorityClassName != "" || defaults == nil {
		return 0
	}
	return slices.Min(defaults)
}
