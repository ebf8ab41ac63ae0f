package delivery

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The annotations of a HelmRelease that have to do with delivery. The first two are a
// user's.
const (
	// FormAnnotation is a Form.
	FormAnnotation = "affinity.cozystack.io/delivery"
	// ValuesAnnotation is a YAML map from places in the values to the Part that each takes.
	ValuesAnnotation = "affinity.cozystack.io/values"
	// RecordAnnotation is what was delivered, and what stood there before.
	RecordAnnotation = "affinity.cozystack.io/delivered"
	// InjectAnnotation with the value "false" is the older name of the form None.
	InjectAnnotation = "affinity.cozystack.io/inject-values"
)

// Form is how a class reaches a chart.
type Form string

// The forms.
const (
	Scheduling   Form = "scheduling"   // as _scheduling among the values, for charts with cozy-lib
	Values       Form = "values"       // at places in the values that the chart has by itself
	PostRenderer Form = "postRenderer" // in what the chart has rendered
	None         Form = "none"
)

// Part is what of a class a place takes.
type Part string

// The parts, named as the fields of a Pod spec whose form they have.
const (
	NodeSelector Part = "nodeSelector"
	Affinity     Part = "affinity"
	NodeAffinity Part = "nodeAffinity"
	Tolerations  Part = "tolerations"
)

// Delivery is a form with what it needs.
type Delivery struct {
	Form Form `json:"delivery"`
	// Values are the places of the form Values. A place is a path of keys joined by dots; a
	// dot inside a key is written \. as for helm --set.
	Values map[string]Part `json:"values,omitempty"`
}

// Bounds of what a user may write: each place costs work at every change of a release.
const (
	maxPlaces = 128
	maxSteps  = 16
)

// Validate says what is wrong with a delivery, with the key of the place.
func (d *Delivery) Validate() error {
	switch d.Form {
	case Scheduling, PostRenderer, None:
		return nil
	case Values:
		return validatePlaces(d.Values)
	}
	return fmt.Errorf("%q is none of %s, %s, %s and %s", d.Form, Scheduling, Values, PostRenderer, None)
}

func validatePlaces(places map[string]Part) error {
	if len(places) == 0 || len(places) > maxPlaces {
		return fmt.Errorf("values: name 1 to %d places, such as nodeSelector: nodeSelector", maxPlaces)
	}
	paths := make(map[string][]string, len(places))
	for _, place := range slices.Sorted(maps.Keys(places)) {
		if !slices.Contains([]Part{NodeSelector, Affinity, NodeAffinity, Tolerations}, places[place]) {
			return fmt.Errorf("values[%s]: %q is none of %s, %s, %s and %s", place, places[place], NodeSelector, Affinity, NodeAffinity, Tolerations)
		}
		steps := splitPath(place)
		if len(steps) > maxSteps || slices.Contains(steps, "") || strings.ContainsAny(place, "[]") {
			return fmt.Errorf("values[%s]: it is no path such as controller.nodeSelector", place)
		}
		paths[place] = steps
	}
	for place, steps := range paths {
		for other, above := range paths {
			if other != place && len(above) <= len(steps) && slices.Equal(above, steps[:len(above)]) {
				return fmt.Errorf("values[%s]: it is inside of %s", place, other)
			}
		}
	}
	return nil
}

// splitPath gives the keys of a path.
func splitPath(path string) []string {
	const dot = "\x00"
	steps := strings.Split(strings.ReplaceAll(path, `\.`, dot), ".")
	for i := range steps {
		steps[i] = strings.ReplaceAll(steps[i], dot, ".")
	}
	return steps
}

// joinPath is the path of these keys.
func joinPath(steps []string) string {
	escaped := make([]string, len(steps))
	for i, step := range steps {
		escaped[i] = strings.ReplaceAll(step, ".", `\.`)
	}
	return strings.Join(escaped, ".")
}

// ClosedSchemaAdvice is what to do about a chart whose schema of values refuses SchedulingKey.
const ClosedSchemaAdvice = "the schema of its chart refuses " + SchedulingKey + " among the values, so that it cannot be installed in a class; deliver the class in another form, by the annotation " +
	FormAnnotation + ": " + string(Values) + ", " + string(PostRenderer) + " or " + string(None) + "; affinityctl deliver proposes one"

// Error is about an annotation of a release.
type Error struct {
	Annotation string
	Err        error
}

func (e *Error) Error() string { return e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }
