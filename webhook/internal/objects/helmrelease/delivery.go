package helmrelease

import (
	"errors"
	"fmt"
	"maps"
	"net/http"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file passes a release's class to its chart, which is called delivery. Package delivery defines the forms in
// which that can be done: through the value _scheduling, through other values, through a post-renderer, or by
// injection into the Pods. The record is an annotation that lists what was delivered, so that it can be undone.
// Start reading at derivation.deliver, which Reviewer.derive calls once the class is known.

// deliveryTarget returns the facts that select the delivery. injected says that injection is on in the release's
// target namespace.
func (req *Request) deliveryTarget(injected bool) delivery.Target {
	values, _ := req.Object.readValues()                    // deliver handles values that are not an object
	hasSchedulingValue := !patch.IsEmpty(values.Scheduling) // set by either the user or the server
	target := delivery.Target{
		Chart:       req.Object.chart(),
		Annotations: map[string]string{},
		Injected:    injected,
		Given:       hasSchedulingValue,
	}
	maps.Copy(target.Annotations, classAnnotations(req.Object.Metadata.Annotations))
	target.Annotations[delivery.RecordAnnotation] = req.deliveryRecord()
	if req.Old == nil {
		return target
	}

	// A _scheduling value in the stored release counts too.
	stored, _ := req.Old.readValues()
	if !patch.IsEmpty(stored.Scheduling) {
		target.Given = true
	}

	// Closed comes from the status. Use that of the stored release, so that both webhooks select the same form: the API
	// server discards the status in a request after mutation.
	target.Closed = req.Old.object(req.Namespace).Release.Closed
	target.InstalledChart = req.InstalledChart
	return target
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
	if err != nil {
		return nil
	}
	if how.Form == delivery.Scheduling || req.Old.deliveredByEarlierConfig(stored.Scheduling) {
		return stored.Scheduling
	}
	return nil
}

// deliver applies the class in the release's delivery form, and sets d.delivered and d.notes. It returns a denial
// if that form is invalid, or cannot be applied to the release's values.
func (d *derivation) deliver(config delivery.Config, injected bool) *verdict.Denial {
	req := d.req
	hasClass := d.derived.Class != ""

	schedulingSetByServer := req.deliveredScheduling(config)
	hasValuesFrom := !patch.IsEmpty(req.Object.Spec.ValuesFrom)
	submitted := delivery.Release{
		Values:        req.Object.Spec.Values,
		PostRenderers: req.Object.Spec.PostRenderers,
		Record:        req.deliveryRecord(),
		Given:         schedulingSetByServer,
		Elsewhere:     hasValuesFrom,
	}
	target := req.deliveryTarget(injected)
	if hasClass {
		submitted.Chart = config.MatchedChart(target)
	}

	// A form that cannot be applied is denied, with two exceptions: the release has no class to deliver, or an update
	// changes neither its class nor its form. The release then keeps what it has.
	how, err := req.Object.deliveryForm(config, target)
	_, valuesAreObject := req.Object.readValues()
	writesValues := how.Form == delivery.Scheduling || how.Form == delivery.Values
	cannotWriteValues := writesValues && !valuesAreObject
	if err != nil || cannotWriteValues {
		nothingChanges := d.inputsUnchanged() && req.sameDelivery() // inputsUnchanged is false for a creation
		switch {
		case !hasClass || nothingChanges:
			d.delivered = submitted
			return nil
		case err != nil:
			return malformedDelivery(err)
		}
		return valuesNotObject(req.Object)
	}

	d.delivered, d.notes = how.Deliver(submitted, d.scheduling)

	// The class is delivered. Three of the forms need an extra step or a warning.
	old := req.Old
	switch how.Form {
	case delivery.PostRenderer:
		// The generated patches differ between versions of the server, and Flux would upgrade the release for that alone.
		// Keep the stored ones, unless the release has failed.
		if old != nil && !old.failed() {
			d.delivered = d.delivered.KeepPatches(delivery.Release{
				Values: old.Spec.Values, PostRenderers: old.Spec.PostRenderers, Record: old.Metadata.Annotations[delivery.RecordAnnotation],
			})
		}
	case delivery.Scheduling:
		// Closed means that the chart's values schema has rejected the key _scheduling. Unlike deliveryTarget, this can
		// read the status in the request: only the validating webhook returns the notes, and by then the API server has
		// replaced that status with the stored one.
		if hasClass && req.Object.object(req.Namespace).Release.Closed {
			d.notes = append(d.notes, delivery.ClosedSchemaAdvice)
		}
	case delivery.Pod:
		if hasClass && old != nil && old.storedClass().Class != d.derived.Class {
			d.notes = append(d.notes, fmt.Sprintf("AffinityClass %q applies to new Pods only; running Pods move when they are recreated, for example by kubectl rollout restart", d.derived.Class))
		}
	}
	return nil
}

// sameDelivery reports whether an update keeps the annotations that select the delivery form. req.Old must not be nil.
func (req *Request) sameDelivery() bool {
	before, after := req.Old.Metadata.Annotations, req.Object.Metadata.Annotations
	return before[delivery.FormAnnotation] == after[delivery.FormAnnotation] && before[delivery.ValuesAnnotation] == after[delivery.ValuesAnnotation]
}

// malformedDelivery is the denial for an invalid delivery annotation.
func malformedDelivery(err error) *verdict.Denial {
	field := "metadata.annotations"
	if invalid, ok := errors.AsType[*delivery.Error](err); ok {
		field = "metadata.annotations[" + invalid.Annotation + "]"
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

// valuesNotObject is the denial for values to which no key can be added.
func valuesNotObject(h *HelmRelease) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassMalformed, Code: http.StatusBadRequest, Cause: verdict.CauseClass, Field: "spec.values",
		Problem: fmt.Sprintf("spec.values: it is %s, but must be an object so that %s can be added", classref.DescribeJSONKind(h.Spec.Values), delivery.SchedulingKey),
		Fixes:   verdict.ByUser("make it an object, or set the annotation " + delivery.FormAnnotation + ": none")}
}
