package differential_test

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file applies changes to a real control plane, and observes what happens to the Pods.

// outcome is what happens to the Pods of a workload, or what a command says will happen.
type outcome struct {
	kind      string
	waiting   int      // the number of Pending Pods
	scheduled int      // the number of Pods that have a node
	detail    string   // a message, for the test's output
	names     []string // of the Pending Pods
	noNodes   bool     // it is a DaemonSet that selects no node, which counts as one Pending Pod
	cause     string   // byPolicy, byConstraint, or empty if the Pods run or would be Pending without their class

	tolerated sets.Set[string] // the keys in the tolerations of its Pods
}

const (
	runs    = "runs" // every Pod has a node
	denied  = "denied"
	pending = "pending"
	unknown = "unknown" // only predicted
	gated   = "gated"   // a bare Pod whose gate could be removed
)

type cluster struct {
	t          *testing.T
	cp         *controlplane.ControlPlane
	api        client.Client
	nodes      []controlplane.NodeSpec
	namespaces []*namespace
	denials    *denialLog
	controls   int // the number of namespaces that attributeOutcomes has created

	platform    *platform.Platform
	programs    string            // the PATH of commands
	kubeconfigs map[string]string // by user
	counts      map[string]int    // of the scenarios' results
}

// unusedControllers turns off controllers that react to every node, namespace or Pod, and do not affect placement.
const unusedControllers = "-ttl,-root-ca-cert-publisher,-endpoint,-endpointslice"

// startCluster starts a control plane and the server, without nodes and webhook configurations.
func startCluster(t *testing.T, resourceTolerations bool, values ...string) *cluster {
	t.Helper()
	log.SetLogger(logr.Discard())
	flags := map[string][]string{
		// No node fails, and the heartbeats of hundreds of nodes would keep the API server busy.
		controlplane.Kwok:              {"--disregard-status-with-label-selector=" + unmanagedKey, "--node-lease-duration-seconds=3600"},
		controlplane.ControllerManager: {"--node-monitor-grace-period=1h", "--controllers=" + unusedControllers},
		controlplane.APIServer:         {"--enable-priority-and-fairness=false"},
		controlplane.Scheduler:         {"--kube-api-qps=500", "--kube-api-burst=1000"},
	}
	if resourceTolerations {
		flags[controlplane.APIServer] = append(flags[controlplane.APIServer], "--enable-admission-plugins=NodeRestriction,ExtendedResourceToleration")
	}
	c := &cluster{t: t, cp: controlplane.ForTest(t, controlplane.Options{Flags: flags})}
	p, err := platform.Prepare(t.Context(), c.cp, platform.Options{Values: values})
	objects.Must(t, err)
	objects.Must(t, p.Serve(t.Context()))
	c.api, c.platform, c.programs = p.Client, p, linkPrograms(t)
	c.kubeconfigs, c.counts = map[string]string{admin: c.cp.Kubeconfig()}, map[string]int{}
	return c
}

// newCluster starts a control plane with random nodes and ungoverned namespaces, and runs their
// workloads.
func newCluster(t *testing.T, g generator, namespaces int, resourceTolerations bool) *cluster {
	t.Helper()
	c := startCluster(t, resourceTolerations, platform.LabelledOnly)
	c.denials = newDenialLog(t, c.platform)
	objects.Must(t, c.platform.Webhooks(t.Context(), c.denials.url))
	c.nodes = g.nodes()
	objects.Must(t, c.cp.AddNodes(t.Context(), c.nodes))
	c.create(sharedPolicy()...)
	for i := range namespaces {
		c.namespaces = append(c.namespaces, g.namespace(fmt.Sprintf("n%d", i)))
	}
	c.runNamespaces()
	return c
}

// runNamespaces creates the namespaces, which are not governed, and waits for their workloads.
func (c *cluster) runNamespaces() {
	t := c.t
	t.Helper()
	for _, n := range c.namespaces {
		for _, class := range n.classes {
			c.create(class)
		}
		c.create(n.object)
		c.create(n.storage...)
	}
	for _, n := range c.namespaces {
		harness.Eventually(t, func() error {
			return c.api.Get(t.Context(), client.ObjectKey{Namespace: n.object.Name, Name: "default"}, &corev1.ServiceAccount{})
		})
	}
	harness.Holds(t, "the claims are bound", func() bool {
		var claims corev1.PersistentVolumeClaimList
		objects.Must(t, c.api.List(t.Context(), &claims))
		return !slices.ContainsFunc(claims.Items, func(claim corev1.PersistentVolumeClaim) bool { return claim.Status.Phase != corev1.ClaimBound })
	})
	for _, w := range c.workloads() {
		c.create(w.object.DeepCopyObject().(client.Object))
	}
	c.settle()
	for _, w := range c.workloads() {
		w.ungoverned = w.now
	}
}

func (c *cluster) create(all ...client.Object) {
	c.t.Helper()
	for _, object := range all {
		objects.Must(c.t, c.api.Create(c.t.Context(), object))
	}
}

func (c *cluster) workloads() (all []*workload) {
	for _, n := range c.namespaces {
		all = append(all, n.workloads...)
	}
	return all
}

// refresh replaces an object with its stored version.
func (c *cluster) refresh(object client.Object) {
	c.t.Helper()
	key := client.ObjectKeyFromObject(object)
	reflect.ValueOf(object).Elem().SetZero() // decoding would keep the fields that the stored version lacks
	objects.Must(c.t, c.api.Get(c.t.Context(), key, object))
}

// apply makes a change.
func (c *cluster) apply(change change) {
	c.t.Helper()
	for _, e := range change.edits {
		objects.Must(c.t, retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			c.refresh(e.object)
			e.apply()
			return c.api.Update(c.t.Context(), e.object)
		}))
	}
}

// clearServerCaches restarts the server, which would otherwise use an owner's old class for some seconds.
func (c *cluster) clearServerCaches() {
	c.t.Helper()
	objects.Must(c.t, c.cp.Kill(platform.Server))
	objects.Must(c.t, c.cp.Restart(c.t.Context(), platform.Server))
}

var removeGates = client.RawPatch(types.MergePatchType, []byte(`{"spec":{"schedulingGates":null}}`))

// isDenial reports whether the server has denied a request.
func isDenial(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsConflict(err) || apierrors.IsNotFound(err) || apierrors.IsBadRequest(err)
}

// queueBarePods creates each bare Pod again, and leaves it behind its gate.
func (c *cluster) queueBarePods() {
	c.t.Helper()
	for _, w := range c.workloads() {
		template, bare := w.object.(*corev1.Pod)
		if !bare {
			continue
		}
		pod := template.DeepCopy()
		objects.Must(c.t, client.IgnoreNotFound(c.api.Delete(c.t.Context(), pod)))
		err := c.api.Create(c.t.Context(), pod)
		if err == nil {
			err = c.api.Patch(c.t.Context(), pod, removeGates, client.DryRunAll)
		}
		if w.now = (outcome{kind: gated}); isDenial(err) {
			w.now = outcome{kind: denied, detail: err.Error(), cause: byPolicy}
		} else {
			objects.Must(c.t, err)
		}
	}
}

// recreatePods deletes the Pods of all controllers, and waits for the result.
func (c *cluster) recreatePods() {
	c.t.Helper()
	ctx := c.t.Context()
	var pods corev1.PodList
	objects.Must(c.t, c.api.List(ctx, &pods, client.HasLabels{workloadKey}))
	for i := range pods.Items {
		if pod := &pods.Items[i]; len(pod.OwnerReferences) > 0 {
			objects.Must(c.t, client.IgnoreNotFound(c.api.Delete(ctx, pod, client.Preconditions{UID: &pod.UID})))
		}
	}
	c.denials.messages.Clear()

	// A controller whose Pods were denied backs off for minutes. Any update makes it try again. Only
	// the status is written, because the server may change the template of an updated workload.
	wake := client.RawPatch(types.MergePatchType, []byte(`{"status":{"observedGeneration":0}}`))
	var replicaSets appsv1.ReplicaSetList
	objects.Must(c.t, c.api.List(ctx, &replicaSets))
	for i := range replicaSets.Items {
		objects.Must(c.t, c.api.Status().Patch(ctx, &replicaSets.Items[i], wake))
	}
	for _, w := range c.workloads() {
		switch object := w.object.DeepCopyObject().(type) {
		case *appsv1.StatefulSet, *appsv1.DaemonSet:
			objects.Must(c.t, c.api.Status().Patch(ctx, object.(client.Object), wake))
		case *batchv1.Job:
			objects.Must(c.t, c.api.Patch(ctx, object, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{"example.com/woken":%q}}}`, pods.ResourceVersion))))
		}
	}
	c.settle()
}

// settle removes scheduling gates, and waits until every workload has an outcome that stays the same
// while the scheduler places two more Pods. A Pod may be unschedulable for a moment, for example until
// the scheduler has seen that its predecessor is gone.
func (c *cluster) settle() {
	c.t.Helper()
	var last map[*workload]string
	unchanged := 0
	harness.Eventually(c.t, func() error {
		c.awaitScheduler()
		now, err := c.observe()
		if unchanged++; err != nil || !maps.Equal(last, now) {
			unchanged = 0
		}
		if last = now; err == nil && unchanged < 2 {
			err = errors.New("the outcomes still change")
		}
		return err
	})
}

// awaitScheduler returns when the scheduler has handled the Pod events so far.
func (c *cluster) awaitScheduler() {
	c.t.Helper()
	probe := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, GenerateName: "probe-", Labels: map[string]string{unmanagedKey: "true"}}}
	probe.Spec.Containers = []corev1.Container{{Name: "main", Image: "example.com/app:1"}}
	c.create(probe)
	harness.Holds(c.t, "the probe Pod is scheduled", func() bool { c.refresh(probe); return probe.Spec.NodeName != "" })
	objects.Must(c.t, c.api.Delete(c.t.Context(), probe, client.GracePeriodSeconds(0)))
}

// observe sets the outcome of each workload, and returns their kinds. The error names a workload that
// has no outcome yet.
func (c *cluster) observe() (kinds map[*workload]string, unsettled error) {
	c.t.Helper()
	var list corev1.PodList
	objects.Must(c.t, c.api.List(c.t.Context(), &list, client.HasLabels{workloadKey}))
	pods := map[string][]*corev1.Pod{}
	for i := range list.Items {
		if pod := &list.Items[i]; pod.DeletionTimestamp == nil {
			key := pod.Namespace + "/" + pod.Labels[workloadKey]
			pods[key] = append(pods[key], pod)
		}
	}
	kinds = map[*workload]string{}
	for _, w := range c.workloads() {
		if now := c.outcomeOf(w, pods[w.key()]); now.kind == "" {
			unsettled = fmt.Errorf("%T %s: %s", w.object, w.key(), now.detail)
		} else {
			w.now, kinds[w] = now, fmt.Sprint(now.kind, now.waiting)
		}
	}
	return kinds, unsettled
}

func (c *cluster) outcomeOf(w *workload, pods []*corev1.Pod) outcome {
	c.t.Helper()
	want := w.replicas
	switch object := w.object.DeepCopyObject().(type) {
	case *corev1.Pod:
		if len(pods) == 0 {
			return w.now // its creation was denied
		}
	case *appsv1.DaemonSet:
		if c.refresh(object); object.Status.ObservedGeneration != object.Generation {
			return outcome{detail: "its status is out of date"}
		}
		if want = int(object.Status.DesiredNumberScheduled); want == 0 {
			return outcome{kind: pending, waiting: 1, noNodes: true}
		}
	}
	result, scheduled, decided := outcome{kind: runs}, 0, 0
	for _, pod := range pods {
		at := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Reason == corev1.PodReasonUnschedulable })
		switch {
		case pod.Spec.NodeName != "":
			scheduled, decided = scheduled+1, decided+1
		case len(pod.Spec.SchedulingGates) > 0:
			_ = c.api.Patch(c.t.Context(), pod, removeGates) // the proxy records a denial; after another error, the next call tries again
		case at >= 0:
			result, decided = outcome{kind: pending, waiting: result.waiting + 1, detail: pod.Status.Conditions[at].Message, names: append(result.names, pod.Name)}, decided+1
		}
	}
	if message, found := c.denials.messages.Load(w.key()); found && decided < want {
		return outcome{kind: denied, detail: message.(string)}
	}
	if decided != want {
		return outcome{detail: fmt.Sprintf("it has %d of %d Pods, %d of them scheduled", len(pods), want, scheduled)}
	}
	result.scheduled = scheduled
	result.tolerated = sets.New[string]()
	for _, pod := range pods {
		for _, toleration := range pod.Spec.Tolerations {
			result.tolerated.Insert(toleration.Key)
		}
	}
	return result
}
