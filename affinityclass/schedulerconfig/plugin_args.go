package schedulerconfig

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	configv1 "k8s.io/kube-scheduler/config/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file validates the arguments of kube-scheduler's plugins, and applies them to a profile.
// Source: the functions Validate...Args of k8s.io/kubernetes/pkg/scheduler/apis/config/validation, v1.37.2.

// applyPluginConfigs validates a profile's pluginConfig entries and applies their arguments to p.
func applyPluginConfigs(p *placement.SchedulerProfile, all []configv1.PluginConfig, path *field.Path) error {
	seen := map[string]bool{}
	for i := range all {
		name, at := all[i].Name, path.Index(i)
		if seen[name] {
			return field.Duplicate(at.Child("name"), name)
		}
		seen[name] = true

		// Check only that the name is that of a known plugin. A pluginConfig entry belongs to no extension point.
		if err := validatePlugin(configv1.Plugin{Name: name}, anyPlugin, at); err != nil {
			return err
		}
		if err := applyPluginArgs(p, name, all[i].Args.Raw, at.Child("args")); err != nil {
			return err
		}
	}
	return nil
}

func applyPluginArgs(p *placement.SchedulerProfile, name string, raw []byte, path *field.Path) error {
	if len(raw) == 0 {
		raw = []byte("{}")
	}
	switch name {
	case "NodeResourcesFit":
		return decodeAndApply(name, raw, path, p, applyFitArgs)
	case "NodeResourcesBalancedAllocation":
		return decodeAndApply(name, raw, path, p, applyBalancedAllocationArgs)
	case "InterPodAffinity":
		return decodeAndApply(name, raw, path, p, applyInterPodAffinityArgs)
	case "NodeAffinity":
		return decodeAndApply(name, raw, path, p, applyNodeAffinityArgs)
	case "PodTopologySpread":
		return decodeAndApply(name, raw, path, p, applyTopologySpreadArgs)
	case "VolumeBinding":
		return decodeAndApply(name, raw, path, p, applyVolumeBindingArgs)
	default: // the arguments of other plugins do not affect previews
		return nil
	}
}

// decodeAndApply decodes the arguments of one plugin, checks their apiVersion and kind, and calls
// apply.
func decodeAndApply[T any](name string, raw []byte, path *field.Path, p *placement.SchedulerProfile, apply func(*placement.SchedulerProfile, *T, *field.Path) error) error {
	var args T
	if err := decodeStrict(raw, &args, path); err != nil {
		return err
	}

	var head metav1.TypeMeta
	if err := json.Unmarshal(raw, &head); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if want := configv1.SchemeGroupVersion.String(); head.APIVersion != "" && head.APIVersion != want {
		return field.NotSupported(path.Child("apiVersion"), head.APIVersion, []string{want})
	}
	if head.Kind != "" && head.Kind != name+"Args" {
		return field.NotSupported(path.Child("kind"), head.Kind, []string{name + "Args"})
	}

	return apply(p, &args, path)
}

func applyInterPodAffinityArgs(p *placement.SchedulerProfile, args *configv1.InterPodAffinityArgs, path *field.Path) error {
	p.OwnPreferencesOnly = args.IgnorePreferredTermsOfExistingPods
	if weight := args.HardPodAffinityWeight; weight != nil {
		if *weight < 0 || *weight > 100 {
			return field.Invalid(path.Child("hardPodAffinityWeight"), *weight, "must be between 0 and 100")
		}
		p.HardPodAffinityWeight = int64(*weight)
	}
	return nil
}

// applyNodeAffinityArgs compiles the node affinity that the profile adds to every Pod.
func applyNodeAffinityArgs(p *placement.SchedulerProfile, args *configv1.NodeAffinityArgs, path *field.Path) (err error) {
	if args.AddedAffinity == nil {
		return nil
	}
	path = path.Child("addedAffinity")
	if required := args.AddedAffinity.RequiredDuringSchedulingIgnoredDuringExecution; required != nil {
		at := path.Child("requiredDuringSchedulingIgnoredDuringExecution")
		if p.AddedAffinity, err = nodeaffinity.NewNodeSelector(required, field.WithPath(at)); err != nil {
			return err
		}
	}
	if preferred := args.AddedAffinity.PreferredDuringSchedulingIgnoredDuringExecution; len(preferred) > 0 {
		at := path.Child("preferredDuringSchedulingIgnoredDuringExecution")
		p.AddedPreferences, err = nodeaffinity.NewPreferredSchedulingTerms(preferred, field.WithPath(at))
	}
	return err
}

func applyFitArgs(p *placement.SchedulerProfile, args *configv1.NodeResourcesFitArgs, path *field.Path) error {
	// The profile keeps names and groups in one list, and looks a resource up under both.
	p.IgnoredResources = slices.Concat(args.IgnoredResources, args.IgnoredResourceGroups)
	if args.ScoringStrategy == nil {
		return nil
	}
	path = path.Child("scoringStrategy")
	strategy := args.ScoringStrategy

	const maxWeight = 100
	found, err := convertResources(strategy.Resources, maxWeight, path.Child("resources"))
	if err != nil {
		return err
	}
	if found != nil { // otherwise keep the default resources
		p.Strategy.Resources = found
	}

	p.Strategy.Type = string(strategy.Type)
	switch strategy.Type {
	case configv1.LeastAllocated, configv1.MostAllocated:
		if strategy.RequestedToCapacityRatio != nil {
			return field.Forbidden(path.Child("requestedToCapacityRatio"), "must not be set when type is "+string(strategy.Type))
		}
		return nil
	case configv1.RequestedToCapacityRatio:
		if strategy.RequestedToCapacityRatio == nil {
			return field.Required(path.Child("requestedToCapacityRatio"), "must be set when type is RequestedToCapacityRatio")
		}
		p.Strategy.Shape, err = convertShape(strategy.RequestedToCapacityRatio.Shape, path.Child("requestedToCapacityRatio", "shape"))
		return err
	default:
		return field.NotSupported(path.Child("type"), strategy.Type, []configv1.ScoringStrategyType{configv1.LeastAllocated, configv1.MostAllocated, configv1.RequestedToCapacityRatio})
	}
}

func applyBalancedAllocationArgs(p *placement.SchedulerProfile, args *configv1.NodeResourcesBalancedAllocationArgs, path *field.Path) error {
	const maxWeight = 1 // this plugin does not weight its resources
	found, err := convertResources(args.Resources, maxWeight, path.Child("resources"))
	if err != nil {
		return err
	}
	if found == nil {
		return nil // keep the default resources
	}

	for i, r := range found {
		if slices.ContainsFunc(found[:i], func(other placement.WeightedResource) bool { return other.Name == r.Name }) {
			return field.Duplicate(path.Child("resources").Index(i).Child("name"), r.Name)
		}
	}
	p.Balanced = found
	return nil
}

// convertResources validates and converts the resources to score. A weight of 0 defaults to 1. It returns nil
// if there are no resources.
func convertResources(raw []configv1.ResourceSpec, maxWeight int64, path *field.Path) ([]placement.WeightedResource, error) {
	var found []placement.WeightedResource
	for i, r := range raw {
		r.Weight = cmp.Or(r.Weight, 1)
		if r.Weight < 1 || r.Weight > maxWeight {
			return nil, field.Invalid(path.Index(i).Child("weight"), r.Weight, fmt.Sprintf("must be between 1 and %d", maxWeight))
		}
		found = append(found, placement.WeightedResource{Name: r.Name, Weight: r.Weight})
	}
	return found, nil
}

func applyVolumeBindingArgs(p *placement.SchedulerProfile, args *configv1.VolumeBindingArgs, path *field.Path) (err error) {
	if timeout := args.BindTimeoutSeconds; timeout != nil && *timeout < 0 {
		return field.Invalid(path.Child("bindTimeoutSeconds"), *timeout, "must be at least 0")
	}
	if len(args.Shape) > 0 {
		p.VolumeShape, err = convertShape(args.Shape, path.Child("shape"))
	}
	return err
}

// convertShape validates and converts the points of a piecewise linear scoring function.
func convertShape(raw []configv1.UtilizationShapePoint, path *field.Path) ([]placement.ShapePoint, error) {
	if len(raw) == 0 {
		return nil, field.Required(path, "must have at least one point")
	}

	var found []placement.ShapePoint
	for i, point := range raw {
		at := path.Index(i)
		switch {
		case point.Utilization < 0 || point.Utilization > 100:
			return nil, field.Invalid(at.Child("utilization"), point.Utilization, "must be between 0 and 100")
		case i > 0 && point.Utilization <= raw[i-1].Utilization:
			return nil, field.Invalid(at.Child("utilization"), point.Utilization, "must be greater than the utilization of the previous point")
		case point.Score < 0 || point.Score > 10:
			return nil, field.Invalid(at.Child("score"), point.Score, "must be between 0 and 10")
		}
		found = append(found, placement.ShapePoint{Utilization: int64(point.Utilization), Score: int64(point.Score)})
	}
	return found, nil
}

// applyTopologySpreadArgs sets the default constraints for Pods that have none.
func applyTopologySpreadArgs(p *placement.SchedulerProfile, args *configv1.PodTopologySpreadArgs, path *field.Path) error {
	constraints := path.Child("defaultConstraints")
	switch args.DefaultingType {
	case configv1.SystemDefaulting, "":
		if len(args.DefaultConstraints) > 0 {
			return field.Invalid(path.Child("defaultingType"), string(configv1.SystemDefaulting), "must be List when defaultConstraints is set")
		}
		return nil
	case configv1.ListDefaulting: // handled below
	default:
		return field.NotSupported(path.Child("defaultingType"), args.DefaultingType, []string{string(configv1.SystemDefaulting), string(configv1.ListDefaulting)})
	}

	// The listed constraints replace the built-in ones. An empty list leaves no defaults.
	p.SystemDefaults = false
	p.DefaultConstraints = nil

	type constraintKey struct {
		key    string
		action corev1.UnsatisfiableConstraintAction
	}
	seen := map[constraintKey]bool{}
	for i := range args.DefaultConstraints {
		c := &args.DefaultConstraints[i]
		if err := validateConstraint(c, constraints.Index(i)); err != nil {
			return err
		}

		key := constraintKey{c.TopologyKey, c.WhenUnsatisfiable}
		if seen[key] {
			return field.Duplicate(constraints.Index(i), c.TopologyKey+", "+string(c.WhenUnsatisfiable))
		}
		seen[key] = true

		p.DefaultConstraints = append(p.DefaultConstraints, placement.DefaultConstraint(c))
	}
	return nil
}

func validateConstraint(c *corev1.TopologySpreadConstraint, path *field.Path) error {
	switch {
	case c.MaxSkew < 1:
		return field.Invalid(path.Child("maxSkew"), c.MaxSkew, "must be at least 1")
	case len(content.IsLabelKey(c.TopologyKey)) > 0:
		return field.Invalid(path.Child("topologyKey"), c.TopologyKey, content.IsLabelKey(c.TopologyKey)[0])
	case c.WhenUnsatisfiable != corev1.DoNotSchedule && c.WhenUnsatisfiable != corev1.ScheduleAnyway:
		return field.NotSupported(path.Child("whenUnsatisfiable"), c.WhenUnsatisfiable, []corev1.UnsatisfiableConstraintAction{corev1.DoNotSchedule, corev1.ScheduleAnyway})
	case c.LabelSelector != nil:
		return field.Forbidden(path.Child("labelSelector"), "must not be set; the selector is derived from each Pod's Services and controller")
	default:
		return nil
	}
}
