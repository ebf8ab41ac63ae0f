package fault_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// checkResponse returns an error unless the Pod was denied with the code, and text is its reason and
// class or a part of its message.
// Code 0 expects an admitted Pod, with text as the reason audit annotation.
func checkResponse(got reply, code int32, text string) error {
	switch {
	case got.AdmissionResponse == nil:
		return fmt.Errorf("no answer: %d %s", got.status, got.body)
	case code == 0 && got.Allowed && got.AuditAnnotations["reason"] == text:
		return nil
	case code != 0 && !got.Allowed && got.Result.Code == code && strings.TrimSpace(got.AuditAnnotations["reason"]+" "+got.AuditAnnotations["class"]) == text:
		return nil
	case code != 0 && !got.Allowed && got.Result.Code == code && strings.Contains(got.Result.Message, text):
		return nil
	}
	return fmt.Errorf("got %s, want %d and %q", got.body, code, text)
}

// A hand-written owner reference does not get a Pod out of its class.
func TestOwnerWalk_ForgedOwnerReferences(t *testing.T) {
	mainServer().requireNoRestart(t)
	namespace, next := createGovernedNamespace(t, "by-hand"), createGovernedNamespace(t, "by-hand-next")
	mine, other := createApp(t, namespace, "mine"), app{namespace: namespace, name: "other", class: "dc2"}.deploy(t)
	theirs := createApp(t, next, "theirs")
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "own"}}
	mustCreate(t, account)
	const nowhere = "an owner reference leads to no such object"
	for _, test := range []struct {
		name   string
		owner  metav1.OwnerReference
		q      podKind
		code   int32
		text   string
		reason string
	}{
		{"the real owner", mine.owner, good, 0, "ContractKept", ""},
		{"the owner of another app", other.owner, good, 403, "ContractBroken dc2", "the class of that app applies"},
		{"an owner in another namespace", theirs.owner, good, 409, nowhere, "owners are looked up in the Pod's namespace"},
		{"a local name with a foreign UID", ownerRef("apps/v1", "ReplicaSet", "mine", theirs.owner.UID), good, 409, nowhere, ""},
		{"a ServiceAccount", ownerRef("v1", "ServiceAccount", "own", account.UID), good, 403, "kind ServiceAccount may not be read", "the server has no RBAC permission for it"},
		{"a Secret", ownerRef("v1", "Secret", "own", "own"), good, 403, "Secrets are never read", ""},
		{"an unknown kind", ownerRef("example.org/v1", "Ghost", "own", "own"), good, 403, "kind Ghost.example.org is not served", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			a := mine
			a.owner = test.owner
			through := startLoad(t, dryRunSender(a))
			through.waitForMore(t, 2, test.q, outcomeForCode(test.code))
			through.stop()
			if err := checkResponse(reviewPod(t, installed.URL, a.pod(test.q)), test.code, test.text); err != nil {
				t.Errorf("%v (%s)", err, test.reason)
			}
		})
	}
}

// Anyone can write a Flux label, so it counts only if the release deploys into the Pod's namespace.
func TestOwnerWalk_ForgedFluxLabels(t *testing.T) {
	namespace, next := createGovernedNamespace(t, "flux-label"), createNamespace(t, "flux-label-next", nil)
	here, down := createApp(t, namespace, "here"), createApp(t, next, "away")
	into := app{namespace: next, name: "into", class: "dc2"}
	release := into.release()
	release.Object["spec"].(map[string]any)["targetNamespace"] = namespace
	mustCreate(t, release)
	gone := here
	gone.name = "gone"
	for _, test := range []struct {
		name string
		of   app
		code int32
		text string
	}{
		{"a release in this namespace", here, 403, "ContractBroken dc1"},
		{"a release elsewhere that deploys here", into, 403, "ContractBroken dc2"},
		{"a release elsewhere", down, 0, "NoRelease"},
		{"a missing release", gone, 0, "NoRelease"},
	} {
		t.Run(test.name, func(t *testing.T) {
			pod := reference{test.of, namespace}.podWithFluxLabels(t)
			if err := checkResponse(reviewPod(t, installed.URL, pod), test.code, test.text); err != nil {
				t.Error(err)
			}
			if got, message := createPod(t.Context(), pod, client.DryRunAll); got != outcomeForCode(test.code) {
				t.Errorf("through the API server it was %s: %s", got, message)
			}
		})
	}
}

func outcomeForCode(code int32) outcome {
	if code == 0 {
		return admitted
	}
	return denied(code)
}

// When an admin grants access to an owner kind, the server uses it without a restart.
func TestOwnerWalk_ForbiddenKindWorksOnceGranted(t *testing.T) {
	mainServer().requireNoRestart(t)
	namespace := createTwoClassNamespace(t, "forbidden-kind")
	a := createApp(t, namespace, "held")
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "held", Labels: a.fluxLabels()}}
	mustCreate(t, account)
	a.owner = ownerRef("v1", "ServiceAccount", account.Name, account.UID)
	l := startLoad(t, reviewSender(installed.URL, a))
	l.waitForMore(t, 3, good, denied(http.StatusForbidden))
	role := extraOwnerKindsRole()
	mustCreate(t, role)
	l.waitForMore(t, 3, good, admitted)
	l.stop()
	l.checkInvariants(t, denied(http.StatusForbidden))
	if err := checkResponse(reviewPod(t, installed.URL, a.pod(bad)), 403, "ContractBroken dc1"); err != nil {
		t.Error(err)
	}
	objects.Must(t, installed.Client.Delete(t.Context(), role))
}

func TestOwnerWalk_CyclesAndLongChains(t *testing.T) {
	mainServer().requireNoRestart(t)
	namespace := createTwoClassNamespace(t, "chains")
	a := createApp(t, namespace, "app")
	chain := []metav1.OwnerReference{a.owner}
	for i := range 15 {
		chain = append(chain, createChainLink(t, a, fmt.Sprintf("hop-%d", i), chain[len(chain)-1]))
	}
	for hops, code := range map[int]int32{14: 0, 15: 409} { // The release adds one more hop.
		long := a
		long.owner = chain[hops]
		l := startLoad(t, reviewSender(installed.URL, long))
		l.waitForMore(t, 2, good, outcomeForCode(code))
		l.stop()
		l.checkInvariants(t, denied(409))
	}

	one := createChainLink(t, a, "one", chain[1])
	two := createChainLink(t, a, "two", one)
	var set appsv1.ReplicaSet
	objects.Must(t, installed.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "one"}, &set))
	patch := client.MergeFrom(set.DeepCopy()) // An update could conflict with the controller.
	set.OwnerReferences = []metav1.OwnerReference{two}
	objects.Must(t, installed.Client.Patch(t.Context(), &set, patch))
	cyclic := a
	cyclic.owner = two
	if err := checkResponse(reviewPod(t, installed.URL, cyclic.pod(good)), 409, "the owner references form a cycle"); err != nil {
		t.Error(err)
	}
}

// createChainLink creates an unlabelled ReplicaSet with the given owner and returns a reference to it.
func createChainLink(t *testing.T, a app, name string, above metav1.OwnerReference) metav1.OwnerReference {
	t.Helper()
	set := a.replicaSet(name)
	set.Labels, set.OwnerReferences = nil, []metav1.OwnerReference{above}
	mustCreate(t, set)
	return replicaSetRef(set)
}
