package schedulerconfig

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
	configv1 "k8s.io/kube-scheduler/config/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file determines which kube-scheduler plugins a scheduler profile enables.

// capabilities lists the extension points of a kube-scheduler 1.37 plugin that matter for previews.
type capabilities struct{ filters, scores, needsPreStage bool } // needsPreStage: it fails without its PreFilter or PreScore

// inTreePlugins returns all of kube-scheduler's built-in plugins, as in NewInTreeRegistry of
// k8s.io/kubernetes/pkg/scheduler/framework/plugins.
func inTreePlugins() map[string]capabilities {
	return map[string]capabilities{
		"TaintToleration":                 {filters: true, scores: true},
		"NodeAffinity":                    {filters: true, scores: true},
		"NodeResourcesFit":                {filters: true, scores: true},
		"PodTopologySpread":               {filters: true, scores: true, needsPreStage: true},
		"InterPodAffinity":                {filters: true, scores: true, needsPreStage: true},
		"VolumeBinding":                   {filters: true, scores: true, needsPreStage: true},
		"DynamicResources":                {filters: true, scores: true, needsPreStage: true},
		"NodeResourcesBalancedAllocation": {scores: true},
		"ImageLocality":                   {scores: true},
		"NodeName":                        {filters: true},
		"NodeUnschedulable":               {filters: true},
		"NodePorts":                       {filters: true, needsPreStage: true},
		"VolumeRestrictions":              {filters: true, needsPreStage: true},
		"NodeVolumeLimits":                {filters: true},
		"VolumeZone":                      {filters: true},
		"NodeDeclaredFeatures":            {filters: true},
		"DeferredPodScheduling":           {filters: true},
		"PrioritySort":                    {}, "SchedulingGates": {}, "DefaultPreemption": {}, "DefaultBinder": {}, "GangScheduling": {},
		"TopologyPlacementGenerator": {}, "PodGroupPodsCount": {},
	}
}

// choosePlugins sets which plugins of a profile filter and score, and their weights.
func choosePlugins(p *placement.SchedulerProfile, raw *configv1.Plugins, path *field.Path) error {
	if raw == nil {
		return nil
	}
	if err := validatePlugins(raw, path); err != nil {
		return err
	}
	filters := func(d capabilities) bool { return d.filters }
	scores := func(d capabilities) bool { return d.scores }
	all := map[string]int64{}
	for name := range inTreePlugins() {
		all[name] = 1
	}
	maps.Copy(all, p.Weights)
	all = mergePluginSet(all, &raw.MultiPoint, func(capabilities) bool { return true })
	filtering := mergePluginSet(all, &raw.Filter, filters)
	p.Weights, p.Disabled = mergePluginSet(all, &raw.Score, scores), map[string]bool{}
	for name, d := range inTreePlugins() {
		if _, on := filtering[name]; d.filters && !on {
			p.Disabled[name] = true
		}
	}
	preparing := mergePluginSet(all, &raw.PreFilter, filters)
	if err := validatePreStage(filtering, preparing, path.Child("preFilter")); err != nil {
		return err
	}
	if _, names := preparing["NodeAffinity"]; names && p.Disabled["NodeAffinity"] {
		return field.Invalid(path.Child("filter"), "NodeAffinity", "is disabled at filter but still excludes nodes at preFilter; disable it there too")
	}
	return validatePreStage(p.Weights, mergePluginSet(all, &raw.PreScore, scores), path.Child("preScore"))
}

// mergePluginSet returns the plugins and weights at an extension point: the defaults, minus the
// disabled plugins, plus the enabled ones. It follows kube-scheduler's mergePluginSet and
// expandMultiPointPlugins.
func mergePluginSet(before map[string]int64, at *configv1.PluginSet, can func(capabilities) bool) map[string]int64 {
	disabled := func(name string) bool {
		return slices.ContainsFunc(at.Disabled, func(p configv1.Plugin) bool { return p.Name == name || p.Name == "*" })
	}
	found := map[string]int64{}
	for name, weight := range before {
		if can(inTreePlugins()[name]) && !disabled(name) {
			found[name] = weight
		}
	}
	for _, p := range at.Enabled {
		found[p.Name] = 1
		if p.Weight != nil {
			found[p.Name] = int64(*p.Weight)
		}
	}
	return found
}

// validatePreStage rejects an enabled plugin whose required PreFilter or PreScore is disabled.
// kube-scheduler would fail every Pod with such a profile.
func validatePreStage(at, before map[string]int64, path *field.Path) error {
	for _, name := range slices.Sorted(maps.Keys(at)) {
		if _, on := before[name]; !on && inTreePlugins()[name].needsPreStage {
			return field.Invalid(path, name, "must be enabled here, because the plugin's filter or score stage depends on it")
		}
	}
	return nil
}

// validatePlugins rejects unknown and duplicate plugins, plugins enabled at an extension point that
// they do not implement, and invalid weights.
func validatePlugins(raw *configv1.Plugins, path *field.Path) error {
	points := []struct {
		name string
		set  *configv1.PluginSet
		can  func(capabilities) bool
	}{
		{"multiPoint", &raw.MultiPoint, nil}, {"filter", &raw.Filter, func(d capabilities) bool { return d.filters }},
		{"score", &raw.Score, func(d capabilities) bool { return d.scores }}, {"preFilter", &raw.PreFilter, nil}, {"preScore", &raw.PreScore, nil},
		{"preEnqueue", &raw.PreEnqueue, nil}, {"queueSort", &raw.QueueSort, nil}, {"postFilter", &raw.PostFilter, nil},
		{"reserve", &raw.Reserve, nil}, {"permit", &raw.Permit, nil}, {"preBind", &raw.PreBind, nil}, {"bind", &raw.Bind, nil},
		{"postBind", &raw.PostBind, nil}, {"placementGenerate", &raw.PlacementGenerate, nil},
		{"placementScore", &raw.PlacementScore, nil}, {"podGroupPostFilter", &raw.PodGroupPostFilter, nil},
	}
	for _, point := range points {
		at, seen := path.Child(point.name), map[string]bool{}
		for i, p := range point.set.Enabled {
			if err := validatePlugin(p, point.can, at.Child("enabled").Index(i)); err != nil {
				return err
			}
			if seen[p.Name] {
				return field.Duplicate(at.Child("enabled").Index(i), p.Name)
			}
			seen[p.Name] = true
		}
		for i, p := range point.set.Disabled {
			if p.Name == "*" {
				continue
			}
			if err := validatePlugin(configv1.Plugin{Name: p.Name}, nil, at.Child("disabled").Index(i)); err != nil {
				return err
			}
		}
	}
	return nil
}

func validatePlugin(p configv1.Plugin, can func(capabilities) bool, path *field.Path) error {
	d, ok := inTreePlugins()[p.Name]
	switch {
	case !ok:
		return field.NotSupported(path.Child("name"), p.Name, slices.Sorted(maps.Keys(inTreePlugins())))
	case can != nil && !can(d):
		return field.Invalid(path.Child("name"), p.Name, "does not implement this extension point")
	case p.Weight != nil && *p.Weight < 1:
		return field.Invalid(path.Child("weight"), *p.Weight, "must be at least 1; to turn a plugin off, list it under disabled")
	default:
		return nil
	}
}
