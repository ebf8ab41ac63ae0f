package envtest

import (
	"context"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// warnings collects the warnings that a client receives.
type warnings struct {
	mu    sync.Mutex
	texts []string
}

func (w *warnings) HandleWarningHeaderWithContext(_ context.Context, _ int, _ string, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.texts = append(w.texts, text)
}

func (w *warnings) take() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	told := strings.Join(w.texts, "\n")
	w.texts = nil
	return told
}

// createInvalidModeNamespace creates a namespace with an invalid mode before the policy is
// installed.
func createInvalidModeNamespace(t *testing.T, name string) *corev1.Namespace {
	t.Helper()
	made := namespace(name, map[string]string{enforce: "Deny"})
	if err := adminClient(t).Create(t.Context(), made); err != nil {
		t.Fatal(err)
	}
	return made
}

func TestNamespaceMode_InvalidValueIsRejected(t *testing.T) {
	root, existing := adminClient(t), createInvalidModeNamespace(t, "mode-standing")
	installPolicies(t)
	for _, tt := range []struct {
		mode    string
		wantErr bool
	}{{"Deny", true}, {"deni", true}, {"", true}, {"off", true}, {"deny", false}, {"warn", false}, {"audit", false}} {
		err := root.Create(t.Context(), namespace("mode-new", map[string]string{enforce: tt.mode}), client.DryRunAll)
		if refused := apierrors.IsForbidden(err) && strings.Contains(err.Error(), "is invalid: it must be audit, deny or warn"); refused != tt.wantErr || !refused && err != nil {
			t.Errorf("%q: got %v", tt.mode, err)
		}
	}
	existing.Labels["team"] = "a"
	if err := root.Update(t.Context(), existing); err != nil {
		t.Errorf("changing another label while the mode is invalid: %v", err)
	}
	existing.Labels[enforce] = "deni"
	if err := root.Update(t.Context(), existing); !apierrors.IsForbidden(err) {
		t.Errorf("changing one invalid mode to another: %v", err)
	}
}

func TestNamespaceMode_ExistingInvalidValueWarns(t *testing.T) {
	createInvalidModeNamespace(t, "mode-warned")
	installPolicies(t)
	told := &warnings{}
	writer := rest.CopyConfig(config)
	writer.WarningHandlerWithContext = told
	c := newClient(t, writer)
	write := func(in string) string {
		object := &corev1.ConfigMap{}
		object.Namespace, object.GenerateName = in, "a-"
		if err := c.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
		return told.take()
	}
	harness.Holds(t, "a write is warned", func() bool {
		return strings.Contains(write("mode-warned"), "has an invalid value, which counts as deny")
	})
	if said := write("default"); said != "" {
		t.Errorf("elsewhere: %s", said)
	}
}
