package envtest

import (
	"context"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// classWithFinalizers returns a class with the server's finalizer and another one.
func classWithFinalizers(name string) *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{}
	class.Name, class.Finalizers = name, []string{"example.org/other", "affinity.cozystack.io/in-use"}
	class.Labels = map[string]string{"team": "a"}
	class.Spec.NodeSelector = map[string]string{"zone": "dc1"}
	return class
}

func TestClassFinalizerPolicy_ServerMayChangeOnlyItsFinalizer(t *testing.T) {
	installServerRestrictions(t, classWithFinalizers("probe"))
	t.Cleanup(func() {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
		if err := client.IgnoreNotFound(adminClient(t).Patch(context.Background(), classWithFinalizers("held"), patch)); err != nil {
			t.Error(err)
		}
	})
	createForTest(t, adminClient(t), classWithFinalizers("held"))
	server, somebody := clientAs(t, account, patchers), clientAs(t, "somebody", patchers)
	for _, tt := range []struct{ name, patch, wantErr string }{
		{"removes its finalizer", `{"metadata":{"finalizers":["example.org/other"]}}`, ""},
		{"changes nothing", `{}`, ""},
		{"removes another finalizer", `{"metadata":{"finalizers":["affinity.cozystack.io/in-use"]}}`, "not metadata.finalizers example.org/other"},
		{"adds another finalizer", `{"metadata":{"finalizers":["example.org/other","affinity.cozystack.io/in-use","example.org/more"]}}`, "not metadata.finalizers example.org/more"},
		{"changes the description", `{"spec":{"description":"any node"}}`, "not spec"},
		{"changes the enforcement action", `{"spec":{"enforcementAction":"Audit"}}`, "not spec"},
		{"labels it", `{"metadata":{"labels":{"team":"b"}}}`, "not metadata.labels"},
		{"annotates it", `{"metadata":{"annotations":{"a":"b"}}}`, "not metadata.annotations"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			patch := client.RawPatch(types.MergePatchType, []byte(tt.patch))
			err := server.Patch(t.Context(), classWithFinalizers("held"), patch, client.DryRunAll)
			switch {
			case tt.wantErr == "" && err != nil:
				t.Errorf("rejected: %v", err)
			case tt.wantErr != "" && (!isRestrictionDenial(err) || !strings.Contains(err.Error(), tt.wantErr)):
				t.Errorf("got %v, want an error that contains %q", err, tt.wantErr)
			}
			if err := somebody.Patch(t.Context(), classWithFinalizers("held"), patch, client.DryRunAll); err != nil {
				t.Errorf("another user is denied too: %v", err)
			}
		})
	}
	if err := server.Delete(t.Context(), classWithFinalizers("held"), client.DryRunAll); !isRestrictionDenial(err) {
		t.Errorf("delete: got %v, want a denial", err)
	}
	status := client.RawPatch(types.MergePatchType, []byte(`{"status":{"releases":1}}`))
	if err := server.Status().Patch(t.Context(), classWithFinalizers("held"), status, client.DryRunAll); err != nil {
		t.Errorf("the server may not patch the status: %v", err)
	}
}
