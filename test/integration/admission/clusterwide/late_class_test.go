package clusterwide_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	// lateClass selects the nodes spare and edge, of which edge has a taint.
	lateClass = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: late},
spec: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [spare, edge]}]}], tolerations: [{key: edge, operator: Exists}]}}`
	clientSideApply = "kubectl apply -f -"
)

func namingClass(class, manifest string) string {
	return withMetadata(manifest, "annotations: {affinity.cozystack.io/class: "+class+"}")
}

// awaitDenial waits until the controller of a workload has reported a denial.
func (c cluster) awaitDenial(t *testing.T, namespace, name string) {
	t.Helper()
	c.await(t, 0, "denied the request", "", "kubectl get events -n "+namespace+" --field-selector=reason=FailedCreate,involvedObject.name="+name)
}

// prolongBackoff changes a workload often. Each change causes a failed sync, and doubles the controller's delay.
func (c cluster) prolongBackoff(t *testing.T, kind, namespace, name string) *metav1.PartialObjectMetadata {
	t.Helper()
	object := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	object.APIVersion, object.Kind = "apps/v1", kind
	if kind == "ReplicationController" {
		object.APIVersion = "v1"
	}
	for change := range 50 {
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{"change":"%d"}}}`, change)
		objects.Must(t, c.Client.Patch(t.Context(), object.DeepCopy(), client.RawPatch(types.MergePatchType, patch)))
	}
	return object
}

func TestLateClass_StartsTheWaitingWorkloads(t *testing.T) {
	c := start(t)
	edge := node("edge", "edge")
	edge.Taints = []corev1.Taint{{Key: "edge", Effect: corev1.TaintEffectNoSchedule}}
	objects.Must(t, c.ControlPlane.AddNodes(t.Context(), []controlplane.NodeSpec{edge}))

	const onSpare = "nodeSelector: {pool: spare}"
	namespaces := map[string]string{"plain": "", "strict": "labels: {affinity.cozystack.io/enforce: deny}"}
	for namespace, metadata := range namespaces {
		c.createNamespace(t, namespace, metadata)
		for _, kind := range []string{"ReplicaSet", "ReplicationController", "StatefulSet"} {
			name := strings.ToLower(kind)
			c.expect(t, 0, "created", namingClass("late", workload(kind, namespace, name, onSpare)), create)
			c.awaitDenial(t, namespace, name)
			c.prolongBackoff(t, kind, namespace, name)
		}
	}

	// Without its class, the DaemonSet unseen selects no node, so it has no Event. The DaemonSet moved runs in another class.
	c.createNamespace(t, "restricted", "annotations: {affinity.cozystack.io/allowed-classes: late}")
	daemonSets := []struct {
		namespace, name, manifest, apply string
		nodes                            []string
	}{
		{"plain", "agent", namingClass("late", workload("DaemonSet", "plain", "agent", "tolerations: [{key: own, operator: Exists}]")), clientSideApply, []string{"edge", "spare"}},
		{"strict", "agent", namingClass("late", workload("DaemonSet", "strict", "agent", "tolerations: [{key: own, operator: Exists}]")), "kubectl apply --server-side -f -", []string{"edge", "spare"}},
		{"plain", "unseen", namingClass("late", workload("DaemonSet", "plain", "unseen", "nodeSelector: {pool: edge}")), clientSideApply, []string{"edge"}},
		{"restricted", "agent", workload("DaemonSet", "restricted", "agent", ""), clientSideApply, []string{"spare"}},
	}
	for _, set := range daemonSets {
		c.expect(t, 0, set.name, set.manifest, set.apply)
	}
	c.expect(t, 0, "created", namingClass("general", workload("DaemonSet", "plain", "moved", "")), clientSideApply)
	c.awaitNodes(t, "plain", "moved", "general")
	c.expect(t, 0, "configured", namingClass("late", workload("DaemonSet", "plain", "moved", "")), clientSideApply)

	c.expect(t, 0, "created", lateClass, create)
	for namespace := range namespaces {
		for _, name := range []string{"replicaset", "replicationcontroller", "statefulset"} {
			c.awaitNodes(t, namespace, name, "spare")
		}
	}
	for _, set := range daemonSets {
		generation := "kubectl get daemonset -o jsonpath={.metadata.generation} -n " + set.namespace + " " + set.name
		c.await(t, 0, "^2$", "", generation)
		c.awaitNodes(t, set.namespace, set.name, set.nodes...)
		c.expect(t, 0, set.name, set.manifest, set.apply)
		c.expect(t, 0, "^2$", "", generation)
	}

	t.Run("a DaemonSet keeps the Pods that its class would delete", func(t *testing.T) {
		harness.Holds(t, "the leader has checked the DaemonSet", func() bool {
			log, err := os.ReadFile(filepath.Join(c.ControlPlane.Dir(), platform.Server+".log"))
			objects.Must(t, err)
			return strings.Contains(string(log), "the class would delete running Pods")
		})
		c.expect(t, 0, "^1$", "", "kubectl get daemonset moved -n plain -o jsonpath={.metadata.generation}")
	})
	t.Run("a misspelled class costs a rollout only maxUnavailable Pods", func(t *testing.T) {
		const state = "kubectl get daemonset agent -n strict -o jsonpath={.metadata.generation}/{.status.observedGeneration}/{.status.numberReady}"
		c.await(t, 0, "^2/2/2$", "", state)
		misspelled := namingClass("laet", workload("DaemonSet", "strict", "agent", "tolerations: [{key: own, operator: Exists}]"))
		c.expect(t, 0, "applied", misspelled, serverSideApply)
		c.expect(t, 0, "^2/2/2$", "", state)

		c.expect(t, 0, "restarted", "", "kubectl rollout restart daemonset agent -n strict")
		c.await(t, 0, `laet.* not found`, "", "kubectl get events -n strict --field-selector=involvedObject.name=agent")
		c.await(t, 0, "^3/3/1$", "", state)
	})
	t.Run("a DaemonSet that is restored before its class follows that class", func(t *testing.T) {
		const class = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: restored}, spec: {nodeSelector: {pool: %s}}}"
		c.expect(t, 0, "created", fmt.Sprintf(class, "general"), create)
		_, dump := c.run(t, namingClass("restored", workload("DaemonSet", "plain", "restored", "")), dryRun+" -o json")
		dump = dump[strings.Index(dump, "{"):]
		c.expect(t, 0, "deleted", "", "kubectl delete affinityclass restored")

		c.expect(t, 0, "created", dump, create)
		c.awaitDenial(t, "plain", "restored")
		c.expect(t, 0, "created", fmt.Sprintf(class, "spare"), create)
		c.awaitNodes(t, "plain", "restored", "spare")
	})
	t.Run("the server can change nothing else", func(t *testing.T) { checkDaemonSetPatches(t, c) })
}

func checkDaemonSetPatches(t *testing.T, c cluster) {
	config, err := c.ControlPlane.ConfigFor(platform.Account)
	objects.Must(t, err)
	server, err := client.New(config, client.Options{})
	objects.Must(t, err)
	try := func(namespace, patch, want string) error {
		set := &appsv1.DaemonSet{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "agent"}}
		err := server.Patch(t.Context(), set, client.RawPatch(types.MergePatchType, []byte(patch)), client.DryRunAll)
		if !strings.Contains(fmt.Sprint(err), want) {
			return fmt.Errorf("the server's patch %s: got %v, want %q", patch, err, want)
		}
		return nil
	}

	const ofPlacement = `{"spec":{"template":{"spec":{"nodeSelector":{"a":"b"}}}}}`
	others := []string{
		`{"metadata":{"labels":{"a":"b"}}}`,
		`{"metadata":{"annotations":{"affinity.cozystack.io/class":"general"}}}`,
		`{"spec":{"minReadySeconds":9}}`,
		`{"spec":{"template":{"metadata":{"labels":{"a":"b"}}}}}`,
		`{"spec":{"template":{"metadata":{"annotations":{"a":"b"}}}}}`,
		`{"spec":{"template":{"spec":{"containers":[{"name":"c","image":"other"}]}}}}`,
		`{"spec":{"template":{"spec":{"affinity":{"podAffinity":{}}}}}}`,
	}
	for _, patch := range append(others, ofPlacement) {
		objects.Must(t, try("plain", patch, "nothing of a DaemonSet"))
	}

	// Without the webhook, a patch stands in for the response of a compromised server.
	c.expect(t, 0, "deleted", "", "kubectl delete mutatingwebhookconfiguration 0-affinity-webhook-release-touch")
	harness.Eventually(t, func() error { return try("plain", ofPlacement, "<nil>") })
	for _, patch := range others {
		objects.Must(t, try("plain", patch, "only the node constraints"))
	}
	c.expect(t, 0, "created", workload("DaemonSet", "kube-system", "agent", ""), create)
	objects.Must(t, try("kube-system", ofPlacement, "excluded namespace"))

	controller := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: "plain", Name: "replicationcontroller"}}
	controller.APIVersion, controller.Kind = "v1", "ReplicationController"
	for _, patch := range []string{`{"status":{"observedGeneration":9}}`, `{"status":{"observedGeneration":null},"metadata":{"labels":{"a":"b"}}}`} {
		err := server.Status().Patch(t.Context(), controller, client.RawPatch(types.MergePatchType, []byte(patch)))
		if !strings.Contains(fmt.Sprint(err), "may only clear") {
			t.Errorf("the server's patch %s of a ReplicationController: got %v, want a denial by the guard", patch, err)
		}
	}
}
