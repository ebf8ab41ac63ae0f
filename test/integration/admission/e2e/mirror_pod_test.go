package e2e_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/lineage"
)

// Anyone can set the mirror annotation, so a mirror Pod skips evaluation only if a node creates it.
func TestMirrorPod_EvaluatedUnlessCreatedByNode(t *testing.T) {
	t.Parallel()
	ns := governed(t, "mirrors")
	w := deploy(t, release{ns, "static", "dc2"})
	var node corev1.Node
	if err := env.Client.Get(t.Context(), client.ObjectKey{Name: "dc1-a"}, &node); err != nil {
		t.Fatal(err)
	}
	mirror := w.pod()
	mirror.Name = "static-dc1-a"
	mirror.Annotations = map[string]string{lineage.AnnotationMirrorPod: "x"}
	mirror.Spec.NodeName = node.Name
	log := openAuditLog(t)

	err := env.Client.Create(t.Context(), mirror.DeepCopy(), client.DryRunAll)
	if !apierrors.IsForbidden(err) || onlyReason(log.podCreations(t, ns)) != "ContractBroken" {
		t.Errorf("a user's mirror Pod: %v, audit %v", err, log.podCreations(t, ns))
	}

	byNode := openAuditLog(t)
	mirror.OwnerReferences = append(mirror.OwnerReferences, owner("v1", "Node", node.Name, node.UID))
	mirror.OwnerReferences[0].Controller = new(true)
	if err := nodeClient(t, node.Name).Create(t.Context(), mirror, client.DryRunAll); err != nil {
		t.Errorf("a node's mirror Pod: %v", err)
	}
	if got := byNode.podCreations(t, ns); len(got) != 1 || len(got[0]) != 0 {
		t.Errorf("a node's mirror Pod was evaluated: %v", got)
	}
}

// onlyReason returns the reason of the only review, or "" unless there is exactly one.
func onlyReason(reviewed []map[string]string) string {
	if len(reviewed) != 1 {
		return ""
	}
	return reviewed[0]["reason"]
}

// nodeClient returns a client that authenticates as the node's kubelet.
func nodeClient(t *testing.T, node string) client.Client {
	t.Helper()
	config, err := cp.ConfigFor("system:node:"+node, "system:nodes")
	if err != nil {
		t.Fatal(err)
	}
	kubelet, err := client.New(config, client.Options{Scheme: scheme.Scheme, Mapper: env.Client.RESTMapper()})
	if err != nil {
		t.Fatal(err)
	}
	return kubelet
}
