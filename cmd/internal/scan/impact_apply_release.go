package scan

import (
	"context"
	"fmt"
	"maps"
	"reflect"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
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

	// Like the API server, keep the status, and increment the generation if the spec changes.
	release.SetNamespace(w.sent.Object.Namespace)
	release.Object["status"] = stored.Object["status"]
	release.SetGeneration(stored.GetGeneration())
	if !reflect.DeepEqual(release.Object["spec"], stored.Object["spec"]) {
		release.SetGeneration(stored.GetGeneration() + 1)
		r.add(describeUpgrade(w.sent.Object, stored, release))
	}
	return r, evaluator.State.Set(state.HelmRelease, release)
}

// describeUpgrade says what is not known about a release whose spec changes. The scan predicts a change of its class from
// its present Pods. What any other input does to those Pods, only rendering the chart would show.
func describeUpgrade(object *lineage.Object, stored, release *unstructured.Unstructured) remarks {
	isNew := stored.GetName() == ""
	before, after := chartInput(stored), chartInput(release)
	if isSuspended, _ := after["suspend"].(bool); isSuspended { // to suspend a release changes no Pod, unlike resuming it
		before["suspend"] = true
	}

	switch {
	case isNew || !equality.Semantic.DeepEqual(before, after):
		const format = "the chart of %s was not rendered. For a full answer, pass the output of helm template in its place"
		return remarks{notes: []string{fmt.Sprintf(format, object)}}
	case stored.GetLabels()[policy.ClassLabel] != release.GetLabels()[policy.ClassLabel]:
		const format = "Flux will upgrade %s. Its chart was not rendered; run affinityctl check --chart DIR --classes FILE --class CLASS to see whether its Pods satisfy the class"
		return remarks{caveats: []string{fmt.Sprintf(format, object)}}
	}
	return remarks{}
}

// chartInput returns the spec of a release without its class, and without the fields that are known to change no Pod.
func chartInput(release *unstructured.Unstructured) map[string]any {
	spec := map[string]any{}
	if own, isMap := release.Object["spec"].(map[string]any); isMap {
		maps.Copy(spec, own)
	}

	// Delivering no class reverts the recorded delivery. The fields come from JSON, so they can be encoded and decoded.
	delivered := delivery.Release{Record: release.GetAnnotations()[delivery.RecordAnnotation]}
	delivered.Values, _ = json.Marshal(spec["values"])
	delivered.PostRenderers, _ = json.Marshal(spec["postRenderers"])
	restored, _ := (&delivery.Delivery{Form: delivery.Scheduling}).Deliver(delivered, nil)

	var values map[string]any
	var postRenderers []any
	_, _ = json.Unmarshal(restored.Values, &values), json.Unmarshal(restored.PostRenderers, &postRenderers)
	delete(values, "affinityClass")
	spec["values"], spec["postRenderers"] = values, postRenderers

	for _, key := range []string{"interval", "timeout", "maxHistory", "dependsOn"} {
		delete(spec, key)
	}
	return spec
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
