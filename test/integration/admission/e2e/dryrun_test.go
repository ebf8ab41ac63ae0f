package e2e_test

import (
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// A server writes Events in the order of its denials. Once the second denial has its Event, an Event
// for the earlier dry run would exist too.
func TestDryRun_DeniedWithoutEvent(t *testing.T) {
	t.Parallel()
	ns := governed(t, "rehearsal")
	w := deploy(t, release{ns, "play", "dc1"})
	rehearsed, played := w.pod(), w.pod()
	rehearsed.Name, played.Name = "rehearsed", "played"
	log := openAuditLog(t)

	_, errOut, err := kubectl(t, toManifest(t, rehearsed), "create", "--dry-run=server", "-f", "-")
	if err == nil || !strings.Contains(errOut, "Pod rehearsal/rehearsed (Bucket play)") {
		t.Errorf("kubectl create --dry-run=server: %v\n%s", err, errOut)
	}
	if got := onlyReason(log.podCreations(t, ns)); got != "ContractBroken" {
		t.Errorf("the dry run has reason %q", got)
	}
	if err := env.Client.Create(t.Context(), played); !apierrors.IsForbidden(err) {
		t.Fatalf("a Pod that breaks the contract: %v", err)
	}
	awaitEvent(t, ns, func(e *corev1.Event) bool { return strings.Contains(e.Message, "rehearsal/played") })
	for _, event := range eventsIn(t, ns) {
		if strings.Contains(event.Message, "rehearsal/rehearsed") {
			t.Errorf("the dry run left an Event: %s", event.Message)
		}
	}
}

// toManifest serializes an object, with its kind, as input for kubectl.
func toManifest(t *testing.T, object client.Object) string {
	t.Helper()
	kinds, _, err := scheme.Scheme.ObjectKinds(object)
	if err != nil {
		t.Fatal(err)
	}
	object.GetObjectKind().SetGroupVersionKind(kinds[0])
	text, err := json.Marshal(object)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
