package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

const antiAffinityValue = `{"require_without_tag":["a","b","c"],"prefer_without_tag":["d","e"]}`

// antiAffinityKeys returns the tags that the Pod's anti-affinity terms select, in order.
func antiAffinityKeys(pod *corev1.Pod) (keys []string) {
	anti := pod.Spec.Affinity.PodAntiAffinity
	for _, term := range anti.RequiredDuringSchedulingIgnoredDuringExecution {
		keys = append(keys, strings.TrimPrefix(term.LabelSelector.MatchExpressions[0].Key, binaryaffinity.TagPrefix))
	}
	for _, term := range anti.PreferredDuringSchedulingIgnoredDuringExecution {
		keys = append(keys, strings.TrimPrefix(term.PodAffinityTerm.LabelSelector.MatchExpressions[0].Key, binaryaffinity.TagPrefix))
	}
	return keys
}

// userTerm returns an affinity term that does not come from binary affinity.
func userTerm() corev1.PodAffinityTerm {
	return corev1.PodAffinityTerm{TopologyKey: zone, LabelSelector: &metav1.LabelSelector{
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "own", Operator: metav1.LabelSelectorOpExists}}}}
}

// A later webhook reverses the term lists, so the API server invokes our webhook again. Our webhook
// must recognize its terms in any order.
func TestBinaryTerms_NotDuplicatedAfterReordering(t *testing.T) {
	ns := governed(t, "reordered")
	called := laterWebhook{ns, registrationv1.IfNeededReinvocationPolicy, reverseTerms}.start(t)
	harness.Eventually(t, func() error {
		pod := podWithBinaryAffinity(ns, "web", antiAffinityValue)
		pod.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{userTerm()}}}
		if err := env.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
			return err
		}
		if err := called(); err != nil {
			return err
		}
		if diff := cmp.Diff([]string{"c", "b", "a", "own", "e", "d"}, antiAffinityKeys(pod)); diff != "" {
			t.Errorf("the terms, (-want +got):\n%s", diff)
		}
		return nil
	})
}

// reverseTerms returns a patch that reverses both term lists, unless they are already reversed.
func reverseTerms(pod *corev1.Pod) []map[string]any {
	anti := pod.Spec.Affinity.PodAntiAffinity.DeepCopy()
	if antiAffinityKeys(pod)[0] == "c" {
		return nil
	}
	slices.Reverse(anti.RequiredDuringSchedulingIgnoredDuringExecution)
	slices.Reverse(anti.PreferredDuringSchedulingIgnoredDuringExecution)
	return []map[string]any{{"op": "replace", "path": "/spec/affinity/podAntiAffinity", "value": anti}}
}

func removeAffinity(pod *corev1.Pod) []map[string]any {
	if pod.Spec.Affinity == nil {
		return nil
	}
	return []map[string]any{{"op": "remove", "path": "/spec/affinity"}}
}

func TestBinaryTerms_RestoredAfterRemoval(t *testing.T) {
	ns := governed(t, "stripped-once")
	called := laterWebhook{ns, registrationv1.NeverReinvocationPolicy, removeAffinity}.start(t)
	harness.Eventually(t, func() error {
		pod := podWithBinaryAffinity(ns, "web", antiAffinityValue)
		if err := env.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
			return err
		}
		if err := called(); err != nil {
			return err
		}
		if diff := cmp.Diff([]string{"a", "b", "c", "d", "e"}, antiAffinityKeys(pod)); diff != "" {
			t.Errorf("the terms, (-want +got):\n%s", diff)
		}
		return nil
	})
}

// If another webhook removes the terms after our last invocation, a Pod with requirements is denied,
// even in audit mode. A Pod with only preferences is admitted.
func TestBinaryTerms_PodWithoutRequiredTermsIsDenied(t *testing.T) {
	ns := createNamespace(t, "stripped", map[string]string{enforce: "audit"})
	called := laterWebhook{ns, registrationv1.IfNeededReinvocationPolicy, removeAffinity}.start(t)
	pod := podWithBinaryAffinity(ns, "web", antiAffinityValue)
	harness.Eventually(t, func() error {
		err := env.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)
		cause, _ := apierrors.StatusCause(err, verdict.CauseBinary)
		if !apierrors.IsServiceUnavailable(err) || cause.Field != "spec.affinity" {
			return fmt.Errorf("creating the Pod returned %v", err)
		}
		return called()
	})
	if err := env.Client.Create(t.Context(), podWithBinaryAffinity(ns, "free", `{"prefer_with_tag":["a"]}`), client.DryRunAll); err != nil {
		t.Errorf("a Pod that only prefers: %v", err)
	}
}
