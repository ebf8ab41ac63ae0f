package adopt

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file removes from HelmReleases the labels, annotations and values that the server derived.
// The server determines the class of a release, and records it in a label and in annotations. It also delivers
// the class: it edits spec.values or spec.postRenderers, so that the chart puts the class into its Pod templates.

// webhookExitTimeout is how long the API server may take to stop calling the webhooks after the
// enforce label is removed.
const webhookExitTimeout = 15 * time.Second

var errStillGoverned = errors.New("the webhook still derives its class, so the namespace is governed through platformNamespaces; " + platformAdvice)

// findDerivedReleases lists the releases of a namespace that have derived fields.
func findDerivedReleases(ctx context.Context, c client.Client, namespace string) ([]UndoneRelease, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(state.HelmRelease.WithVersion("v2"))
	if err := c.List(ctx, list, client.InNamespace(namespace)); err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list HelmReleases in namespace %s: %w", namespace, err)
	}

	releases := []UndoneRelease{}
	for i := range list.Items {
		undone, err := removeDerived(&list.Items[i])
		if err != nil {
			return nil, fmt.Errorf("HelmRelease %s/%s: %w", namespace, list.Items[i].GetName(), err)
		}
		if len(undone.Fields) > 0 {
			releases = append(releases, undone)
		}
	}
	return releases, nil
}

// undoRelease removes the derived fields of one release. It first repeats the update as a dry run
// until the mutating webhook no longer adds them again.
func undoRelease(ctx context.Context, c client.Client, key client.ObjectKey) error {
	const pollInterval = 500 * time.Millisecond
	const startImmediately = true
	err := wait.PollUntilContextTimeout(ctx, pollInterval, webhookExitTimeout, startImmediately, func(context.Context) (bool, error) {
		release := &unstructured.Unstructured{}
		release.SetGroupVersionKind(state.HelmRelease.WithVersion("v2"))

		var updated bool
		err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			updated = false
			if err := c.Get(ctx, key, release); err != nil {
				return err
			}
			if _, err := removeDerived(release); err != nil {
				return err
			}

			dryRun := release.DeepCopy()
			if err := c.Update(ctx, dryRun, client.DryRunAll); err != nil {
				return err
			}
			derivedAgain, err := removeDerived(dryRun)
			if err != nil {
				return err
			}
			if len(derivedAgain.Fields) > 0 {
				return nil // the API server still calls the webhook, so poll again
			}

			updated = true
			return c.Update(ctx, release)
		})
		return updated, err
	})

	timedOut := wait.Interrupted(err) && ctx.Err() == nil
	if timedOut {
		return errStillGoverned
	}
	return client.IgnoreNotFound(err)
}

// removeDerived removes from a release what the server derived, and restores the user's own values
// where a delivery had changed them. It edits the object in memory and returns what it removed, so callers
// also use it on a copy to find out whether a release has derived fields. A release without the
// class-source annotation was never derived, so its class label and its _scheduling value are the user's.
func removeDerived(release *unstructured.Unstructured) (UndoneRelease, error) {
	undone := UndoneRelease{Name: release.GetName()}
	labels := release.GetLabels()
	annotations := release.GetAnnotations()
	spec, _ := release.Object["spec"].(map[string]any)
	wasDerived := annotations[policy.SourceAnnotation] != ""

	// 1. Work out how the class was delivered, before the metadata that shows it is removed.
	record := annotations[delivery.RecordAnnotation]
	delivered := delivery.Delivery{Form: delivery.None} // with None, step 3 leaves _scheduling alone
	if wasDerived {
		class, _, _ := unstructured.NestedString(spec, "values", delivery.SchedulingKey, "affinityClass")
		// For returns the delivery that the release's annotations choose. Its error can be ignored, because a malformed
		// annotation does not choose None.
		chosen, _ := delivery.Config{}.For("", annotations)
		optedOut := chosen.Form == delivery.None
		// The _scheduling value counts as the server's only if it names the derived class, and the release has
		// not opted out of delivery.
		if class != "" && class == labels[policy.ClassLabel] && !optedOut {
			delivered.Form = delivery.Scheduling
		}
	}

	// 2. Remove the label and the annotations.
	if _, hasLabel := labels[policy.ClassLabel]; hasLabel && wasDerived {
		delete(labels, policy.ClassLabel)
		undone.Fields = append(undone.Fields, "label "+policy.ClassLabel)
	}
	for _, key := range []string{policy.SourceAnnotation, policy.PreviousAnnotation, policy.ResolveAnnotation, delivery.RecordAnnotation} {
		if _, ok := annotations[key]; ok {
			delete(annotations, key)
			undone.Fields = append(undone.Fields, "annotation "+key)
		}
	}
	release.SetLabels(labels)
	release.SetAnnotations(annotations)

	// 3. Take the class out of the spec.
	changed, err := removeDelivery(spec, delivered, record)
	for _, key := range changed {
		undone.Fields = append(undone.Fields, "the class in spec."+key)
		undone.Upgrades = true
	}
	return undone, err
}

// removeDelivery restores the values and post-renderers in the spec of a release, and returns the
// names of the fields that it has changed. record is the annotation in which the delivery was recorded.
func removeDelivery(spec map[string]any, delivered delivery.Delivery, record string) ([]string, error) {
	values, err := marshalField(spec, "values")
	if err != nil {
		return nil, err
	}
	postRenderers, err := marshalField(spec, "postRenderers")
	if err != nil {
		return nil, err
	}

	// Delivering no class (nil) reverts the recorded delivery. The second result is only a list of warnings.
	restored, _ := delivered.Deliver(delivery.Release{Record: record, Values: values, PostRenderers: postRenderers}, nil)
	fields := []struct {
		key  string
		text []byte
	}{{"postRenderers", restored.PostRenderers}, {"values", restored.Values}}

	var changed []string
	for _, field := range fields {
		var value any
		if len(field.text) > 0 {
			if err := utiljson.Unmarshal(field.text, &value); err != nil {
				return changed, fmt.Errorf("spec.%s: %w", field.key, err)
			}
		}
		if equality.Semantic.DeepEqual(value, spec[field.key]) {
			continue
		}

		if value == nil {
			delete(spec, field.key)
		} else {
			spec[field.key] = value
		}
		changed = append(changed, field.key)
	}
	return changed, nil
}

// marshalField returns a field of a spec as JSON, or nil if the spec lacks it.
func marshalField(spec map[string]any, key string) ([]byte, error) {
	value, ok := spec[key]
	if !ok {
		return nil, nil
	}
	text, err := json.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("spec.%s: %w", key, err)
	}
	return text, nil
}
