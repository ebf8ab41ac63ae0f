package helmrelease

import (
	"errors"
	"fmt"
	"maps"
	"net/http"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// deliveryTarget returns the facts that select the delivery. The status comes from the stored
// release, because the API server discards the one in a request after mutation.
func (req *Request) deliveryTarget(injected bool) delivery.Target {
	values, _ := req.Object.readValues()
	t := delivery.Target{Chart: req.Object.chart(), Annotations: map[string]string{}, Injected: injected, Given: !patch.IsEmpty(values.Scheduling)}
	maps.Copy(t.Annotations, classAnnotations(req.Object.Metadata.Annotations))
	t.Annotations[delivery.RecordAnnotation] = req.deliveryRecord()
	if old := req.Old; old != nil {
		stored, _ := old.readValues()
		t.Given, t.Closed = t.Given || !patch.IsEmpty(stored.Scheduling), old.object(req.Namespace).Release.Closed
		t.InstalledChart = req.InstalledChart
	}
	return t
}

// deliveryRecord returns the record of what was delivered. It falls back to the stored release,
// because a client that replaces the whole object may drop the annotation.
func (req *Request) deliveryRecord() string {
	record := req.Object.Metadata.Annotations[delivery.RecordAnnotation]
	if record == "" && req.Old != nil {
		record = req.Old.Metadata.Annotations[delivery.RecordAnnotation]
	}
	return record
}

// deliveredScheduling returns the _scheduling value that the server set on the stored release. It is
// empty if there is none or the user wrote it.
func (req *Request) deliveredScheduling(config delivery.Config) jsontext.Value {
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

// deliver applies the class in the release's delivery form. An invalid form is denied only if the
// update introduces it. Otherwise the release keeps what it has.
func (d *derivation) deliver(config delivery.Config, injected bool) *verdict.Denial {
	have := delivery.Release{
		Values: d.req.Object.Spec.Values, PostRenderers: d.req.Object.Spec.PostRenderers,
		Record: d.req.deliveryRecord(), Given: d.req.deliveredScheduling(config), Elsewhere: !patch.IsEmpty(d.req.Object.Spec.ValuesFrom),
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

func (req *Request) sameDelivery() bool {
	before, after := req.Old.Metadata.Annotations, req.Object.Metadata.Annotations
	return before[delivery.FormAnnotation] == after[delivery.FormAnnotation] && before[delivery.ValuesAnnotation] == after[delivery.ValuesAnnotation]
}

func malformedDelivery(err error) *verdict.Denial {
	var wrong *delivery.Error
	field := "metadata.annotations"
	if errors.As(err, &wrong) {
		field = "metadata.annotations[" + wrong.Annotation + "]"
	}
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassMalformed, Code: http.StatusBadRequest, Cause: verdict.CauseClass, Field: field,
		Problem: field + ": " + message.Clip(err.Error()), Fixes: verdict.ByUser("fix or remove the annotation")}
}

// deliveryWarnings returns the delivery notes as warnings.
func (d *derivation) deliveryWarnings(title string) []string {
	var warnings []string
	for _, note := range d.notes {
		warnings = append(warnings, message.Clip(fmt.Sprintf("%s: %s", title, note)))
	}
	return warnings
}

func valuesNotObject(h *HelmRelease) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassMalformed, Code: http.StatusBadRequest, Cause: verdict.CauseClass, Field: "spec.values",
		Problem: fmt.Sprintf("spec.values: it is %s, but must be an object so that %s can be added", classref.DescribeJSONKind(h.Spec.Values), delivery.SchedulingKey),
		Fixes:   verdict.ByUser("make it an object, or set the annotation " + delivery.FormAnnotation + ": none")}
}
