package install

import (
	"bytes"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// previousChart is release 0.17.0.
const previousChart = "testdata/affinity-webhook-82301120.tgz"

// Only the default values govern this namespace.
const unlabelledNamespace = `
apiVersion: v1
kind: Namespace
metadata:
  name: unlabelled
  annotations: {affinity.cozystack.io/default-class: stream}
`

// defaultProbes returns the probes for an installation without values. They need podstream.Manifests,
// unlabelledNamespace and the reserved class.
func defaultProbes() []podstream.Probe {
	return append(podstream.All(), podstream.Selecting("unlabelled"), podstream.Injected("unlabelled"),
		podstream.Contradicting("unlabelled"), podstream.Intruding(corev1.NamespaceDefault))
}

// The server is the current program throughout. make test-upgrade runs the released one.
func TestLifecycle_DefaultInstallation(t *testing.T) {
	u := startDefaultInstallation(t, previousChart)
	checkRollout(t, "upgrade", "standard", func(u *installer) { u.upgrade(helmProvider) })
	podstream.WaitUntilPodsWouldWait(t, cluster.Client, "unlabelled")
	checkRollout(t, "deny mode", "deny", upgradeWith("--set=platformNamespaces.mode=deny"))
	checkRollout(t, "new certificate", "deny", renewCertificate)
	checkRollout(t, "rollback to the previous release", "standard", func(u *installer) { u.shell("helm rollback " + platform.Server + " 1") })

	checkClassesSurviveUninstall(t, u)
}

// startDefaultInstallation installs a chart without values, starts the current server, and creates the objects that
// defaultProbes need.
func startDefaultInstallation(t *testing.T, chart string) *installer {
	t.Helper()
	u := newInstaller(t)
	u.install(chart, helmProvider)
	finishRollout(t)
	startServer(t)
	u.createEventually(podstream.Manifests + "---" + unlabelledNamespace)
	createReservedClass(t, u)
	waitForMode(t, "standard")
	return u
}

// checkRollout makes a change under load. The change first meets the old replica, which a new one then replaces.
func checkRollout(t *testing.T, name, wantMode string, change func(*installer)) {
	t.Helper()
	checkUnderLoad(t, name, defaultProbes(), change)
	objects.Must(t, cp.Terminate(platform.Server))
	startServer(t)
	finishRollout(t)
	waitForMode(t, wantMode)
}

// waitForMode waits until namespaces without labels have the mode, get their default class, and are kept off
// reserved nodes.
func waitForMode(t *testing.T, mode string) {
	t.Helper()
	podstream.WaitUntilEnforced(t, cluster.Client, []podstream.Probe{podstream.Injected("unlabelled"), podstream.Intruding(corev1.NamespaceDefault)})

	violating := podInZone("unlabelled", "dc1", nil)
	violating.Spec.NodeSelector[corev1.LabelOSStable] = "other"
	// Only deny mode also denies the violating Pod if its owner is missing.
	orphan := violating.DeepCopy()
	orphan.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "gone", UID: "gone"}}

	for pod, isDenied := range map[*corev1.Pod]bool{violating: true, orphan: mode == "deny"} {
		harness.Eventually(t, func() error {
			err := cluster.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)
			if isDenied && !apierrors.IsForbidden(err) && !apierrors.IsConflict(err) {
				return fmt.Errorf("want a denial in %s mode of the Pod with the owners %v, got: %w", mode, pod.OwnerReferences, err)
			}
			if isDenied {
				return nil
			}
			return err
		})
	}
}

// renewCertificate replaces the certificate of the helm provider.
func renewCertificate(u *installer) {
	const name = platform.Server + "-helm-tls"
	before := get(u.t, name, &corev1.Secret{})
	u.kubectl("delete", "secret", name, "--namespace", platform.Namespace)
	u.upgrade("--reuse-values")

	after := get(u.t, name, &corev1.Secret{})
	if bytes.Equal(before.Data[corev1.TLSCertKey], after.Data[corev1.TLSCertKey]) {
		u.t.Error("the certificate has not changed")
	}
}

// checkClassesSurviveUninstall runs each Helm operation that could delete the CRDs.
func checkClassesSurviveUninstall(t *testing.T, u *installer) {
	t.Helper()
	// No finalizer protects this class, because nothing uses it.
	original := get(t, "stream-reserved", &v1alpha1.AffinityClass{})
	for _, command := range []string{
		`helm upgrade affinity-webhook "$CHART" --reuse-values --set=platformNamespaces.mode=standard`,
		`helm upgrade affinity-webhook "$CHART" --reuse-values --set=crds.install=false`,
		`helm upgrade affinity-webhook "$CHART" --reuse-values --set=crds.install=true`,
		`helm uninstall affinity-webhook`,
		`helm install affinity-webhook "$CHART" ` + helmProvider,
		`helm uninstall affinity-webhook`,
	} {
		u.shell(command)
		class := get(t, original.Name, &v1alpha1.AffinityClass{})
		if class.UID != original.UID || class.DeletionTimestamp != nil {
			t.Fatalf("%s has deleted the class", command)
		}
	}

	for _, configuration := range listWebhookConfigurations(t) {
		t.Errorf("the webhook configuration %s still exists after the uninstall", configuration.object.GetName())
	}
}
