package delivery

import (
	"fmt"
	"strings"

	"github.com/go-json-experiment/json"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Config is how the platform has classes delivered, for all releases of a chart.
type Config struct {
	Deliveries []ForChart `json:"deliveries"`
	// ValuesFrom are the kinds that are read for a class which a release names in what it
	// takes values from; without the key, ConfigMap alone.
	ValuesFrom []string `json:"valuesFrom"`
}

// Reads are the kinds of ValuesFrom, or the default.
func (c *Config) Reads() []string {
	if c.ValuesFrom == nil {
		return []string{"ConfigMap"}
	}
	return c.ValuesFrom
}

// ForChart is the delivery for a chart by name.
type ForChart struct {
	Chart string `json:"chart"`
	Delivery
}

// ReadConfig reads a configuration file in YAML. A key that is not known is an error.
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
			return Config{}, fmt.Errorf("deliveries[%d].chart: name the chart", i)
		}
		if err := each.Validate(); err != nil {
			return Config{}, fmt.Errorf("deliveries[%d].%w", i, err)
		}
	}
	return config, nil
}

// of is the delivery for a chart. A chart is named as a release names it, by a name or by
// a path that ends in it.
func (c Config) of(chart string) (Delivery, bool) {
	name := chart[strings.LastIndex(chart, "/")+1:]
	for i := range c.Deliveries {
		if each := &c.Deliveries[i]; each.Chart == chart || each.Chart == name {
			return each.Delivery, true
		}
	}
	return Delivery{Form: Scheduling}, false
}

// For is the delivery that the annotations of a release ask for, or else the
// configuration for its chart, or else Scheduling. The error is an *Error.
func (c Config) For(chart string, annotations map[string]string) (Delivery, error) {
	d, _ := c.of(chart)
	if annotations[InjectAnnotation] == "false" {
		d = Delivery{Form: None}
	}
	form, places := annotations[FormAnnotation], annotations[ValuesAnnotation]
	if form != "" {
		d.Form = Form(form)
	}
	if places != "" && (form == "" || d.Form == Values) {
		d = Delivery{Form: Values}
		if len(places) > maxRecord {
			return d, &Error{ValuesAnnotation, fmt.Errorf("it has %d bytes, and no more than %d are read", len(places), maxRecord)}
		}
		written, err := bounded.YAMLToJSONStrict([]byte(places))
		if err == nil {
			err = json.Unmarshal(written, &d.Values)
		}
		if err != nil {
			return d, &Error{ValuesAnnotation, fmt.Errorf("it is no map from places to parts: %w", err)}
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

// Differs says whether a class seems to have been delivered otherwise than it would be now,
// to a release of the chart with these annotations; given says that SchedulingKey is among
// its values. It may say so of one that nothing changes of: whoever wants to know delivers.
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
	case None:
		return given || text != ""
	case PostRenderer:
		return given || text == "" || len(have.Places) > 0
	}
	return given || len(have.Places) == 0 || !have.at(want.Values)
}

// at says whether the class went to these places and no others.
func (r *record) at(places map[string]Part) bool {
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
