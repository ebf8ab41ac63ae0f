// Package nonblocking_test checks on a real control plane that governing a namespace stops nothing
// unrelated to a class: warn and audit never block a Pod, even while the server is down, and deny
// blocks only a Pod that might violate a class.
//
// No operator runs here. Schemaless CRDs with the operators' real names stand in for theirs, and
// the tests create the Pods that the operators would.
package nonblocking_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const zone = "topology.kubernetes.io/zone"

var (
	cp        *controlplane.ControlPlane
	installed *platform.Platform
)

// ownerKind is a custom resource that owns Pods.
type ownerKind struct{ group, kind, plural string }

// defaultKinds are kinds that the chart's default RBAC lets the server read.
var defaultKinds = []ownerKind{
	{"monitoring.coreos.com", "Prometheus", "prometheuses"},
	{"monitoring.coreos.com", "Alertmanager", "alertmanagers"},
	{"argoproj.io", "Rollout", "rollouts"},
	{"argoproj.io", "Workflow", "workflows"},
	{"tekton.dev", "TaskRun", "taskruns"},
	{"keda.sh", "ScaledJob", "scaledjobs"},
	{"serving.knative.dev", "Revision", "revisions"},
	{"ray.io", "RayCluster", "rayclusters"},
	{"sparkoperator.k8s.io", "SparkApplication", "sparkapplications"},
	{"apps.kruise.io", "CloneSet", "clonesets"},
	{"velero.io", "DataUpload", "datauploads"},
	{"acid.zalan.do", "postgresql", "postgresqls"},
	{"backups.cozystack.io", "BackupJob", "backupjobs"},
}

// unknownKind is served, but the server has no RBAC permission for it.
var unknownKind = ownerKind{"example.org", "Widget", "widgets"}

func TestMain(m *testing.M) {
	harness.Main(m, &cp, controlplane.Options{}, func(ctx context.Context) error { return setUp(ctx, platform.Options{}) })
}

func setUp(ctx context.Context, options platform.Options) error {
	var err error
	if installed, err = platform.Install(ctx, cp, options); err != nil {
		return err
	}
	for _, kind := range append([]ownerKind{unknownKind}, defaultKinds...) {
		crd := object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", kind.plural+"."+kind.group)
		if strings.HasSuffix(kind.group, ".k8s.io") {
			crd.SetAnnotations(map[string]string{"api-approved.kubernetes.io": "unapproved, a stand-in for tests"})
		}
		crd.Object["spec"] = map[string]any{
			"group": kind.group, "scope": "Namespaced", "names": map[string]any{"kind": kind.kind, "plural": kind.plural},
			"versions": []any{map[string]any{
				"name": "v1", "served": true, "storage": true, "schema": map[string]any{"openAPIV3Schema": map[string]any{"type": "object"}},
			}},
		}
		if err := installed.Client.Create(ctx, crd); err != nil {
			return fmt.Errorf("create CRD %s: %w", crd.GetName(), err)
		}
	}
	class := objects.Class("dc1", map[string]string{zone: "dc1"})
	if err := installed.Client.Create(ctx, class); err != nil {
		return err
	}
	return cp.AddNodes(ctx, []controlplane.NodeSpec{
		{Name: "a", Labels: map[string]string{zone: "dc1"}}, {Name: "b", Labels: map[string]string{zone: "dc2"}},
	})
}

func object(apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind((&metav1.TypeMeta{APIVersion: apiVersion, Kind: kind}).GroupVersionKind())
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

func governedNamespace(t *testing.T, prefix string, mode policy.Mode) string {
	t.Helper()
	name := prefix + "-" + string(mode)
	if err := cp.CreateNamespace(t.Context(), name, map[string]string{policy.EnforceLabel: string(mode)}); err != nil {
		t.Fatal(err)
	}
	return name
}

func newPod(namespace, name string, owners ...metav1.OwnerReference) *corev1.Pod {
	pod := objects.Pod(namespace, name)
	pod.OwnerReferences = owners
	return pod
}

// newRelease returns a HelmRelease that names a class in its values, or none.
func newRelease(namespace, name string, class any) *unstructured.Unstructured {
	return objects.Release(namespace, name, map[string]any{
		"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "web"}, "values": map[string]any{"affinityClass": class},
	})
}

// createOwner creates an object, waiting for its kind to be served, and returns a controller reference to it.
func createOwner(t *testing.T, owner *unstructured.Unstructured) metav1.OwnerReference {
	t.Helper()
	harness.Eventually(t, func() error { return installed.Client.Create(t.Context(), owner) })
	return *metav1.NewControllerRef(owner, owner.GroupVersionKind())
}

// warningLog collects the warnings that the API server sends.
type warningLog struct {
	mu    sync.Mutex
	texts []string
}

func (w *warningLog) HandleWarningHeaderWithContext(_ context.Context, _ int, _, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.texts = append(w.texts, text)
}

// create creates an object and returns the warnings about it.
func create(t *testing.T, o client.Object, options ...client.CreateOption) (warnings string, err error) {
	t.Helper()
	config, err := cp.RESTConfig()
	if err != nil {
		t.Fatal(err)
	}
	log := &warningLog{}
	config.WarningHandlerWithContext = log
	c, err := client.New(config, client.Options{Scheme: scheme.Scheme, Mapper: installed.Client.RESTMapper()})
	if err != nil {
		t.Fatal(err)
	}
	err = c.Create(t.Context(), o, options...)
	return strings.Join(log.texts, "\n"), err
}
