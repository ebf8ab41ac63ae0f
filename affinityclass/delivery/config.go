package delivery

import (
	"fmt"
	"strings"

	"github.com/go-json-experiment/json"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file defines the server settings for delivery: how an AffinityClass is passed to each Helm
// chart.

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

// lookupChart returns the delivery configured for a chart. The release may refer to the chart by
// its name or by a path that ends in its name.
func (c Config) lookupChart(chart string) (Delivery, bool) {
	name := chart[strings.LastIndex(chart, "/")+1:]
	for i := range c.Deliveries {
		if each := &c.Deliveries[i]; each.Chart == chart || each.Chart == name {
			return each.Delivery, true
		}
	}
	return Delivery{Form: Scheduling}, false
}

// For returns the delivery for a release. Its annotations take precedence over the configuration
// for its chart, and the default is Scheduling. The error is an *Error.
func (c Config) For(chart string, annotations map[string]string) (Delivery, error) {
	d, _ := c.lookupChart(chart)
	if annotations[InjectAnnotation] == "false" {
		d = Delivery{Form: None}
	}
	form, places := annotations[FormAnnotation], annotations[ValuesAnnotation]
	if form != "" {
		d.Form = Form(form)
	}
	if places != "" && (form == "" || d.Form == Values) {
		d = Delivery{Form: Values}
		if len(places) > maxRecordBytes {
			return d, &Error{ValuesAnnotation, fmt.Errorf("the value has %d bytes, but the limit is %d", len(places), maxRecordBytes)}
		}
		written, err := bounded.YAMLToJSONStrict([]byte(places))
		if err == nil {
			err = json.Unmarshal(written, &d.Values)
		}
		if err != nil {
			return d, &Error{ValuesAnnotation, fmt.Errorf("the value must be a YAML map from values paths to parts: %w", err)}
		}
		if err := d.Validate(); err != nil {
			return d, &Error{ValuesAnnotation, err}
		}
	}
	if err := d.Validate(); err != nil {
		return d, &Error{FormAnnotation, err}
	}
	return d, nil
}

// Differs reports whether a release's class appears to have been delivered differently from how it
// would be delivered now. given is whether its values contain SchedulingKey. False positives are
// possible; call Deliver for an exact answer.
func (c Config) Differs(chart string, annotations map[string]string, given bool) bool {
	want, err := c.For(chart, annotations)
	if err != nil {
		return false
	}
	text := annotations[RecordAnnotation]
	have := readRecord(text)
	switch want.Form {
	case Scheduling:
		return !given || text != ""
	case None, Pod:
		return given || text != ""
	case PostRenderer:
		return given || text == "" || len(have.Places) > 0
	}
	return given || len(have.Places) == 0 || !have.hasExactly(want.Values)
}

// hasExactly reports whether the record lists these paths and no others.
func (r *record) hasExactly(places map[string]Part) bool {
	left := len(places)
	for _, p := range r.Places {
		path := joinPath(p.Path)
		if places[path] != p.Part {
			return false
		}
		left--
	}
	return left == 0
}
