package rbac_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	shop = "tenant-shop"
	zone = "topology.kubernetes.io/zone"
)

// The server runs with the chart's ServiceAccount and roles. It starts, becomes the leader, admits
// some Pods and repeatedly denies others.
func TestServer_UsesEveryPermissionAndNoOther(t *testing.T) {
	t.Parallel()
	ctrl.SetLogger(logr.Discard())
	cp := controlplane.ForTest(t, controlplane.Options{
		Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager}, Audit: true,
	})
	options := platform.Options{}
	options.Env = []string{disableWatchList}
	world, err := platform.Install(t.Context(), cp, options)
	if err != nil {
		t.Fatal(err)
	}
	deployApplications(t, world)
	dryRunPods(t, world)
	spreadPodWithNewClaim(t, world)
	restorePod(t, world)
	reportOutage(t, world)
	createClassLate(t, world)
	changeNamespacePolicy(t, world)
	checkPolicyTypes(t, world)
	checkPublishedSettings(t, world)
	withdrawParameter(t, world)
	startStreamingReplica(t, world)
	var ownerPermissions []permission
	for _, rule := range chartRoles(t)[knownOwnersRole] {
		ownerPermissions = append(ownerPermissions, expandRule(rule)...)
	}
	harness.Eventually(t, func() error { return checkAllUsed(serverRequests(t, cp), ownerPermissions) })

	all := serverRequests(t, cp)
	t.Logf("the server made %d requests", len(all))
	for _, call := range all {
		// The leader expects this denial, which shows that the mutating webhook applies in a namespace.
		isProbe := strings.HasPrefix(call.ResponseStatus.Message, `admission webhook "probe-namespace.affinity.cozystack.io" denied`)
		if code := call.ResponseStatus.Code; code == 401 || code == 403 && !isProbe {
			t.Errorf("%s %s was answered with %d: %s", call.Verb, call.RequestURI, code, call.ResponseStatus.Message)
		}
		used := permissionFor(call)
		covered := func(n requirement) bool { return n.covers(used, ownerPermissions) }
		if used.resource != "" && !slices.ContainsFunc(requirements, covered) {
			t.Errorf("%s was used but is not in requirements", used)
		}
	}
}

// deployApplications creates classes, a tenant and workloads, and finally moves the application to
// another class.
func deployApplications(t *testing.T, world *platform.Platform) {
	t.Helper()
	for namespace, labels := range map[string]map[string]string{
		tenantv1.Root: nil, shop: {policy.EnforceLabel: "deny", policy.InjectLabel: "false", policy.TenantLabel: "true"},
	} {
		if err := world.ControlPlane.CreateNamespace(t.Context(), namespace, labels); err != nil {
			t.Fatal(err)
		}
	}
	exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "importer"}}
	exemption.Spec = v1alpha1.AffinityExemptionSpec{Usernames: []string{"system:serviceaccount:cdi:importer"}, Reason: "imports disks"}
	for _, object := range []client.Object{
		class("dc1"), class("dc2"), tenant(t), exemption, release(), childRelease(), releaseWithValuesFrom(),
		replicaSet("good", map[string]string{zone: "dc1"}), replicaSet("bad", nil),
	} {
		if err := world.Client.Create(t.Context(), object); err != nil {
			t.Fatalf("create %T %s: %v", object, object.GetName(), err)
		}
	}
	harness.Eventually(t, func() error {
		var good appsv1.ReplicaSet
		if err := world.Client.Get(t.Context(), client.ObjectKey{Namespace: shop, Name: "good"}, &good); err != nil {
			return err
		}
		if good.Status.Replicas != *good.Spec.Replicas {
			return fmt.Errorf("%d Pods of ReplicaSet good were admitted, want %d", good.Status.Replicas, *good.Spec.Replicas)
		}
		return nil
	})
	changeClass(t, world)
	markReady(t, world)
}

// markReady sets the status that Flux would, so that the leader checks the release's templates.
func markReady(t *testing.T, world *platform.Platform) {
	t.Helper()
	harness.Eventually(t, func() error {
		ready := release()
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(ready), ready); err != nil {
			return err
		}
		ready.Object["status"] = map[string]any{"observedGeneration": ready.GetGeneration(), "conditions": []any{map[string]any{
			"type": "Ready", "status": "True", "reason": "UpgradeSucceeded", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z",
		}}}
		return world.Client.Status().Update(t.Context(), ready)
	})
}

// checkPublishedSettings checks that a user without any role can read the settings but not change
// them, and that they list the owner kinds that the chart grants.
func checkPublishedSettings(t *testing.T, world *platform.Platform) {
	t.Helper()
	config, err := world.ControlPlane.ConfigFor("anybody")
	if err != nil {
		t.Fatal(err)
	}
	anybody, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	stored := &corev1.ConfigMap{}
	harness.Eventually(t, func() error {
		if err := anybody.Get(t.Context(), client.ObjectKey{Namespace: metav1.NamespacePublic, Name: "affinity-webhook-settings"}, stored); err != nil {
			return err
		}
		var published struct {
			Namespace     string
			ReadableKinds map[string][]string
		}
		err := json.Unmarshal([]byte(stored.Data["settings.json"]), &published)
		if err == nil && (published.Namespace != platform.Namespace || !slices.Contains(published.ReadableKinds["postgresql.cnpg.io"], "poolers")) {
			err = fmt.Errorf("the published settings are %+v", published)
		}
		return err
	})
	if err := anybody.Update(t.Context(), stored); !apierrors.IsForbidden(err) {
		t.Errorf("an update of the settings by any user: got %v, want Forbidden", err)
	}
}

// spreadPodWithNewClaim creates a Pod whose spread depends on the StorageClass of its claim, and one whose volume is
// not in the cache.
func spreadPodWithNewClaim(t *testing.T, world *platform.Platform) {
	t.Helper()
	const namespace = "spread"
	if err := world.ControlPlane.CreateNamespace(t.Context(), namespace, map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"}); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: spread}, spec: {nodeSelector: {pool: a}, topologySpread: [{topologyKey: zone}]}}`,
		`{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: late}, provisioner: example.com/none, volumeBindingMode: WaitForFirstConsumer}`,
		`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db, namespace: spread},
		  spec: {storageClassName: late, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`,
		`{apiVersion: v1, kind: Pod, metadata: {name: uncached, namespace: spread, labels: {affinity.cozystack.io/workload: db}, annotations: {affinity.cozystack.io/class: spread}},
		  spec: {containers: [{name: main, image: app}], volumes: [{name: data, ephemeral: {volumeClaimTemplate:
		  {spec: {volumeName: uncached, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}]}}`,
	} {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), object); err != nil {
			t.Fatal(err)
		}
		if err := world.Client.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	harness.Eventually(t, func() error {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "db",
			Labels: map[string]string{"affinity.cozystack.io/workload": "db"}, Annotations: map[string]string{policy.ClassAnnotation: "spread"}}}
		pod.Spec.Containers = []corev1.Container{{Name: "main", Image: "app"}}
		pod.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-db"}}}}
		err := world.Client.Create(t.Context(), pod, client.DryRunAll)
		if spread := pod.Spec.TopologySpreadConstraints; err == nil && (len(spread) == 0 || spread[0].WhenUnsatisfiable != corev1.DoNotSchedule) {
			return fmt.Errorf("the Pod has the spread %+v, want DoNotSchedule", spread)
		}
		return err
	})
}

// restorePod copies an injected Pod after its class has moved. Only an admin's copy follows the class.
func restorePod(t *testing.T, world *platform.Platform) {
	t.Helper()
	const namespace = "restored"
	objects.Must(t, world.ControlPlane.CreateNamespace(t.Context(), namespace, map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"}))
	moving := class("moving")
	objects.Must(t, world.Client.Create(t.Context(), moving))

	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "db", Annotations: map[string]string{policy.ClassAnnotation: moving.Name}}}
	pod.Spec.Containers = []corev1.Container{{Name: "main", Image: "app"}}
	harness.Eventually(t, func() error { return world.Client.Create(t.Context(), pod, client.DryRunAll) })

	move := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"nodeSelector":{"`+zone+`":"dc2"}}}`))
	objects.Must(t, world.Client.Patch(t.Context(), moving, move))
	harness.Eventually(t, func() error {
		restored := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: pod.Name, Annotations: maps.Clone(pod.Annotations)}, Spec: *pod.Spec.DeepCopy()}
		err := world.Client.Create(t.Context(), restored, client.DryRunAll)
		if err == nil && restored.Spec.NodeSelector[zone] != "dc2" {
			return fmt.Errorf("the restored Pod selects %v", restored.Spec.NodeSelector)
		}
		return err
	})
}

// dryRunPods requests a preview of one Pod, and a dry run of another whose binary affinity no node
// satisfies.
func dryRunPods(t *testing.T, world *platform.Platform) {
	t.Helper()
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: shop, Name: "tried"}}
	pod.Spec = replicaSet("tried", map[string]string{zone: "dc1"}).Spec.Template.Spec
	if err := world.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll); err != nil {
		t.Fatal(err)
	}
	if err := world.Client.Create(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1", Labels: map[string]string{zone: "dc1"}}}); err != nil {
		t.Fatal(err)
	}
	pod.Annotations = map[string]string{"affinity.cozystack.io/binary": `{"require_with_tag":["web"]}`}
	harness.Eventually(t, func() error {
		if err := world.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll); !apierrors.IsConflict(err) {
			return fmt.Errorf("a Pod that no node satisfies: %v", err)
		}
		return nil
	})
}

// reportOutage creates workloads whose Pods are denied, with Events that stand in for those of an outage.
func reportOutage(t *testing.T, world *platform.Platform) {
	t.Helper()
	for _, kind := range []string{"DaemonSet", "ReplicaSet", "StatefulSet"} {
		set := replicaSet("blocked", nil)
		set.APIVersion, set.Kind = "apps/v1", kind
		set.Spec.Replicas = nil
		set.Spec.Template.Annotations = map[string]string{"affinity.cozystack.io/binary": "malformed"}
		set.Spec.Template.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
		set.Labels = nil
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(set)
		if err != nil {
			t.Fatal(err)
		}

		event := &corev1.Event{
			ObjectMeta:     metav1.ObjectMeta{Namespace: shop, GenerateName: "outage-"},
			InvolvedObject: corev1.ObjectReference{APIVersion: set.APIVersion, Kind: kind, Namespace: shop, Name: set.Name},
			Reason:         "FailedCreate", Message: `failed calling webhook "mutate-pod.affinity.cozystack.io"`, LastTimestamp: metav1.Now(),
		}
		for _, object := range []client.Object{&unstructured.Unstructured{Object: content}, event} {
			if err := world.Client.Create(t.Context(), object); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// createClassLate creates a ReplicationController, a DaemonSet and a restored Pod before their class.
func createClassLate(t *testing.T, world *platform.Platform) {
	t.Helper()
	const namespace = "late"
	if err := world.ControlPlane.CreateNamespace(t.Context(), namespace, map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"}); err != nil {
		t.Fatal(err)
	}

	meta := metav1.ObjectMeta{Namespace: namespace, Name: "app", Annotations: map[string]string{policy.ClassAnnotation: "late"}}
	spec := replicaSet("app", nil).Spec
	controller := &corev1.ReplicationController{ObjectMeta: meta, Spec: corev1.ReplicationControllerSpec{Template: spec.Template.DeepCopy()}}
	controller.Spec.Template.Annotations = map[string]string{policy.ClassAnnotation: "never"}
	restored := &corev1.Pod{ObjectMeta: *meta.DeepCopy(), Spec: spec.Template.Spec}
	restored.Labels = map[string]string{affinityclass.RestoreLabel: "nightly"}
	late := class("late")
	late.Spec.ScalesFromZero = true // otherwise the restored Pod would wait for a node
	set := &appsv1.DaemonSet{ObjectMeta: *meta.DeepCopy(), Spec: appsv1.DaemonSetSpec{Selector: spec.Selector, Template: spec.Template}}
	for _, object := range []client.Object{controller, set, restored, late} {
		if err := world.Client.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
}

// changeNamespacePolicy makes the leader create, patch and delete NamespaceAffinity objects.
func changeNamespacePolicy(t *testing.T, world *platform.Platform) {
	t.Helper()
	waitForAffinity := func(namespace string, holds func(*v1alpha1.NamespaceAffinity, error) bool) {
		t.Helper()
		harness.Eventually(t, func() error {
			found := &v1alpha1.NamespaceAffinity{}
			err := world.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: v1alpha1.NamespaceAffinityName}, found)
			if !holds(found, err) {
				return fmt.Errorf("the NamespaceAffinity of %s has %+v (%v)", namespace, found.Status, err)
			}
			return nil
		})
	}
	is := func(byDefault string) func(*v1alpha1.NamespaceAffinity, error) bool {
		return func(found *v1alpha1.NamespaceAffinity, err error) bool {
			return err == nil && found.Status.DefaultClass == byDefault && (byDefault == "" || len(found.Status.Exemptions) == 1)
		}
	}
	waitForAffinity(shop, is(""))
	change := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"defaultAffinityClass":"dc1"}}`))
	if err := world.Client.Patch(t.Context(), tenant(t), change); err != nil {
		t.Fatal(err)
	}
	waitForAffinity(shop, is("dc1"))
	const while = "for-a-while"
	if err := world.ControlPlane.CreateNamespace(t.Context(), while, map[string]string{policy.EnforceLabel: "audit"}); err != nil {
		t.Fatal(err)
	}
	waitForAffinity(while, is(""))
	free := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"affinity.cozystack.io/enforce":null,"cozystack.io/system":"true"}}}`))
	if err := world.Client.Patch(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: while}}, free); err != nil {
		t.Fatal(err)
	}
	waitForAffinity(while, func(_ *v1alpha1.NamespaceAffinity, err error) bool { return apierrors.IsNotFound(err) })
}

// changeClass changes the application's class and waits until its child release follows.
func changeClass(t *testing.T, world *platform.Platform) {
	t.Helper()
	to := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"values":{"affinityClass":"dc2"}}}`))
	if err := world.Client.Patch(t.Context(), release(), to); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, func() error {
		moved := childRelease()
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(moved), moved); err != nil {
			return err
		}
		if class := moved.GetLabels()[policy.ClassLabel]; class != "dc2" || moved.GetAnnotations()[policy.ResolveAnnotation] == "" {
			return fmt.Errorf("the child release has class %q, and the annotations %v", class, moved.GetAnnotations())
		}
		return nil
	})
}

func class(name string) *v1alpha1.AffinityClass {
	made := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}}
	made.Spec.NodeSelector = map[string]string{zone: name}
	return made
}

// tenant returns the Tenant that owns the namespace shop.
func tenant(t *testing.T) *unstructured.Unstructured {
	t.Helper()
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&tenantv1.Tenant{
		ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "shop"},
		Spec:       tenantv1.TenantSpec{AllowedAffinityClasses: []string{"dc1", "dc2"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	made := &unstructured.Unstructured{Object: content}
	made.SetGroupVersionKind(tenantv1.GroupVersion.WithKind("Tenant"))
	return made
}

// disableWatchList makes a server list before it watches, as it does when the API server cannot
// stream lists. The test sets it on the leader, which makes every kind of request.
const disableWatchList = "KUBE_FEATURE_WatchListClient=false"

// startStreamingReplica starts a second replica that uses streaming lists.
func startStreamingReplica(t *testing.T, world *platform.Platform) {
	t.Helper()
	process, err := world.Process(t.Context(), "streams-its-lists", platform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := world.ControlPlane.Run(t.Context(), process); err != nil {
		t.Fatal(err)
	}
}

func release() *unstructured.Unstructured {
	object := helmRelease("web", map[string]any{"affinityClass": "dc1"})
	object.SetLabels(map[string]string{
		lineage.LabelApplicationGroup: "apps.cozystack.io", lineage.LabelApplicationKind: "Bucket", lineage.LabelApplicationName: "web",
	})
	return object
}

// childRelease returns a HelmRelease that the application's release deployed.
func childRelease() *unstructured.Unstructured {
	object := helmRelease("web-db", map[string]any{})
	object.SetLabels(map[string]string{lineage.LabelFluxName: "web", lineage.LabelFluxNamespace: shop})
	return object
}

// releaseWithValuesFrom returns a HelmRelease whose class may be named in a ConfigMap.
func releaseWithValuesFrom() *unstructured.Unstructured {
	object := helmRelease("noted", map[string]any{})
	object.Object["spec"].(map[string]any)["valuesFrom"] = []any{map[string]any{"kind": "ConfigMap", "name": "common", "optional": true}}
	return object
}

func helmRelease(name string, values map[string]any) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease",
		"metadata": map[string]any{"namespace": shop, "name": name},
		"spec":     map[string]any{"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": name}, "values": values},
	}}
}

// replicaSet returns a ReplicaSet of the application. The controller manager creates its Pods.
func replicaSet(name string, nodes map[string]string) *appsv1.ReplicaSet {
	app, replicas := map[string]string{"app": name}, int32(2)
	return &appsv1.ReplicaSet{
		ObjectMeta: metav1.ObjectMeta{Namespace: shop, Name: name, Labels: map[string]string{
			lineage.LabelFluxName: "web", lineage.LabelFluxNamespace: shop,
		}},
		Spec: appsv1.ReplicaSetSpec{Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: app},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: app},
				Spec: corev1.PodSpec{NodeSelector: nodes, Containers: []corev1.Container{{Name: "c", Image: "i"}}}}},
	}
}

// serverRequests returns the server's requests from the audit log.
func serverRequests(t *testing.T, cp *controlplane.ControlPlane) []auditv1.Event {
	t.Helper()
	events, err := cp.AuditEvents()
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(events, func(e auditv1.Event) bool {
		return e.User.Username != platform.Account || e.ResponseStatus == nil
	})
}

// permissionFor returns the permission that a request needs. It is empty for discovery, which is
// open to all users.
func permissionFor(call auditv1.Event) permission {
	if call.ObjectRef == nil {
		return permission{}
	}
	resource := call.ObjectRef.Resource
	if part := call.ObjectRef.Subresource; part != "" {
		resource += "/" + part
	}
	return permission{call.Verb, qualified(resource, call.ObjectRef.APIGroup), call.ObjectRef.Name}
}

// checkAllUsed returns an error if no request has used some required permission.
func checkAllUsed(calls []auditv1.Event, ownerPermissions []permission) error {
	var idle []permission
	for _, requirement := range requirements {
		used := func(call auditv1.Event) bool {
			needed := permissionFor(call)
			// An apply that creates its object also needs the verb create.
			if needed.verb == "patch" && call.ResponseStatus.Code == http.StatusCreated && requirement.verb == "create" {
				needed.verb = "create"
			}
			return requirement.covers(needed, ownerPermissions)
		}
		if !slices.ContainsFunc(calls, used) {
			idle = append(idle, requirement.permission)
		}
	}
	if len(idle) > 0 {
		return fmt.Errorf("permissions that no request used: %v", idle)
	}
	return nil
}
