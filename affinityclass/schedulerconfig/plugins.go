package schedulerconfig

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
	configv1 "k8s.io/kube-scheduler/config/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file determines which kube-scheduler plugins a scheduler profile enables.

// capabilities lists the extension points of a kube-scheduler plugin that matter for previews.
type capabilities struct {
	filters, scores bool
	needsPreStage   bool // it fails without its PreFilter or PreScore
}

// pluginWeights holds the plugins that are enabled at one extension point, with their weights.
type pluginWeights map[string]int64

// These functions report whether a plugin can run at an extension point.
func canFilter(c capabilities) bool { return c.filters }
func canScore(c capabilities) bool  { return c.scores }
func anyPlugin(capabilities) bool   { return true }

// inTreePlugins returns all of kube-scheduler's built-in plugins, as in NewInTreeRegistry of
// k8s.io/kubernetes/pkg/scheduler/framework/plugins, v1.37.2.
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

	// By default every plugin is enabled. p.Weights still holds the default weights of the score plugins.
	defaults := pluginWeights{}
	for name := range inTreePlugins() {
		defaults[name] = 1
	}
	maps.Copy(defaults, p.Weights)

	// multiPoint changes the default plugins, and each extension point changes the result of that.
	multiPoint := mergePluginSet(defaults, &raw.MultiPoint, anyPlugin)
	preFilter := mergePluginSet(multiPoint, &raw.PreFilter, canFilter)
	filter := mergePluginSet(multiPoint, &raw.Filter, canFilter)
	preScore := mergePluginSet(multiPoint, &raw.PreScore, canScore)
	score := mergePluginSet(multiPoint, &raw.Score, canScore)

	p.Weights = score
	p.Disabled = map[string]bool{}
	for name, plugin := range inTreePlugins() {
		if _, enabled := filter[name]; plugin.filters && !enabled {
			p.Disabled[name] = true
		}
	}

	if err := validatePreStage(filter, preFilter, path.Child("preFilter")); err != nil {
		return err
	}
	// NodeAffinity's PreFilter can exclude nodes by itself. A profile records only whether a plugin
	// filters, so it cannot describe one that is on at preFilter and off at filter.
	if _, enabled := preFilter["NodeAffinity"]; enabled && p.Disabled["NodeAffinity"] {
		return field.Invalid(path.Child("filter"), "NodeAffinity", "is disabled at filter but still excludes nodes at preFilter; disable it there too")
	}
	return validatePreStage(score, preScore, path.Child("preScore"))
}

// mergePluginSet returns the plugins and weights at an extension point: the defaults that can run there,
// minus the disabled plugins, plus the enabled ones.
// Source: mergePluginSet and expandMultiPointPlugins of kube-scheduler, v1.37.2.
func mergePluginSet(defaults pluginWeights, set *configv1.PluginSet, canRun func(capabilities) bool) pluginWeights {
	disabled := func(name string) bool {
		return slices.ContainsFunc(set.Disabled, func(p configv1.Plugin) bool { return p.Name == name || p.Name == "*" })
	}

	merged := pluginWeights{}
	for name, weight := range defaults {
		if canRun(inTreePlugins()[name]) && !disabled(name) {
			merged[name] = weight
		}
	}

	for _, p := range set.Enabled {
		merged[p.Name] = 1
		if p.Weight != nil {
			merged[p.Name] = int64(*p.Weight)
		}
	}
	return merged
}

// validatePreStage rejects an enabled plugin whose required PreFilter or PreScore is disabled.
// kube-scheduler would fail every Pod with such a profile.
func validatePreStage(stage, preStage pluginWeights, path *field.Path) error {
	for _, name := range slices.Sorted(maps.Keys(stage)) {
		if _, enabled := preStage[name]; !enabled && inTreePlugins()[name].needsPreStage {
			return field.Invalid(path, name, "must be enabled here, because the plugin's filter or score stage depends on it")
		}
	}
	return nil
}

// validatePlugins rejects unknown and duplicate plugins, plugins enabled at an extension point that
// they do not implement, and invalid weights.
func validatePlugins(raw *configv1.Plugins, path *field.Path) error {
	// Only at filter and score is it known which plugins implement the extension point.
	for _, point := range []struct {
		name   string
		set    *configv1.PluginSet
		canRun func(capabilities) bool
	}{
		{"multiPoint", &raw.MultiPoint, anyPlugin},
		{"filter", &raw.Filter, canFilter},
		{"score", &raw.Score, canScore},
		{"preFilter", &raw.PreFilter, anyPlugin},
		{"preScore", &raw.PreScore, anyPlugin},
		{"preEnqueue", &raw.PreEnqueue, anyPlugin},
		{"queueSort", &raw.QueueSort, anyPlugin},
		{"postFilter", &raw.PostFilter, anyPlugin},
		{"reserve", &raw.Reserve, anyPlugin},
		{"permit", &raw.Permit, anyPlugin},
		{"preBind", &raw.PreBind, anyPlugin},
		{"bind", &raw.Bind, anyPlugin},
		{"postBind", &raw.PostBind, anyPlugin},
		{"placementGenerate", &raw.PlacementGenerate, anyPlugin},
		{"placementScore", &raw.PlacementScore, anyPlugin},
		{"podGroupPostFilter", &raw.PodGroupPostFilter, anyPlugin},
	} {
		if err := validatePluginSet(point.set, point.canRun, path.Child(point.name)); err != nil {
			return err
		}
	}
	return nil
}

// validatePluginSet validates the enabled and the disabled plugins of one extension point.
func validatePluginSet(set *configv1.PluginSet, canRun func(capabilities) bool, path *field.Path) error {
	seen := map[string]bool{}
	for i, p := range set.Enabled {
		entryPath := path.Child("enabled").Index(i)
		if err := validatePlugin(p, canRun, entryPath); err != nil {
			return err
		}
		if seen[p.Name] {
			return field.Duplicate(entryPath, p.Name)
		}
		seen[p.Name] = true
	}

	for i, p := range set.Disabled {
		if p.Name == "*" {
			continue
		}
		withoutWeight := configv1.Plugin{Name: p.Name} // the weight of a disabled plugin has no effect
		if err := validatePlugin(withoutWeight, anyPlugin, path.Child("disabled").Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func validatePlugin(p configv1.Plugin, canRun func(capabilities) bool, path *field.Path) error {
	plugin, ok := inTreePlugins()[p.Name]
	switch {
	case !ok:
		return field.NotSupported(path.Child("name"), p.Name, slices.Sorted(maps.Keys(inTreePlugins())))
	case !canRun(plugin):
		return field.Invalid(path.Child("name"), p.Name, "does not implement this extension point")
	case p.Weight != nil && *p.Weight < 1:
		return field.Invalid(path.Child("weight"), *p.Weight, "must be at least 1; to turn a plugin off, list it under disabled")
	default:
		return nil
	}
}
