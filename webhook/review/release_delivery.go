package review

import (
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

// how is the way in which the release is given its class. Another cluster is given none.
func (h *HelmRelease) how(config delivery.Config) (delivery.Delivery, error) {
	if h.remote() {
		return delivery.Delivery{Form: delivery.None}, nil
	}
	chart := h.Spec.Chart.Spec.Chart
	if chart == "" {
		chart = h.Spec.ChartRef.Name
	}
	return config.For(chart, h.Metadata.Annotations)
}

// record is what was delivered to the release. A client that writes the whole of it may
// have left that out.
func (req *ReleaseRequest) record() string {
	record := req.Object.Metadata.Annotations[delivery.RecordAnnotation]
	if record == "" && req.Old != nil {
		record = req.Old.Metadata.Annotations[delivery.RecordAnnotation]
	}
	return record
}

// given is the _scheduling that the stored release was given; empty for none, and where
// it was left to its writer.
func (req *ReleaseRequest) given(config delivery.Config) jsontext.Value {
	if req.Old == nil {
		return nil
	}
	stored, _ := req.Old.readValues()
	how, err := req.Old.how(config)
	if err != nil || how.Form != delivery.Scheduling && !req.Old.givenBefore(stored.Scheduling) {
		return nil
	}
	return stored.Scheduling
}

// givenBefore says whether a release that says nothing of its delivery has its class from a
// time when the platform had it delivered as _scheduling.
func (h *HelmRelease) givenBefore(scheduling jsontext.Value) bool {
	notes := h.Metadata.Annotations
	var given struct {
		AffinityClass string `json:"affinityClass"`
	}
	return notes[delivery.FormAnnotation] == "" && notes[delivery.InjectAnnotation] == "" && !empty(scheduling) &&
		json.Unmarshal(scheduling, &given) == nil && given.AffinityClass != "" && given.AffinityClass == h.derived().Class
}

// deliver finds how the release is to have its class, and gives it. What is wrong with
// that is a denial where it is asked anew; else the release keeps what it has.
func (d *derivation) deliver(config delivery.Config) *denial {
	have := delivery.Release{
		Values: d.req.Object.Spec.Values, PostRenderers: d.req.Object.Spec.PostRenderers,
		Record: d.req.record(), Given: d.req.given(config), Elsewhere: !empty(d.req.Object.Spec.ValuesFrom),
	}
	how, err := d.req.Object.how(config)
	_, object := d.req.Object.readValues()
	wrong := err != nil || !object && (how.Form == delivery.Scheduling || how.Form == delivery.Values)
	switch {
	case !wrong:
		d.given, d.notes = how.Deliver(have, d.scheduling)
		if how.Form == delivery.Scheduling && d.derived.Class != "" && d.req.Object.object("").Release.Closed {
			d.notes = append(d.notes, delivery.ClosedSchemaAdvice)
		}
		return nil
	case d.derived.Class == "" || d.unchanged() && d.req.sameDelivery():
		d.given = have
		return nil
	case err != nil:
		return malformedDelivery(err)
	default:
		return valuesNoObject(d.req.Object)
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
		what: field + ": " + clip(err.Error()), todo: "mend it, or leave it out"}
}

// Below a path of so many bytes or keys a value is replaced whole: each layer reads all below it
// again, and each operation repeats the path.
const longestPath, deepestPath = 256, 24

// changes are the operations that make one value of another at a path. Only what differs
// is named.
func changes(path string, before, after jsontext.Value) []PatchOp {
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
	if !was || !is || len(path) > longestPath || strings.Count(path, "/") > deepestPath {
		return []PatchOp{{Op: "add", Path: path, Value: after}}
	}
	all := maps.Clone(old)
	maps.Copy(all, updated)
	var ops []PatchOp
	for _, key := range slices.Sorted(maps.Keys(all)) {
		ops = append(ops, changes(pathOf(path, key), old[key], updated[key])...)
	}
	return ops
}

// told are the notes of the delivery, as warnings.
func (d *derivation) told(title string) []string {
	var warnings []string
	for _, note := range d.notes {
		warnings = append(warnings, clip(fmt.Sprintf("%s: %s", title, note)))
	}
	return warnings
}
