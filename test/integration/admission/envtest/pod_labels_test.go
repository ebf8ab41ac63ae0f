package envtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/entries"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// withoutPodLabels are the helm arguments that turn Pod labels off and inject platform namespaces.
const withoutPodLabels = "--set=" + entries.LabelledOnly + ",podLabels=false,platformNamespaces.inject=true,platformNamespaces.labelKey=" + platform

// injectionCases lists governed namespaces, and whether classes are injected there.
var injectionCases = []struct {
	labels   map[string]string
	injected bool
}{
	{map[string]string{enforce: "deny"}, false},
	{map[string]string{enforce: "deny", inject: "false"}, false},
	{map[string]string{enforce: "deny", inject: "true"}, true},
	{map[string]string{platform: "a"}, true},
	{map[string]string{platform: "a", enforce: "deny"}, true},
	{map[string]string{platform: "a", inject: "true"}, true},
	{map[string]string{platform: "a", inject: "false"}, false},
}

func TestPodLabelsOff_MutatesOnlyWhereNeeded(t *testing.T) {
	root := adminClient(t)
	seen := installRecordingWebhook(t, root, withoutPodLabels)
	for i, tt := range injectionCases {
		name := fmt.Sprintf("unlabelled-pods-%d", i)
		ensureNamespace(t, root, name, tt.labels)
		seen.take()
		if err := root.Create(t.Context(), newPod(name, false), client.DryRunAll); err != nil {
			t.Fatal(err)
		}
		want := []string{validate}
		if tt.injected {
			want = []string{mutate, validate}
		}
		if diff := cmp.Diff(want, seen.take()); diff != "" {
			t.Errorf("%v: reviews (-want +got):\n%s", tt.labels, diff)
		}
		if err := root.Create(t.Context(), withBinaryAffinity(newPod(name, false)), client.DryRunAll); err != nil {
			t.Fatal(err)
		}
		if got := seen.take(); len(got) == 0 || got[0] != mutate {
			t.Errorf("%v: a Pod with binary affinity went to %v", tt.labels, got)
		}
	}
}

func TestPodLabelsOff_RejectsPodDeliveryWithoutInjection(t *testing.T) {
	root := adminClient(t)
	policies, err := decodeObjects(renderChart(t, withoutPodLabels, "--show-only", "templates/policy/pod-delivery.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range policies {
		createForTest(t, root, object)
	}
	create := func(namespace, delivery string) error {
		release := objects.Release(namespace, "web", map[string]any{"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "web"}})
		release.SetAnnotations(map[string]string{"affinity.cozystack.io/delivery": delivery})
		return root.Create(t.Context(), release, client.DryRunAll)
	}
	for i, tt := range injectionCases {
		name := fmt.Sprintf("pod-delivery-%d", i)
		ensureNamespace(t, root, name, tt.labels)
		harness.Eventually(t, func() error {
			err := create(name, "pod")
			rejected := apierrors.IsForbidden(err) && strings.Contains(err.Error(), "podLabels=false")
			if tt.injected && err != nil || !tt.injected && !rejected {
				return fmt.Errorf("%v: got %v", tt.labels, err)
			}
			return create(name, "none")
		})
	}
}
