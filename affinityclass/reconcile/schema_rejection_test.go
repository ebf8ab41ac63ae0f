package reconcile

import (
	"strings"
	"testing"

	"k8s.io/client-go/tools/record"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// singleRelease returns the same release for every name.
type singleRelease struct{ release *lineage.Object }

func (o singleRelease) Release(string, string) (*lineage.Object, bool) { return o.release, true }

func TestClosedSchemaReconciler_RecordsEvent(t *testing.T) {
	content := func(status, message string) map[string]any {
		return map[string]any{"status": map[string]any{"conditions": []any{map[string]any{"type": "Ready", "status": status, "message": message}}}}
	}
	const helm = "values don't meet the specifications of the schema(s) in the following chart(s):\ntraefik:\n- at '': additional properties '_scheduling' not allowed"
	for _, tt := range []struct {
		name, status, message, class string
		wantEvent                    bool
	}{
		{"refused for the class", "False", helm, "dc1", true},
		{"refused for something else", "False", strings.ReplaceAll(helm, "_scheduling", "replica"), "dc1", false},
		{"a template that fails", "False", "nil pointer evaluating interface {}._scheduling", "dc1", false},
		{"ready", "True", helm, "dc1", false},
		{"without a class", "False", helm, "", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			release := &lineage.Object{GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "web", Release: lineage.ReadRelease(content(tt.status, tt.message))}
			if tt.class != "" {
				release.Labels = map[string]string{policy.ClassLabel: tt.class}
			}
			recorder := record.NewFakeRecorder(1)
			reconciler := &closedSchemaReconciler{singleRelease{release}, recorder}
			if _, err := reconciler.Reconcile(t.Context(), request(release.NamespacedName())); err != nil {
				t.Fatal(err)
			}
			select {
			case event := <-recorder.Events:
				if !tt.wantEvent || !strings.Contains(event, "Warning SchemaClosed "+delivery.ClosedSchemaAdvice) {
					t.Errorf("unexpected Event %s", event)
				}
			default:
				if tt.wantEvent {
					t.Error("no Event was recorded")
				}
			}
		})
	}
}
