package delivery

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file defines and validates the forms of delivery: the ways in which an AffinityClass is passed to
// the chart of a HelmRelease. Config.Select in config.go chooses one.

// The HelmRelease annotations that control delivery. The server writes RecordAnnotation, and users
// write the others.
const (
	// FormAnnotation selects the delivery form: `pod`, `scheduling`, `values`, `postRenderer` or `none`. See
	// docs/guides/charts.md#charts-that-you-do-not-maintain.
	//
	// Type: annotation. On: HelmRelease. Set by: user.
	//
	//reference:table release-keys
	FormAnnotation = "affinity.cozystack.io/delivery"

	// ValuesAnnotation configures the delivery form `values`. It is a YAML map from paths in the chart's values to
	// parts of the class's constraints.
	//
	// Type: annotation. On: HelmRelease. Set by: user.
	//
	//reference:table release-keys
	ValuesAnnotation = "affinity.cozystack.io/values"

	// RecordAnnotation records the delivered class and the values that it replaced.
	//
	// The user's own values can thus be restored.
	//
	// Type: annotation. On: HelmRelease. Set by: server.
	//
	//reference:table release-keys
	RecordAnnotation = "affinity.cozystack.io/delivered"

	// InjectAnnotation selects the delivery form `none` if the value is `"false"`. Prefer the annotation `delivery`.
	//
	// Type: annotation. On: HelmRelease. Set by: user.
	//
	//reference:table release-keys
	InjectAnnotation = "affinity.cozystack.io/inject-values" // stays while stored HelmReleases that have it are supported
)

// Form is how a class reaches a chart.
type Form string

// The forms.
const (
	Scheduling   Form = "scheduling"   // as the _scheduling value, for charts that use cozy-lib
	Values       Form = "values"       // at paths in the chart's own values
	PostRenderer Form = "postRenderer" // by patching the rendered manifests
	None         Form = "none"
	Pod          Form = "pod" // injected into each Pod at admission; the release is left unchanged
)

// Part is the piece of a class that is delivered at one path.
type Part string

// The parts, named after the Pod spec fields whose format they have.
const (
	NodeSelector Part = "nodeSelector"
	Affinity     Part = "affinity"
	NodeAffinity Part = "nodeAffinity"
	Tolerations  Part = "tolerations"
)

// Delivery is a form and its parameters.
type Delivery struct {
	Form Form `json:"delivery"`
	// Values maps paths to parts for the Values form. A path is a list of keys joined by dots.
	// A dot inside a key is written \. as for helm --set.
	Values map[string]Part `json:"values,omitempty"`
}

// Limits on user input, because every path is processed at each update of a release.
const (
	maxPaths     = 128
	maxPathDepth = 16
)

// Validate checks the form and its paths. The error names the invalid path.
func (d *Delivery) Validate() error {
	switch d.Form {
	case Scheduling, PostRenderer, None, Pod:
		return nil
	case Values:
		return validatePaths(d.Values)
	}
	return fmt.Errorf("%q must be one of %s, %s, %s, %s or %s", d.Form, Pod, Scheduling, Values, PostRenderer, None)
}

// validatePaths checks each path and its part, and that no path lies inside another.
func validatePaths(places map[string]Part) error {
	if len(places) == 0 || len(places) > maxPaths {
		return fmt.Errorf("values: 1 to %d paths are required, such as nodeSelector: nodeSelector", maxPaths)
	}

	stepsByPath := make(map[string][]string, len(places))
	for _, path := range slices.Sorted(maps.Keys(places)) {
		part := places[path]
		if !slices.Contains([]Part{NodeSelector, Affinity, NodeAffinity, Tolerations}, part) {
			return fmt.Errorf("values[%s]: %q must be one of %s, %s, %s or %s", path, part, NodeSelector, Affinity, NodeAffinity, Tolerations)
		}
		steps := splitPath(path)
		if len(steps) > maxPathDepth || slices.Contains(steps, "") || strings.ContainsAny(path, "[]") {
			return fmt.Errorf("values[%s]: invalid path (example: controller.nodeSelector)", path)
		}
		stepsByPath[path] = steps
	}

	for path, steps := range stepsByPath {
		for other, otherSteps := range stepsByPath {
			isPrefix := len(otherSteps) <= len(steps) && slices.Equal(otherSteps, steps[:len(otherSteps)])
			if other != path && isPrefix {
				return fmt.Errorf("values[%s]: the path is nested inside %s", path, other)
			}
		}
	}
	return nil
}

// splitPath splits a path into its unescaped keys.
func splitPath(path string) []string {
	const escapedDot = "\x00" // stands for \. while the path is split
	steps := strings.Split(strings.ReplaceAll(path, `\.`, escapedDot), ".")
	for i := range steps {
		steps[i] = strings.ReplaceAll(steps[i], escapedDot, ".")
	}
	return steps
}

// joinPath is the inverse of splitPath.
func joinPath(steps []string) string {
	escaped := make([]string, len(steps))
	for i, step := range steps {
		escaped[i] = strings.ReplaceAll(step, ".", `\.`)
	}
	return strings.Join(escaped, ".")
}

// podAdvice is the annotation that selects the Pod form, which works for any chart.
const podAdvice = FormAnnotation + ": " + string(Pod)

// ClosedSchemaAdvice tells the user what to do when a chart's values schema rejects SchedulingKey.
const ClosedSchemaAdvice = "the chart's values schema rejects " + SchedulingKey + ", so the release cannot be installed; set the annotation " +
	podAdvice + ", or " + string(Values) + ", " + string(PostRenderer) + " or " + string(None) + "; see affinityctl deliver --chart DIR"

// Error reports an invalid annotation on a release.
type Error struct {
	Annotation string
	Err        error
}

func (e *Error) Error() string { return e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }
