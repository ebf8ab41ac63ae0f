package install

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const tenantLabel = "example.org/tenant"

// A policy that selects a namespace whose Pods are not marked would reject them while the server is healthy.
func TestWait_NoValueLeavesPodsUnmarked(t *testing.T) {
	// An ordinary run turns these values off together, and a long one also tries each alone.
	lessWork := []string{
		"", "server.podLabels=false,gkeAutopilot=true,platformNamespaces.inject=false,reservedNodes.mode=off,excludedNamespaces={shop}",
		"server.podLabels=false", "gkeAutopilot=true", "platformNamespaces.inject=false", "reservedNodes.mode=off",
	}
	lessWork = lessWork[:draws.Size(2, len(lessWork))]
	scopes := []string{
		"platformNamespaces.all=true",
		"platformNamespaces.all=false",
		"platformNamespaces.all=true,platformNamespaces.labelKey=" + tenantLabel,
		"platformNamespaces.all=true,platformNamespaces.labelValues={a},platformNamespaces.labelKey=" + tenantLabel,
		"platformNamespaces.all=false,platformNamespaces.labelKey=" + tenantLabel,
	}

	waiting := 0
	for _, others := range lessWork {
		for _, scope := range scopes {
			for _, mode := range []string{"standard", "warn", "audit", "deny"} {
				values := []string{others, scope, "platformNamespaces.mode=" + mode}
				w := renderWiring(t, values)
				for _, namespace := range namespaceLabelSets() {
					if !w.waits(t, namespace) {
						continue
					}
					waiting++
					if err := w.checkMarks(t, namespace); err != nil {
						t.Errorf("with %v, Pods wait in a namespace with the labels %v, but %v", values, namespace, err)
						break
					}
				}
			}
		}
	}
	if waiting == 0 {
		t.Error("no values make a Pod wait")
	}
}

// namespaceLabelSets returns every combination of the labels that the chart's selectors can read.
func namespaceLabelSets() []labels.Set {
	sets := []labels.Set{{corev1.LabelMetadataName: "web"}}
	for key, values := range map[string][]string{
		corev1.LabelMetadataName: {"shop", platform.Namespace, metav1.NamespaceSystem},
		policy.EnforceLabel:      {"deny", "warn", "audit", "invalid"},
		policy.InjectLabel:       {"true", "false"},
		tenantLabel:              {"a", "b"},
		"cozystack.io/system":    {"true"},
	} {
		for _, base := range slices.Clone(sets) {
			for _, value := range values {
				set := maps.Clone(base)
				set[key] = value
				sets = append(sets, set)
			}
		}
	}
	return sets
}

// wiring holds the parts of a rendered chart that decide which Pods wait, and which are marked.
type wiring struct {
	policies   []admissionv1.ValidatingAdmissionPolicy
	mutating   []admissionv1.MutatingWebhook
	serverArgs []string
}

func renderWiring(t *testing.T, values []string) (w wiring) {
	t.Helper()
	rendered, err := platform.RenderedChart(t.Context(), currentChart, append(values, "crds.install=false"))
	objects.Must(t, err)
	for _, object := range rendered {
		switch kind, name := object.GetKind(), object.GetName(); {
		case kind == "ValidatingAdmissionPolicy" && strings.HasSuffix(name, "-wait-for-server"):
			w.policies = append(w.policies, convert[admissionv1.ValidatingAdmissionPolicy](t, object))
		case kind == "MutatingWebhookConfiguration":
			w.mutating = append(w.mutating, convert[admissionv1.MutatingWebhookConfiguration](t, object).Webhooks...)
		case kind == "Deployment" && name == platform.Server:
			w.serverArgs = convert[appsv1.Deployment](t, object).Spec.Template.Spec.Containers[0].Args
		}
	}
	return w
}

func convert[T any](t *testing.T, object *unstructured.Unstructured) (typed T) {
	t.Helper()
	objects.Must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &typed))
	return typed
}

func selects(t *testing.T, selector *metav1.LabelSelector, namespace labels.Set) bool {
	t.Helper()
	if selector == nil {
		return true
	}
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	objects.Must(t, err)
	return parsed.Matches(namespace)
}

func (w wiring) waits(t *testing.T, namespace labels.Set) bool {
	t.Helper()
	return slices.ContainsFunc(w.policies, func(p admissionv1.ValidatingAdmissionPolicy) bool {
		return selects(t, p.Spec.MatchConstraints.NamespaceSelector, namespace)
	})
}

// checkMarks returns an error unless the server marks the new Pods of the namespace, and can probe it.
func (w wiring) checkMarks(t *testing.T, namespace labels.Set) error {
	t.Helper()
	if !slices.Contains(w.serverArgs, "--wait-for-server") {
		return fmt.Errorf("the server lacks --wait-for-server: %v", w.serverArgs)
	}

	// The policy admits mirror Pods and node agents, so an entry may skip those and no others.
	skipsMore := func(c admissionv1.MatchCondition) bool {
		return !slices.Contains([]string{"not-a-mirror-pod-made-by-a-node", "not-a-node-agent", "a-probe-of-the-leader"}, c.Name)
	}
	for _, path := range []string{"/mutate-pod", "/probe-namespace"} {
		isCalled := slices.ContainsFunc(w.mutating, func(entry admissionv1.MutatingWebhook) bool {
			isOn := len(entry.Rules) > 0 && selects(t, entry.NamespaceSelector, namespace)
			return isOn && strings.HasPrefix(*entry.ClientConfig.Service.Path, path) && !slices.ContainsFunc(entry.MatchConditions, skipsMore)
		})
		if !isCalled {
			return fmt.Errorf("no entry calls %s there", path)
		}
	}
	return nil
}
