package clusterwide_test

import (
	"path/filepath"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func TestWait_LostAccessMisplacesNoPod(t *testing.T) {
	c := startWaiting(t)
	t.Run("the role for owners", c.checkLostRole)
	t.Run("the token", c.checkLostToken)
}

func (c cluster) checkLostRole(t *testing.T) {
	var binding rbacv1.ClusterRoleBinding
	objects.Must(t, c.Client.Get(t.Context(), client.ObjectKey{Name: platform.Server + "-owner-kinds"}, &binding))
	objects.Must(t, c.Client.Delete(t.Context(), &binding))
	c.await(t, 1, "^no", "", "kubectl auth can-i get replicasets --as="+platform.Account)

	c.expect(t, 0, "created", namingClass("spare", workload("Deployment", "guest", "named", "")), create)
	c.await(t, 0, waits, "", "kubectl get events -n guest --field-selector=reason=FailedCreate")
	c.awaitNodes(t, "guest", "named")
	c.expect(t, 1, waits, ownedBy("networking.k8s.io/v1", "Ingress", pod("guest", "p", "")), dryRun)
	c.expect(t, 0, "pool=<general>", pod("guest", "p", ""), selector)

	const cause = "affinity-webhook-owner-kinds is empty or not bound"
	c.await(t, 1, cause+".*helm upgrade", "", "affinityctl status")
	c.expect(t, 1, cause, "", "affinityctl why -n guest deployment/named")

	binding.ObjectMeta = metav1.ObjectMeta{Name: binding.Name}
	objects.Must(t, c.Client.Create(t.Context(), &binding))
	c.awaitNodes(t, "guest", "named", "spare")
	c.await(t, 0, "the server can read the owners", "", "affinityctl status")
}

// checkLostToken recreates the server's ServiceAccount, as a forced sync does.
func (c cluster) checkLostToken(t *testing.T) {
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: platform.Namespace, Name: platform.Server}}
	c.restartWithToken(t, account)
	c.await(t, 0, "it answered a dry run", "", "affinityctl status")

	objects.Must(t, c.Client.Delete(t.Context(), account))
	objects.Must(t, c.Client.Create(t.Context(), account.DeepCopy()))
	c.await(t, 1, "rejects the token.*kubectl rollout restart -n affinity-system deployment/affinity-webhook", "", "affinityctl status")
	c.expect(t, 1, waits, pod("guest", "p", ""), dryRun)

	c.restartWithToken(t, account)
	c.await(t, 0, "it answered a dry run", "", "affinityctl status")
}

// restartWithToken stands for a rollout, in which the kubelet gives each new replica a new token.
func (c cluster) restartWithToken(t *testing.T, account *corev1.ServiceAccount) {
	t.Helper()
	request := &authenticationv1.TokenRequest{}
	objects.Must(t, c.Client.SubResource("token").Create(t.Context(), account, request))

	kubeconfig, err := clientcmd.LoadFromFile(c.ControlPlane.Kubeconfig())
	objects.Must(t, err)
	for name := range kubeconfig.AuthInfos {
		kubeconfig.AuthInfos[name] = &api.AuthInfo{Token: request.Status.Token}
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	objects.Must(t, clientcmd.WriteToFile(*kubeconfig, path))
	objects.Must(t, c.Upgrade(t.Context(), platform.Options{Env: []string{"KUBECONFIG=" + path}}))
}
