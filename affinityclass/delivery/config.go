package delivery

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/lineage"
)

// This file defines the server settings for delivery: how an AffinityClass is passed to each Helm
// chart.
//
// Select chooses the delivery for a release. Outdated compares that choice with what the release has
// received, which the release's record (RecordAnnotation) shows. For and Differs are shorter forms of those
// two, for callers that have no complete Target. form.go describes the forms of delivery.

// Config is the server's delivery configuration, which applies to all releases of a chart.
type Config struct {
	Deliveries []ForChart `json:"deliveries"`
	// ValuesFrom lists the kinds of spec.valuesFrom sources that are read to find a release's
	// class. It defaults to ConfigMap.
	ValuesFrom []string `json:"valuesFrom"`
}

// Reads returns ValuesFrom or its default.
func (c *Config) Reads() []string {
	if c.ValuesFrom == nil {
		return []string{"ConfigMap"}
	}
	return c.ValuesFrom
}

// ForChart is the delivery configured for one chart.
type ForChart struct {
	Chart string `json:"chart"`
	Delivery
}

// ReadConfig parses a YAML configuration file. Unknown keys are an error.
func ReadConfig(text []byte) (Config, error) {
	var config Config
	if err := yaml.UnmarshalStrict(text, &config); err != nil {
		return Config{}, err
	}

	for i, kind := range config.ValuesFrom {
		if kind != "ConfigMap" && kind != "Secret" {
			return Config{}, fmt.Errorf("valuesFrom[%d]: %q is neither ConfigMap nor Secret", i, kind)
		}
	}

	for i := range config.Deliveries {
		each := &config.Deliveries[i]
		if each.Chart == "" {
			return Config{}, fmt.Errorf("deliveries[%d].chart: a chart name is required", i)
		}
		if err := each.Validate(); err != nil {
			return Config{}, fmt.Errorf("deliveries[%d].%w", i, err)
		}
	}
	return config, nil
}

// Target holds the facts about a release that select its delivery.
type Target struct {
	Chart          string // from spec.chart or spec.chartRef
	InstalledChart string // from status.history; empty until Helm has stored a revision
	Annotations    map[string]string
	// Injected is true if injection is on in the namespace that the release deploys into.
	Injected bool
	// Given is true if the release's values contain SchedulingKey.
	Given bool
	// Closed is true if the chart's values schema rejects SchedulingKey.
	Closed bool
}

// lookupChart returns the delivery configured for a chart. The release may refer to the chart by
// its name or by a path that ends in its name.
func (c Config) lookupChart(chart string) (Delivery, bool) {
	name := chart[strings.LastIndex(chart, "/")+1:]
	for i := range c.Deliveries {
		entry := &c.Deliveries[i]
		if entry.Chart == chart || entry.Chart == name {
			return entry.Delivery, true
		}
	}
	return Delivery{}, false
}

// MatchedChart returns the name of the installed chart if the configuration has an entry for that name, but
// none for the name in the release's spec. Otherwise it returns "". The two names can differ, because
// spec.chartRef names a source object, and not the chart in it.
//
// The result must be recorded (see Release.Chart). The installed name comes from the release's history, which
// Flux clears whenever it installs the chart again.
//
// That name is known only after Helm has stored a revision. The first install may therefore time out, and a chart
// whose schema rejects _scheduling never gets a revision.
func (c Config) MatchedChart(t Target) string {
	_, matchedBySpec := c.lookupChart(t.Chart)
	if matchedBySpec || len(c.Deliveries) == 0 {
		return ""
	}

	// Without a history, use the recorded name. This runs for each Pod, so the record is parsed only if it has one.
	name := t.InstalledChart
	text := t.Annotations[RecordAnnotation]
	if name == "" && strings.Contains(text, `"chart":`) {
		name = readRecord(text).Chart
	}

	if _, found := c.lookupChart(name); !found {
		return ""
	}
	return name
}

// For is Select for a release of which only the chart and the annotations are known.
func (c Config) For(chart string, annotations map[string]string) (Delivery, error) {
	return c.Select(Target{Chart: chart, Annotations: annotations})
}

// Select returns the delivery for a release. Its annotations take precedence over the configuration
// for its chart. The default is Scheduling. Where injection is on, the default is Pod, except for a
// chart that already receives SchedulingKey. The error is an *Error.
func (c Config) Select(t Target) (Delivery, error) {
	d, configured := c.lookupChart(cmp.Or(c.MatchedChart(t), t.Chart))
	if !configured {
		d.Form = t.defaultForm()
	}

	// Each annotation overrides what comes before it: InjectAnnotation, FormAnnotation, ValuesAnnotation.
	if t.Annotations[InjectAnnotation] == "false" {
		d = Delivery{Form: None}
	}
	form := t.Annotations[FormAnnotation]
	if form != "" {
		d.Form = Form(form)
	}

	// ValuesAnnotation implies the Values form, unless FormAnnotation selects another.
	paths := t.Annotations[ValuesAnnotation]
	allowsValues := form == "" || d.Form == Values
	if paths != "" && allowsValues {
		d = Delivery{Form: Values}
		if err := d.readValuesAnnotation(paths); err != nil {
			return d, &Error{ValuesAnnotation, err}
		}
	}

	if err := d.Validate(); err != nil {
		return d, &Error{FormAnnotation, err}
	}
	return d, nil
}

// defaultForm returns the form for a chart that has no configured delivery.
func (t Target) defaultForm() Form {
	acceptsScheduling := t.Given && !t.Closed // the release has SchedulingKey, and the chart's schema allows it
	if t.Injected && !acceptsScheduling {
		return Pod
	}
	return Scheduling
}

// readValuesAnnotation sets d.Values from the value of ValuesAnnotation, and validates it.
func (d *Delivery) readValuesAnnotation(text string) error {
	if len(text) > maxRecordBytes {
		return fmt.Errorf("the value has %d bytes, but the limit is %d", len(text), maxRecordBytes)
	}

	converted, err := bounded.YAMLToJSONStrict([]byte(text))
	if err == nil {
		err = json.Unmarshal(converted, &d.Values)
	}
	if err != nil {
		return fmt.Errorf("the value must be a YAML map from values paths to parts: %w", err)
	}
	return d.Validate()
}

// Outdated reports whether a release's class appears to have been delivered differently from how it
// would be delivered now. False positives are possible; call Deliver for an exact answer.
func (c Config) Outdated(t Target) bool {
	want, err := c.Select(t)
	if err != nil {
		return false
	}

	text := t.Annotations[RecordAnnotation]
	have := readRecord(text)
	if have.Chart != c.MatchedChart(t) {
		return true // the chart's name has to be added to the record, changed or removed
	}

	// A record may hold only the chart's name, and then shows no delivery.
	onlyChart := have.Chart != "" && isNull(have.Class)
	recorded := text != "" && !onlyChart
	hasSchedulingValue := t.Given
	viaValues := len(have.Places) > 0
	viaPostRenderer := recorded && !viaValues

	// A release is outdated unless it has exactly what the wanted form leaves on it:
	//   - Scheduling leaves the value of SchedulingKey, and no record.
	//   - None and Pod leave nothing.
	//   - PostRenderer leaves a record without paths.
	//   - Values leaves a record with paths.
	switch want.Form {
	case Scheduling:
		return !hasSchedulingValue || recorded
	case None, Pod:
		return hasSchedulingValue || recorded
	case PostRenderer:
		return hasSchedulingValue || !viaPostRenderer
	default: // Values
		return hasSchedulingValue || !viaValues || !have.hasExactly(want.Values)
	}
}

// hasExactly reports whether the record lists these paths and no others.
func (r *record) hasExactly(places map[string]Part) bool {
	matched := 0
	for _, p := range r.Places {
		if p.Preferred {
			continue // an affinity path has an extra entry for its preferred terms
		}
		if places[joinPath(p.Path)] != p.Part {
			return false
		}
		matched++
	}
	return matched == len(places)
}

// DeliversToPods reports whether a release's class is delivered by injection.
func (c Config) DeliversToPods(release *lineage.Object) bool {
	how, err := c.Select(Target{Chart: release.Release.Chart, InstalledChart: release.Release.InstalledChart, Annotations: release.Annotations})
	return err == nil && how.Form == Pod
}
