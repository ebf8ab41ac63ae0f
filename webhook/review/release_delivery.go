package review

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// chart returns the name by which the release's spec refers to its chart.
func (h *HelmRelease) chart() string { return cmp.Or(h.Spec.Chart.Spec.Chart, h.Spec.ChartRef.Name) }

// deliveryForm returns how the class is delivered to the release's chart. A release that deploys to
// another cluster gets nothing.
func (h *HelmRelease) deliveryForm(config delivery.Config, target delivery.Target) (delivery.Delivery, error) {
	if h.remote() {
		return delivery.Delivery{Form: delivery.None}, nil
	}
	return config.Select(target)
}

// deliveryTarget returns the facts that select the delivery. The status comes from the stored
// release, because the API server discards the one in a request after mutation.
func (req *ReleaseRequest) deliveryTarget(injected bool) delivery.Target {
	values, _ := req.Object.readValues()
	t := delivery.Target{Chart: req.Object.chart(), Annotations: map[string]string{}, Injected: injected, Given: !empty(values.Scheduling)}
	maps.Copy(t.Annotations, classAnnotations(req.Object.Metadata.Annotations))
	t.Annotations[delivery.RecordAnnotation] = req.deliveryRecord()
	if old := req.Old; old != nil {
		stored, _ := old.readValues()
		t.Given, t.Closed = t.Given || !empty(stored.Scheduling), old.object(req.Namespace).Release.Closed
		t.InstalledChart = req.InstalledChart
	}
	return t
}

// deliveryRecord returns the record of what was delivered. It falls back to the stored release,
// because a client that replaces the whole object may drop the annotation.
func (req *ReleaseRequest) deliveryRecord() string {
	record := req.Object.Metadata.Annotations[delivery.RecordAnnotation]
	if record == "" && req.Old != nil {
		record = req.Old.Metadata.Annotations[delivery.RecordAnnotation]
	}
	return record
}

// deliveredScheduling returns the _scheduling value that the server set on the stored release. It is
// empty if there is none or the user wrote it.
func (req *ReleaseRequest) deliveredScheduling(config delivery.Config) jsontext.Value {
	if req.Old == nil {
		return nil
	}
	stored, _ := req.Old.readValues()
	how, err := req.Old.deliveryForm(config, delivery.Target{Chart: req.Old.chart(), Annotations: req.Old.Metadata.Annotations})
	if err != nil || how.Form != delivery.Scheduling && !req.Old.deliveredByEarlierConfig(stored.Scheduling) {
		return nil
	}
	return stored.Scheduling
}

// deliveredByEarlierConfig reports whether the release got _scheduling under an earlier deliveries
// configuration.
func (h *HelmRelease) deliveredByEarlierConfig(scheduling jsontext.Value) bool {
	notes := h.Metadata.Annotations
	var given struct {
		AffinityClass string `json:"affinityClass"`
	}
	return notes[delivery.FormAnnotation] == "" && notes[delivery.InjectAnnotation] == "" && !empty(scheduling) &&
		json.Unmarshal(scheduling, &given) == nil && given.AffinityClass != "" && given.AffinityClass == h.derived().Class
}

// deliver applies the class in the release's delivery form. An invalid form is denied only if the
// update introduces it. Otherwise the release keeps what it has.
func (d *derivation) deliver(config delivery.Config, injected bool) *denial {
	have := delivery.Release{
		Values: d.req.Object.Spec.Values, PostRenderers: d.req.Object.Spec.PostRenderers,
		Record: d.req.deliveryRecord(), Given: d.req.deliveredScheduling(config), Elsewhere: !empty(d.req.Object.Spec.ValuesFrom),
	}
	target := d.req.deliveryTarget(injected)
	if d.derived.Class != "" {
		have.Chart = config.MatchedChart(target)
	}
	how, err := d.req.Object.deliveryForm(config, target)
	_, object := d.req.Object.readValues()
	wrong := err != nil || !object && (how.Form == delivery.Scheduling || how.Form == delivery.Values)
	switch {
	case !wrong:
		d.given, d.notes = how.Deliver(have, d.scheduling)
		if old := d.req.Old; how.Form == delivery.PostRenderer && old != nil && !old.failed() {
			d.given = d.given.KeepPatches(delivery.Release{
				Values: old.Spec.Values, PostRenderers: old.Spec.PostRenderers, Record: old.Metadata.Annotations[delivery.RecordAnnotation],
			})
		}
		if how.Form == delivery.Scheduling && d.derived.Class != "" && d.req.Object.object("").Release.Closed {
			d.notes = append(d.notes, delivery.ClosedSchemaAdvice)
		}
		if how.Form == delivery.Pod && d.derived.Class != "" && d.req.Old != nil && d.req.Old.storedClass().Class != d.derived.Class {
			d.notes = append(d.notes, fmt.Sprintf("AffinityClass %q applies to new Pods only; running Pods move when they are recreated, for example by kubectl rollout restart", d.derived.Class))
		}
		return nil
	case d.derived.Class == "" || d.inputsUnchanged() && d.req.sameDelivery():
		d.given = have
		return nil
	case err != nil:
		return malformedDelivery(err)
	default:
		return valuesNotObject(d.req.Object)
	}
}

func (req *ReleaseRequest) sameDelivery() bool {
	before, after := req.Old.Metadata.Annotations, req.Object.Metadata.Annotations
	return before[delivery.FormAnnotation] == after[delivery.FormAnnotation] && before[delivery.ValuesAnnotation] == after[delivery.ValuesAnnotation]
}

func malformedDelivery(err error) *denial {
	var wrong *delivery.Error
	field := "metadata.annotations"
	if errors.As(err, &wrong) {
		field = "metadata.annotations[" + wrong.Annotation + "]"
	}
	return &denial{kind: Denied, reason: ClassMalformed, code: http.StatusBadRequest, cause: CauseClass, field: field,
		problem: field + ": " + clip(err.Error()), fixes: byUser("fix or remove the annotation")}
}

// Below a path of this many bytes or keys, a value is replaced as a whole. Each level decodes
// everything below it again, and each operation repeats the path.
const maxPathLength, maxPathDepth = 256, 24

// diffJSON returns the patch operations that turn one JSON value into another.
func diffJSON(path string, before, after jsontext.Value) []PatchOp {
	switch {
	case len(before) == 0 && len(after) == 0 || string(before) == string(after):
		return nil
	case len(after) == 0:
		return []PatchOp{{Op: "remove", Path: path}}
	case len(before) == 0 || before.Kind() != '{' || after.Kind() != '{':
		if sameJSON(before, after) && empty(before) == empty(after) && len(before) > 0 {
			return nil
		}
		return []PatchOp{{Op: "add", Path: path, Value: after}}
	}
	old, was := bounded.Fields(before)
	updated, is := bounded.Fields(after)
	if !was || !is || len(path) > maxPathLength || strings.Count(path, "/") > maxPathDepth {
		return []PatchOp{{Op: "add", Path: path, Value: after}}
	}
	all := maps.Clone(old)
	maps.Copy(all, updated)
	var ops []PatchOp
	for _, key := range slices.Sorted(maps.Keys(all)) {
		ops = append(ops, diffJSON(pathOf(path, key), old[key], updated[key])...)
	}
	return ops
}

// deliveryWarnings returns the delivery notes as warnings.
func (d *derivation) deliveryWarnings(title string) []string {
	var warnings []string
	for _, note := range d.notes {
		warnings = append(warnings, clip(fmt.Sprintf("%s: %s", title, note)))
	}
	return warnings
}
