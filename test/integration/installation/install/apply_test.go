package install

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/openapi"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/entries"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These tests deploy the rendered chart as a GitOps tool does. Argo CD itself is not run.

const (
	clientSide = "client-side"
	serverSide = "server-side"
)

// syncer applies renderings of the chart, and prunes the objects that are no longer rendered.
type syncer struct {
	user        *installer
	certificate string // the values that select the serving certificate
	caBundle    string // its CA, in base64
	applied     []*unstructured.Unstructured
}

func newSyncer(t *testing.T) *syncer {
	t.Helper()
	// The CRDs outlive each test, so Helm must create them, or later tests could not install the chart.
	// They stay after the uninstall.
	s := &syncer{user: newInstaller(t)}
	if !keptObjectsAreCurrent {
		s.user.install(currentChart, helmProvider)
		s.user.shell("helm uninstall " + platform.Server)
		keptObjectsAreCurrent = true
	}

	ca := createTLSSecret(t, "own-tls", platform.Server+"."+platform.Namespace+".svc")
	s.caBundle = base64.StdEncoding.EncodeToString(ca)
	s.certificate = "certificates.provider=existing,certificates.secretName=own-tls,certificates.caBundle=" + s.caBundle
	t.Cleanup(func() { s.prune(t, nil) })
	return s
}

func (s *syncer) sync(t *testing.T, way string, values ...string) {
	t.Helper()
	rendered, err := platform.Rendered(t.Context(), append(values, s.certificate, "crds.install=false"))
	objects.Must(t, err)
	s.apply(t, way, rendered)
}

func (s *syncer) apply(t *testing.T, way string, rendered []*unstructured.Unstructured) {
	t.Helper()
	if way == clientSide {
		_, err := s.user.try(asList(t, rendered), "kubectl", "apply", "--filename=-")
		objects.Must(t, err)
	} else {
		// Unlike kubectl, this leaves the fields of earlier client-side applies with their manager.
		for _, object := range rendered {
			objects.Must(t, cluster.Apply(t.Context(), object.DeepCopy()))
		}
	}
	s.prune(t, rendered)
}

func (s *syncer) prune(t *testing.T, keep []*unstructured.Unstructured) {
	t.Helper()
	for _, old := range s.applied {
		same := func(o *unstructured.Unstructured) bool { return describe(o) == describe(old) }
		protected := strings.Contains(old.GetAnnotations()["argocd.argoproj.io/sync-options"], "Prune=false")
		if !protected && !slices.ContainsFunc(keep, same) {
			objects.Must(t, cluster.Client.Delete(context.Background(), old))
		}
	}
	s.applied = keep
}

func describe(o *unstructured.Unstructured) string {
	return o.GetKind() + " " + client.ObjectKeyFromObject(o).String()
}

func asList(t *testing.T, rendered []*unstructured.Unstructured) string {
	t.Helper()
	text, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": rendered})
	objects.Must(t, err)
	return string(text)
}

func stored(t *testing.T, rendered *unstructured.Unstructured) *unstructured.Unstructured {
	t.Helper()
	live := &unstructured.Unstructured{}
	live.SetGroupVersionKind(rendered.GroupVersionKind())
	objects.Must(t, cluster.Client.Get(t.Context(), client.ObjectKeyFromObject(rendered), live))
	return live
}

func TestApply_SecondSyncFindsNoDifference(t *testing.T) {
	const optionalObjects = "server.podLabels=false,policyReports=true,placementRecords.enabled=true,reviewRecords.enabled=true," +
		"dashboard.enabled=true,platformNamespaces.labelKey=platform.example.org/tenant,ui.enabled=true,ui.from[0].ipBlock.cidr=192.0.2.0/24," +
		"networkPolicy.enabled=true,networkPolicy.apiServer[0].ipBlock.cidr=192.0.2.0/24"
	for way, flags := range map[string][]string{clientSide: nil, serverSide: {"--server-side", "--field-manager=platform"}} {
		t.Run(way, func(t *testing.T) {
			s := newSyncer(t)
			s.sync(t, way, optionalObjects)
			if _, err := s.user.try(asList(t, s.applied), "kubectl", append([]string{"diff", "--filename=-"}, flags...)...); err != nil {
				t.Errorf("a dry run finds a difference: %v", err)
			}
			crds, err := platform.Rendered(t.Context(), nil, "crd/crds.yaml")
			objects.Must(t, err)
			checkNoDefaultedDifference(t, append(crds, s.applied...))
		})
	}
}

// checkNoDefaultedDifference merges each object into the stored one without asking the API server,
// as Argo CD does. A default inside an atomic field then shows as a difference.
func checkNoDefaultedDifference(t *testing.T, rendered []*unstructured.Unstructured) {
	t.Helper()
	config, err := cp.RESTConfig()
	objects.Must(t, err)
	api, err := discovery.NewDiscoveryClientForConfig(config)
	objects.Must(t, err)
	converter, err := openapi.NewTypeConverter(api.OpenAPIV3(), false)
	objects.Must(t, err)
	for _, object := range rendered {
		rendered, err := converter.ObjectToTyped(object)
		objects.Must(t, err)
		live, err := converter.ObjectToTyped(stored(t, object))
		objects.Must(t, err)
		merged, err := live.Merge(rendered)
		objects.Must(t, err)
		difference, err := live.Compare(merged)
		objects.Must(t, err)
		if !difference.IsSame() {
			t.Errorf("%s differs from what the API server stored:\n%s", describe(object), difference)
		}
	}
}

const restrictedNamespaces = `
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
---
apiVersion: v1
kind: Namespace
metadata:
  name: by-label
  labels: {affinity.cozystack.io/enforce: deny}
  annotations: {affinity.cozystack.io/allowed-classes: dc1}
---
apiVersion: v1
kind: Namespace
metadata:
  name: by-platform
  labels: {platform.example.org/tenant: a}
  annotations: {affinity.cozystack.io/allowed-classes: dc1}
`

// A field that one way of applying set stays when the other way omits it. Every step here changes
// a value and the way together.
func TestApply_NoLeftoverDisablesEnforcement(t *testing.T) {
	// Only the label of the platform governs by-platform, so a leftover condition on it turns enforcement off.
	const base = platform.LabelledOnly + ",platformNamespaces.labelKey=platform.example.org/tenant"
	changes := []struct {
		values        string
		platformIsOff bool
	}{
		{values: "platformNamespaces.mode=audit", platformIsOff: true},
		{values: "server.podLabels=false"},
		{values: "server.podLabels=false,platformNamespaces.inject=true"},
		{values: "platformNamespaces.labelKey=,excludedNamespaces={by-platform}", platformIsOff: true},
		{values: "previews.enabled=false,server.tenantSource=helmreleases,protectParentTenants=false,gkeAutopilot=true"},
	}
	// Each step makes the API server compile every match condition again. An ordinary run takes only the change
	// whose leftover condition would turn enforcement off.
	changes = changes[:draws.Size(1, len(changes))]

	s := newSyncer(t)
	s.user.createEventually(restrictedNamespaces)
	s.sync(t, clientSide, base)

	step := func(way string, platformIsOff bool, values ...string) {
		passed := t.Run(way+" "+strings.Join(values, ","), func(t *testing.T) {
			s.sync(t, way, append([]string{base}, values...)...)
			checkMatchConditions(t, s.applied)
			startServer(t)
			checkAllowedClasses(t, "by-label")
			if !platformIsOff {
				checkAllowedClasses(t, "by-platform")
			}
		})
		if !passed {
			t.FailNow()
		}
	}
	for _, ways := range [][2]string{{clientSide, serverSide}, {serverSide, clientSide}} {
		on, off := ways[0], ways[1]
		step(off, false)
		for _, change := range changes {
			step(on, change.platformIsOff, change.values)
			step(off, false)
		}
	}
}

// checkMatchConditions checks that each rendered webhook is stored with exactly its conditions. One that is off must be
// stored with its selector instead, which matches no namespace.
func checkMatchConditions(t *testing.T, rendered []*unstructured.Unstructured) {
	t.Helper()
	_, on := entries.Of(rendered)
	conditions := func(configuration *unstructured.Unstructured) map[string]map[string]any {
		all := map[string]map[string]any{}
		webhooks, _ := configuration.Object["webhooks"].([]any)
		for _, webhook := range webhooks {
			byName := map[string]any{}
			list, _ := webhook.(map[string]any)["matchConditions"].([]any)
			for _, condition := range list {
				byName[condition.(map[string]any)["name"].(string)] = condition
			}
			if name := webhook.(map[string]any)["name"].(string); !slices.Contains(on, name) {
				byName = map[string]any{"namespaceSelector": webhook.(map[string]any)["namespaceSelector"]}
			}
			all[webhook.(map[string]any)["name"].(string)] = byName
		}
		return all
	}
	for _, object := range rendered {
		if !strings.HasSuffix(object.GetKind(), "WebhookConfiguration") {
			continue
		}
		live := conditions(stored(t, object))
		for name, want := range conditions(object) {
			if diff := cmp.Diff(want, live[name]); diff != "" {
				t.Errorf("match conditions of %s (-rendered +stored):\n%s", name, diff)
			}
		}
	}
}

func podInZone(namespace, zone string, annotations map[string]string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "probe", Annotations: annotations},
		Spec:       corev1.PodSpec{NodeSelector: map[string]string{corev1.LabelTopologyZone: zone}, Containers: []corev1.Container{{Name: "app", Image: "app"}}},
	}
}

// checkAllowedClasses checks that the webhook admits a Pod in dc1 and denies one in dc2. A Pod with binary
// affinity takes another webhook entry in some modes.
func checkAllowedClasses(t *testing.T, namespace string) {
	t.Helper()
	for _, annotations := range []map[string]string{nil, {binaryaffinity.Annotation: `{"prefer_with_tag":["a"]}`}} {
		harness.Eventually(t, func() error {
			if err := cluster.Client.Create(t.Context(), podInZone(namespace, "dc1", annotations), client.DryRunAll); err != nil {
				return fmt.Errorf("a good Pod in %s: %w", namespace, err)
			}
			err := cluster.Client.Create(t.Context(), podInZone(namespace, "dc2", annotations), client.DryRunAll)
			if err == nil || !strings.Contains(err.Error(), `.affinity.cozystack.io" denied the request`) {
				return fmt.Errorf("a bad Pod in %s with annotations %v: want a denial, got: %w", namespace, annotations, err)
			}
			return nil
		})
	}
}
