package differential_test

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file restarts the workloads of scenarios on a real control plane, and observes their Pods.

// restarted is a workload that the test restarts or, if it is idle, starts for a moment.
type restarted struct {
	object *unstructured.Unstructured
	idle   bool
	// running is the workload whose Pods are observed: object, the Job of a CronJob, or nil while it is idle.
	running *unstructured.Unstructured
	broken  string // why it does not have all its new Pods
	// stuckPod is the Pod that broken is about, or nil if Pods are missing.
	stuckPod *corev1.Pod
	// deniedUntilRollout is true for a DaemonSet that could not replace a Pod between the change and its restart.
	deniedUntilRollout bool
	// brokenBefore is true if it was started before the change, and did not run.
	brokenBefore bool
	wasRepacked  bool // see markRepacked
	wasSafe      bool // every answer said so, before any printed command ran
	template     any  // its Pod template before the change
}

func (w *restarted) key() string { return w.object.GetNamespace() + "/" + w.object.GetName() }

func isWorkload(object *unstructured.Unstructured) bool {
	return slices.Contains([]string{"Pod", "Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob"}, object.GetKind())
}

// newRestarted returns nil for an object that kubectl cannot restart and that is not idle.
func newRestarted(object *unstructured.Unstructured) *restarted {
	replicas, scaled, _ := unstructured.NestedInt64(object.Object, "spec", "replicas")
	suspended, _, _ := unstructured.NestedBool(object.Object, "spec", "suspend")
	switch kind := object.GetKind(); {
	case kind == "CronJob", kind == "Job" && suspended, scaled && replicas == 0:
		return &restarted{object: object, idle: true}
	case kind == "Deployment", kind == "StatefulSet", kind == "DaemonSet":
		return &restarted{object: object, running: object}
	}
	return nil
}

func (c *cluster) applyObject(object *unstructured.Unstructured) {
	c.t.Helper()
	objects.Must(c.t, c.api.Apply(c.t.Context(), client.ApplyConfigurationFromUnstructured(object.DeepCopy()), client.FieldOwner("test"), client.ForceOwnership))
}

func (c *cluster) patch(object *unstructured.Unstructured, patch string) {
	c.t.Helper()
	objects.Must(c.t, c.api.Patch(c.t.Context(), object.DeepCopy(), mergePatch(patch)))
}

// setUp creates the objects of the scenarios. The Pods without a controller come before the workloads.
func (c *cluster) setUp(all []*scenario) {
	c.t.Helper()
	var nodes []controlplane.NodeSpec
	var initial []*unstructured.Unstructured
	for _, s := range all {
		nodes, initial = append(nodes, s.nodeSpecs...), append(initial, s.before...)
	}
	if s := all[0]; s.settings != nil {
		c.installSettings(s, s.settings.before)
	} else {
		objects.Must(c.t, c.platform.Webhooks(c.t.Context(), c.platform.URL))
	}
	objects.Must(c.t, c.cp.AddNodes(c.t.Context(), nodes))
	for _, s := range all {
		if slices.ContainsFunc(s.before, hasKind("CSIDriver")) {
			for _, node := range s.nodeSpecs {
				c.enableAttachment(node.Name)
			}
		}
	}
	c.create(probeDeployment())
	isNamespace, isPod := hasKind("Namespace"), hasKind("Pod")
	c.createObjects(all, func(o *unstructured.Unstructured) bool { return o.GetNamespace() == "" && !isNamespace(o) })
	c.createObjects(all, isNamespace)
	c.createObjects(all, func(o *unstructured.Unstructured) bool { return o.GetNamespace() != "" && !isWorkload(o) })
	c.clearServerCaches()
	for _, object := range initial {
		if object.GetKind() == "Namespace" {
			harness.Eventually(c.t, func() error {
				return c.api.Get(c.t.Context(), client.ObjectKey{Namespace: object.GetName(), Name: "default"}, &corev1.ServiceAccount{})
			})
		}
	}
	c.createObjects(all, isPod)
	c.awaitControllers()
	c.createObjects(all, func(o *unstructured.Unstructured) bool { return isWorkload(o) && !isPod(o) })
	for _, s := range all {
		s.selectWorkloads()
		c.counts[createdWorkloads] += len(s.workloads)
	}
	c.addUsers(all)
	c.awaitRest(workloadsOf(all))
	c.dropBroken(all)

	// A change to Nodes or to the whole cluster leaves some workloads as they are, so their restart may fail
	// for a reason that has nothing to do with the change. A rehearsal finds those workloads.
	rehearsed := slices.DeleteFunc(slices.Clone(all), func(s *scenario) bool { return !s.changesNodes() && s.settings == nil })
	if len(rehearsed) > 0 {
		c.recordTemplates(rehearsed)
		c.restartWorkloads(rehearsed)
		c.dropBroken(rehearsed)
	}
	if all[0].settings != nil {
		c.recycleVolumes() // or a workload that gets no class could fail for lack of those that the rehearsal used
	}
	for _, s := range all {
		if s.prepare != "" {
			c.kubectl(s.prepare)
		}
	}
}

func hasKind(kind string) func(*unstructured.Unstructured) bool {
	return func(object *unstructured.Unstructured) bool { return object.GetKind() == kind }
}

func workloadsOf(all []*scenario) (workloads []*restarted) {
	for _, s := range all {
		workloads = append(workloads, s.workloads...)
	}
	return workloads
}

func (c *cluster) recordTemplates(all []*scenario) {
	c.t.Helper()
	for _, w := range workloadsOf(all) {
		w.template = c.storedTemplate(w)
	}
}

func (c *cluster) storedTemplate(w *restarted) any {
	c.t.Helper()
	stored := w.object.DeepCopy()
	objects.Must(c.t, c.api.Get(c.t.Context(), client.ObjectKeyFromObject(stored), stored))
	template, _, _ := unstructured.NestedFieldNoCopy(stored.Object, "spec", "template")
	return template
}

// selectWorkloads finds the namespaces and the workloads that the change of a scenario is about.
func (s *scenario) selectWorkloads() {
	for _, object := range slices.Concat(s.before, s.change) {
		if object.GetKind() == "Namespace" && object.GetLabels()[policy.EnforceLabel] != "" && !slices.Contains(s.namespaces, object.GetName()) {
			s.namespaces = append(s.namespaces, object.GetName())
		}
	}
	for _, object := range s.before {
		if w := newRestarted(object); w != nil && slices.Contains(s.namespaces, object.GetNamespace()) {
			s.workloads = append(s.workloads, w)
		}
	}
}

// dropBroken deletes the workloads that do not run before the change, and takes them out of the change.
func (c *cluster) dropBroken(all []*scenario) {
	c.t.Helper()
	var dropped []*restarted
	for _, s := range all {
		for _, w := range s.workloads {
			if w.broken == "" {
				continue
			}
			if !s.dropsBroken {
				c.t.Fatalf("%s does not run before the change: %s", w.key(), w.broken)
			}
			c.excuse(deletedBeforeChange, w.key()+": "+w.broken)
			dropped = append(dropped, w)
			objects.Must(c.t, c.api.Delete(c.t.Context(), w.object.DeepCopy(), client.PropagationPolicy(metav1.DeletePropagationForeground)))
			s.change = slices.DeleteFunc(s.change, func(o *unstructured.Unstructured) bool { return o.GetName() == w.object.GetName() })
			s.changeText = toYAML(c.t, s.change)
		}
		s.workloads = slices.DeleteFunc(s.workloads, func(w *restarted) bool { return w.broken != "" })
	}
	for _, w := range dropped {
		harness.Holds(c.t, w.key()+" is deleted", func() bool {
			return apierrors.IsNotFound(c.api.Get(c.t.Context(), client.ObjectKeyFromObject(w.object), w.object.DeepCopy()))
		})
	}
	if len(dropped) > 0 {
		c.awaitRest(nil)
	}
}

// restartPatch is the patch of kubectl rollout restart.
const restartPatch = `{"spec":{"template":{"metadata":{"annotations":{"kubectl.kubernetes.io/restartedAt":%q}}}}}`

// restartWorkloads restarts all running workloads, and then tries the idle ones.
func (c *cluster) restartWorkloads(all []*scenario) {
	c.t.Helper()
	c.restartRunning(workloadsOf(all))
	c.tryIdle(all)
}

// restartRunning restarts the running workloads at once, except those that the change or a printed command
// has restarted. The second team follows when the others have finished.
func (c *cluster) restartRunning(workloads []*restarted) {
	c.t.Helper()
	for _, isSecondTeam := range []bool{false, true} {
		team := slices.DeleteFunc(slices.Clone(workloads), func(w *restarted) bool {
			return w.idle || (w.object.GetNamespace() == secondTeam) != isSecondTeam
		})
		for _, w := range team {
			if reflect.DeepEqual(w.template, c.storedTemplate(w)) {
				w.deniedUntilRollout = w.object.GetKind() == "DaemonSet" && c.deniesDaemonPod(w)
				c.patch(w.object, fmt.Sprintf(restartPatch, time.Now().Format(time.RFC3339Nano)))
			}
			c.removePartition(w)
		}
		if len(team) > 0 {
			c.awaitRest(team)
		}
	}
}

// tryIdle starts one Pod of each idle workload of a scenario in turn, and stops it again. It returns the workloads
// of the last turn.
func (c *cluster) tryIdle(all []*scenario) (last []*restarted) {
	c.t.Helper()
	var rounds [][]*restarted
	for _, s := range all {
		round := 0
		for _, w := range s.workloads {
			if !w.idle {
				continue
			}
			if round == len(rounds) {
				rounds = append(rounds, nil)
			}
			rounds[round] = append(rounds[round], w)
			round++
		}
	}

	for _, round := range rounds {
		for _, w := range round {
			c.start(w)
		}
		c.awaitRest(round)
		c.stopIdle(round)
		last = round
	}
	return last
}

// deniesDaemonPod reports whether the server denies a copy of some Pod of a DaemonSet. A restart cannot show that,
// because it takes the DaemonSet off the nodes on which its Pods would be denied.
func (c *cluster) deniesDaemonPod(w *restarted) bool {
	c.t.Helper()
	var pods corev1.PodList
	objects.Must(c.t, c.api.List(c.t.Context(), &pods, client.InNamespace(w.object.GetNamespace())))

	return slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool {
		owner := metav1.GetControllerOf(&pod)
		if owner == nil || owner.Kind != "DaemonSet" || owner.Name != w.object.GetName() {
			return false
		}

		pod.Name, pod.UID, pod.ResourceVersion, pod.Spec.NodeName = "", "", "", ""
		err := c.api.Create(c.t.Context(), &pod, client.DryRunAll)
		return apierrors.IsForbidden(err) && strings.Contains(err.Error(), `.affinity.cozystack.io" denied`)
	})
}

// stopIdle stops the idle workloads that were started, and waits until their Pods are gone.
func (c *cluster) stopIdle(workloads []*restarted) {
	c.t.Helper()
	for _, w := range workloads {
		if w.idle && w.running != nil {
			c.stop(w)
		}
	}
	c.awaitRest(nil)
}

// removePartition lets the restart of a StatefulSet reach all its Pods. The answers are about every Pod,
// because one below the partition gets its class too when it is deleted.
func (c *cluster) removePartition(w *restarted) {
	c.t.Helper()
	partition, _, _ := unstructured.NestedInt64(w.object.Object, "spec", "updateStrategy", "rollingUpdate", "partition")
	if partition > 0 {
		c.patch(w.object, `{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}`)
	}
}

// confirmPendingBefore starts the idle workloads of which a command says that they could not run before the
// change either. If that is right they get no node, and so leave no trace. Of a running workload it would
// mean that its restart stalls, which cannot be tried without changing the scenario.
func (c *cluster) confirmPendingBefore(all []*scenario) {
	c.t.Helper()
	var claimed []*restarted
	scenarioOf := map[*restarted]*scenario{}
	for _, s := range all {
		for _, w := range s.workloads {
			isClaimed := func(a *answer) bool { return a.pendingBefore[w.key()] }
			if w.idle && slices.ContainsFunc(slices.Collect(maps.Values(s.answers)), isClaimed) {
				claimed = append(claimed, w)
				scenarioOf[w] = s
				c.start(w)
			}
		}
	}
	if len(claimed) == 0 {
		return
	}
	c.awaitRest(claimed)
	for _, w := range claimed {
		if w.brokenBefore = w.broken != ""; !w.brokenBefore {
			c.fault(scenarioOf[w], "false alarm", w.key()+" is said to stay Pending before the change, but it runs")
		} else {
			c.t.Logf("%s does not run before the change: %s", w.key(), w.broken)
		}
		w.broken = ""
	}
	c.stopIdle(claimed)
}

// stop reverses start.
func (c *cluster) stop(w *restarted) {
	c.t.Helper()
	switch w.object.GetKind() {
	case "CronJob":
		objects.Must(c.t, c.api.Delete(c.t.Context(), w.running, client.PropagationPolicy(metav1.DeletePropagationBackground)))
	case "Job":
		c.patch(w.object, `{"spec":{"suspend":true}}`)
	default:
		c.patch(w.object, `{"spec":{"replicas":0}}`)
	}
	w.running = nil
}

// start makes an idle workload create one Pod.
func (c *cluster) start(w *restarted) {
	c.t.Helper()
	switch w.running = w.object; w.object.GetKind() {
	case "CronJob":
		spec, _, _ := unstructured.NestedMap(w.object.Object, "spec", "jobTemplate", "spec")
		spec["parallelism"] = int64(1)
		owner := w.object.DeepCopy()
		objects.Must(c.t, c.api.Get(c.t.Context(), client.ObjectKeyFromObject(owner), owner))
		w.running = &unstructured.Unstructured{Object: map[string]any{"apiVersion": "batch/v1", "kind": "Job", "spec": spec}}
		w.running.SetNamespace(owner.GetNamespace())
		w.running.SetName(owner.GetName() + "-manual")
		w.running.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())})
		c.applyObject(w.running)
	case "Job":
		c.patch(w.object, `{"spec":{"suspend":false,"parallelism":1}}`)
	default:
		c.patch(w.object, `{"spec":{"replicas":1}}`)
	}
}

// probeDeployment returns a workload that needs nothing from a node.
func probeDeployment() *appsv1.Deployment {
	podLabels := map[string]string{"probe": "true"}
	return &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: "probe"}, Spec: appsv1.DeploymentSpec{
		Replicas: new(int32(0)), Selector: &metav1.LabelSelector{MatchLabels: podLabels},
		Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: podLabels}, Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: "main", Image: "example.com/app:1"}}, TerminationGracePeriodSeconds: new(int64(0)),
			Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
		}},
	}}
}

// awaitControllers returns when the controllers, the scheduler and KWOK have worked off their queues.
func (c *cluster) awaitControllers() {
	c.t.Helper()
	for _, replicas := range []int32{1, 0} {
		probe := probeDeployment()
		objects.Must(c.t, c.api.Patch(c.t.Context(), probe, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))))
		harness.Holds(c.t, "the probe is scaled", func() bool {
			c.refresh(probe)
			return probe.Status.ObservedGeneration == probe.Generation && probe.Status.Replicas == replicas && probe.Status.AvailableReplicas == replicas
		})
	}
}

// The number of probes during which nothing may change. A workload that lacks Pods for no visible reason
// may be in a controller's backoff.
const restProbes, unexplainedProbes = 3, 15

// awaitRest waits until no Pod changes any more, and sets broken on the workloads.
func (c *cluster) awaitRest(workloads []*restarted) {
	c.t.Helper()
	last, unchanged := "", 0
	var unexplained []*restarted
	for deadline := time.Now().Add(10 * time.Minute); ; {
		c.awaitControllers()
		var pods corev1.PodList
		objects.Must(c.t, c.api.List(c.t.Context(), &pods))
		stalled := c.startPods(pods.Items)
		state, busy := describePods(pods.Items, stalled)
		if unchanged++; state != last || busy != "" {
			last, unchanged = state, 0
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("the Pods do not come to rest: %s", busy)
		}
		if unchanged < restProbes {
			continue
		}
		if unchanged == restProbes {
			unexplained = slices.Clone(workloads)
		}
		unexplained = slices.DeleteFunc(unexplained, func(w *restarted) bool { return w.running == nil || c.observeRestart(w, pods.Items, stalled) })
		if len(unexplained) == 0 || unchanged >= unexplainedProbes {
			return
		}
	}
}

func unschedulable(pod *corev1.Pod) string {
	for _, condition := range pod.Status.Conditions {
		if pod.Spec.NodeName == "" && (condition.Reason == corev1.PodReasonUnschedulable || condition.Reason == corev1.PodReasonSchedulingGated) {
			return condition.Message
		}
	}
	return ""
}

// describePods returns a text that changes whenever a Pod makes progress, and a Pod that is about to.
func describePods(pods []corev1.Pod, stalled map[types.UID]string) (state, busy string) {
	var text strings.Builder
	for i := range pods {
		pod := &pods[i]
		if pod.Labels["probe"] != "" {
			continue
		}
		fmt.Fprintln(&text, pod.UID, pod.Spec.NodeName, pod.Status.Phase)
		starting := pod.Spec.NodeName != "" && pod.Status.Phase == corev1.PodPending && stalled[pod.UID] == ""
		ours := cmp.Or(pod.Spec.SchedulerName, corev1.DefaultSchedulerName) == corev1.DefaultSchedulerName
		waiting := pod.Spec.NodeName == "" && ours && (unschedulable(pod) == "" || pod.Status.NominatedNodeName != "")
		if starting || waiting || pod.DeletionTimestamp != nil {
			busy = "Pod " + pod.Namespace + "/" + pod.Name
		}
	}
	return text.String(), busy
}

// observeRestart sets broken on a workload. It returns false if the workload lacks Pods, and has none that
// is unschedulable or waits for a disk.
func (c *cluster) observeRestart(w *restarted, pods []corev1.Pod, stalled map[types.UID]string) (explained bool) {
	c.t.Helper()
	stored := w.running.DeepCopy()
	objects.Must(c.t, c.api.Get(c.t.Context(), client.ObjectKeyFromObject(stored), stored))
	number := func(path ...string) int64 { n, _, _ := unstructured.NestedInt64(stored.Object, path...); return n }
	selector, _, _ := unstructured.NestedStringMap(stored.Object, "spec", "selector", "matchLabels")
	scheduled := int64(0)
	w.stuckPod = nil
	for i := range pods {
		pod := &pods[i]
		if pod.Namespace != stored.GetNamespace() || !labels.SelectorFromSet(selector).Matches(labels.Set(pod.Labels)) {
			continue
		}
		if w.broken = cmp.Or(unschedulable(pod), stalled[pod.UID]); w.broken != "" {
			w.stuckPod = pod
			return true
		}
		if pod.Spec.NodeName != "" {
			scheduled++
		}
	}
	wanted, updated := number("spec", "replicas"), number("status", "updatedReplicas")
	switch stored.GetKind() {
	case "Job":
		wanted, updated, scheduled = 1, 1, min(scheduled, 1)
	case "DaemonSet":
		wanted, updated = max(1, number("status", "desiredNumberScheduled")), number("status", "updatedNumberScheduled")
	}
	current := stored.GetKind() == "Job" || number("status", "observedGeneration") == stored.GetGeneration()
	if w.broken = ""; !current || updated != wanted || scheduled != wanted {
		w.broken = fmt.Sprintf("of %d Pods, %d are updated and %d scheduled", wanted, updated, scheduled)
		if failure := replicaFailure(stored); failure != "" {
			w.broken += ": " + failure
		}
		c.wake(stored, selector)
	}
	return w.broken == ""
}

// replicaFailure returns why the API server has rejected a Pod of a Deployment, or "". The other kinds that the test
// restarts have no such condition.
func replicaFailure(workload *unstructured.Unstructured) string {
	conditions, _, _ := unstructured.NestedSlice(workload.Object, "status", "conditions")
	for _, item := range conditions {
		condition, _ := item.(map[string]any)
		if condition["type"] == string(appsv1.DeploymentReplicaFailure) {
			return fmt.Sprint(condition["message"])
		}
	}
	return ""
}

// wake ends the backoff of a controller that could not create a Pod, for example until a quota was released.
func (c *cluster) wake(workload *unstructured.Unstructured, selector map[string]string) {
	c.t.Helper()
	touch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"labels":{"example.com/woken":"%d"}}}`, time.Now().UnixNano()))
	var sets appsv1.ReplicaSetList
	objects.Must(c.t, c.api.List(c.t.Context(), &sets, client.InNamespace(workload.GetNamespace()), client.MatchingLabels(selector)))
	for i := range sets.Items {
		objects.Must(c.t, client.IgnoreNotFound(c.api.Patch(c.t.Context(), &sets.Items[i], touch)))
	}
}

// preemptions returns, for each Pod that the scheduler has preempted, the Pod that took its place.
func (c *cluster) preemptions() map[types.UID]objectName {
	c.t.Helper()
	var events corev1.EventList
	objects.Must(c.t, c.api.List(c.t.Context(), &events, client.MatchingFields{"involvedObject.kind": "Pod"}))
	found := map[types.UID]objectName{}
	for _, event := range events.Items {
		if event.Reason != "Preempted" {
			continue
		}

		// The Event has only the UID of the preemptor. That Pod may be gone, but its own Events have its name.
		at := slices.IndexFunc(events.Items, func(other corev1.Event) bool {
			uid := other.InvolvedObject.UID
			return uid != "" && strings.Contains(event.Message, string(uid))
		})
		if at < 0 {
			c.t.Fatalf("Event %s does not name the preemptor: %s", event.Name, event.Message)
		}
		preemptor := events.Items[at].InvolvedObject
		found[event.InvolvedObject.UID] = objectName{preemptor.Namespace, preemptor.Name}
	}
	return found
}
