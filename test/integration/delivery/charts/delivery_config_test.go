package charts_test

import (
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// A release is stuck because its schema rejects the derived values. It must recover, without being
// edited, once the platform's configuration turns off delivery for its chart.
func TestDeliveryConfig_UnblocksRelease(t *testing.T) {
	r := release{chart: small + "closed", namespace: "freed", values: map[string]any{"nodeSelector": map[string]any{zone: "dc1"}}}
	if err := cp.CreateNamespace(t.Context(), r.namespace, withoutInjection()); err != nil {
		t.Fatal(err)
	}
	object := r.object()
	object.SetAnnotations(map[string]string{"affinity.cozystack.io/class": "dc1"})
	if err := world.Client.Create(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	r.awaitEvent(t, "SchemaClosed", "HelmRelease", delivery.ClosedSchemaAdvice)

	other := *world
	process, err := other.Process(t.Context(), "other", platform.Options{Values: []string{"deliveries[0].chart=closed,deliveries[0].delivery=none"}})
	objects.Must(t, err)
	objects.Must(t, cp.Run(t.Context(), process))
	objects.Must(t, world.Webhooks(t.Context(), other.URL))
	objects.Must(t, cp.Kill(platform.Server))
	r.awaitRunningIn(t, "dc1")
	objects.Must(t, cp.Restart(t.Context(), platform.Server))
	objects.Must(t, world.Webhooks(t.Context(), world.URL))
	objects.Must(t, cp.Terminate("other"))
}
