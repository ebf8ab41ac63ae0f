package scan

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// storeRelease sends a release through admission, if its namespace is governed, and stores the result
// in the State. It does not store a release that admission denies.
func storeRelease(ctx context.Context, evaluator *evaluate.Evaluator, w write) (r remarks, _ error) {
	text := w.sent.JSON
	mode, governed := evaluator.ModeOf(w.sent.Object.Namespace)
	if governed {
		mutated, v, err := w.admitRelease(ctx, evaluator, mode)
		if err != nil {
			return r, err
		}

		switch v.Kind {
		case review.Denied:
			return remarks{rejected: []string{v.Message}}, nil
		case review.Unknown:
			r.notes = append(r.notes, fmt.Sprintf("cannot determine whether %s is admitted: %s", w.sent.Object, v.Message))
		}
		text = mutated
	}

	release := &unstructured.Unstructured{}
	if err := release.UnmarshalJSON(text); err != nil {
		return r, err
	}
	stored := &unstructured.Unstructured{}
	if w.stored != nil {
		if err := stored.UnmarshalJSON(w.stored.JSON); err != nil {
			return r, err
		}
	}

	// Keep the status. A new generation makes the scan assume that Flux has yet to render the chart with the new class, so
	// increment it only if the chart gets other input.
	release.SetNamespace(w.sent.Object.Namespace)
	release.Object["status"] = stored.Object["status"]
	release.SetGeneration(stored.GetGeneration())
	isNew := w.stored == nil && release.Object["spec"] != nil
	if isNew || !equality.Semantic.DeepEqual(chartInput(stored), chartInput(release)) {
		release.SetGeneration(stored.GetGeneration() + 1)
		r.add(describeUpgrade(w.sent.Object, stored, release))
	}
	return r, evaluator.State.Set(state.HelmRelease, release)
}

// describeUpgrade says what is not known about a release whose chart gets other input. Only rendering the chart would
// show what that does to its Pods. If only the class changes, describeRedeliveries decides after the scan.
func describeUpgrade(object *lineage.Object, stored, release *unstructured.Unstructured) remarks {
	isNew := stored.GetName() == ""
	before, after := chartInput(stored), chartInput(release)
	if isSuspended, _ := after["suspend"].(bool); isSuspended { // to suspend a release changes no Pod, unlike resuming it
		before["suspend"] = true
	}
	changesClass := stored.GetLabels()[policy.ClassLabel] != release.GetLabels()[policy.ClassLabel]

	switch {
	case isNew || !equality.Semantic.DeepEqual(withoutDelivery(before, stored), withoutDelivery(after, release)):
		const format = "the chart of %s was not rendered. For a full answer, pass the output of helm template in its place"
		return remarks{notes: []string{fmt.Sprintf(format, object)}}
	case changesClass && !equality.Semantic.DeepEqual(before, after):
		return remarks{redelivered: []*lineage.Object{object}}
	}
	return remarks{}
}

// describeRedeliveries returns a note for each of the releases whose Pods depend on its chart for their new class.
//
// The scan predicts those Pods as if the chart followed the class. But a Pod does not show whether its selector comes from
// the class or from the chart's own values. In the second case it keeps the selector and violates the new class, because
// injection does not overwrite a selector either.
func describeRedeliveries(after *admit.Admission, releases []*lineage.Object) (notes []string) {
	for _, release := range releases {
		name := inventory.ReleaseName(release)
		reliesOnChart := func(w *admit.Workload) bool {
			return inventory.ReleaseName(w.Release) == name && slices.ContainsFunc(w.Items, after.ReliesOnChart)
		}
		if slices.ContainsFunc(after.Workloads, reliesOnChart) {
			const format = "the chart of %s was not rendered, so its Pods may not follow the change of class. To find out, run affinityctl check -f FILE --charts DIR --classes FILE"
			notes = append(notes, fmt.Sprintf(format, release))
		}
	}
	return notes
}

// chartInput returns the spec of a release without the name of its class, and without the fields that are known to change
// no Pod.
func chartInput(release *unstructured.Unstructured) map[string]any {
	spec := map[string]any{}
	if own, isMap := release.Object["spec"].(map[string]any); isMap {
		maps.Copy(spec, own)
	}

	values, _ := spec["values"].(map[string]any)
	values = maps.Clone(values)
	delete(values, "affinityClass")
	spec["values"] = values

	for _, key := range []string{"interval", "timeout", "maxHistory", "dependsOn"} {
		delete(spec, key)
	}
	return spec
}

// withoutDelivery returns a copy of the chartInput of a release, without the constraints of its delivered class.
func withoutDelivery(input map[string]any, release *unstructured.Unstructured) map[string]any {
	// Delivering no class reverts the recorded delivery. The fields come from JSON, so they can be encoded and decoded.
	delivered := delivery.Release{Record: release.GetAnnotations()[delivery.RecordAnnotation]}
	delivered.Values, _ = json.Marshal(input["values"])
	delivered.PostRenderers, _ = json.Marshal(input["postRenderers"])
	restored, _ := (&delivery.Delivery{Form: delivery.Scheduling}).Deliver(delivered, nil)

	var values map[string]any
	var postRenderers []any
	_, _ = json.Unmarshal(restored.Values, &values), json.Unmarshal(restored.PostRenderers, &postRenderers)
	input = maps.Clone(input)
	input["values"], input["postRenderers"] = values, postRenderers
	return input
}

// admitRelease runs the mutating and then the validating review of a release. It returns the mutated release in JSON,
// and the verdict.
func (w *write) admitRelease(ctx context.Context, evaluator *evaluate.Evaluator, mode policy.Mode) ([]byte, review.Verdict, error) {
	text := w.sent.JSON
	request, err := w.releaseRequest(text, mode)
	if err != nil {
		return nil, review.Verdict{}, err
	}

	patch := evaluator.ReviewerFor(request.Namespace).CompleteRelease(ctx, request)
	if len(patch) > 0 {
		text, err = podrequest.Patched(text, patch)
		if err != nil {
			return nil, review.Verdict{}, err
		}
	}

	// The validating review sees the mutated release.
	request, err = w.releaseRequest(text, mode)
	if err != nil {
		return nil, review.Verdict{}, err
	}
	v := evaluator.RunReview(request.Namespace, func(r *review.Reviewer) review.Verdict { return r.Release(ctx, request) })
	return text, v, nil
}

// releaseRequest returns the request that creates or updates the release with the JSON in text.
func (w *write) releaseRequest(text []byte, mode policy.Mode) (*review.ReleaseRequest, error) {
	request := &review.ReleaseRequest{Namespace: w.sent.Object.Namespace, Mode: mode, Object: &review.HelmRelease{}}
	if w.stored != nil {
		request.InstalledChart = w.stored.Object.Release.InstalledChart
		request.Old = &review.HelmRelease{}
		if err := json.Unmarshal(w.stored.JSON, request.Old); err != nil {
			return nil, err
		}
	}
	return request, json.Unmarshal(text, request.Object)
}
