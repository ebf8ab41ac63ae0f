package chart

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// This file suggests a delivery: the way in which the scheduling constraints of an AffinityClass
// are passed to a chart.

// Propose suggests how to deliver a class to the chart. It prefers cozy-lib, if the chart depends on
// it. Next it uses every value, including those of subcharts, that is named like a Pod scheduling
// field. The last resort is a post renderer. The notes list what the user should review.
func (c *Chart) Propose() (proposal delivery.Delivery, notes []string, err error) {
	if c.dependsOnLibrary() {
		return delivery.Delivery{Form: delivery.Scheduling}, nil, nil
	}

	// Compute all values, including the defaults of the subcharts. ProcessDependencies modifies the chart, so
	// load it again.
	fresh, err := loader.Load(c.options.Dir)
	if err != nil {
		return proposal, nil, err
	}
	values := cloneValues(c.values)
	if err := chartutil.ProcessDependencies(fresh, values); err != nil {
		return proposal, nil, fmt.Errorf("chart %s: dependencies: %w", c.options.Dir, err)
	}
	all, err := util.CoalesceValues(fresh, values)
	if err != nil {
		return proposal, nil, fmt.Errorf("chart %s: values: %w", c.options.Dir, err)
	}

	found := pathCollector{paths: map[string]delivery.Part{}}
	found.collect(all, nil)
	if len(found.paths) == 0 {
		return delivery.Delivery{Form: delivery.PostRenderer}, []string{"the chart's values have no nodeSelector, affinity or tolerations key", fallbackNote}, nil
	}
	proposal = delivery.Delivery{Form: delivery.Values, Values: found.paths}
	return proposal, append(found.notes, fallbackNote), proposal.Validate()
}

const fallbackNote = "if check still finds a violation, use " + delivery.FormAnnotation + ": pod, which needs nothing from the chart"

// pathCollector collects the paths in a chart's values that can receive a part of a class.
type pathCollector struct {
	paths map[string]delivery.Part
	notes []string
}

// collect searches the values at a path, and those below them.
func (p *pathCollector) collect(values map[string]any, path []string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		isCopyOfGlobal := len(path) > 0 && key == "global" // Helm copies the global values to every subchart
		// A delivery path can escape a dot, but cannot express an empty key or one with brackets.
		fitsInPath := key != "" && !strings.ContainsAny(key, "[]")
		if isCopyOfGlobal || !fitsInPath {
			continue
		}

		value := values[key]
		keyPath := append(slices.Clone(path), strings.ReplaceAll(key, ".", `\.`))
		if part := delivery.Part(key); acceptsPart(part, value) {
			name := strings.Join(keyPath, ".")
			p.paths[name] = part
			// acceptsPart accepts a list only for tolerations. Helm replaces lists instead of merging them.
			if list, ok := value.([]any); ok && len(list) > 0 {
				p.notes = append(p.notes, fmt.Sprintf("%s: a class with tolerations replaces the chart's default ones; copy them to the values of the release", name))
			}
		} else if below, isMap := value.(map[string]any); isMap {
			p.collect(below, keyPath)
		}
	}
}

// acceptsPart reports whether part is a known Part and value has a type that it can replace.
func acceptsPart(part delivery.Part, value any) bool {
	_, isMap := value.(map[string]any)
	_, isList := value.([]any)
	_, isText := value.(string) // a template, in some charts
	switch part {
	case delivery.Tolerations:
		return isList || isText || value == nil
	case delivery.NodeSelector, delivery.Affinity, delivery.NodeAffinity:
		return isMap || isText || value == nil
	}
	return false
}
