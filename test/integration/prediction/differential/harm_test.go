package differential_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/watch"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file finds the harm that an action does to the workloads of all namespaces.

// harm is something that a printed command must never cause.
type harm struct {
	object       objectName // a Node has the name of its scenario as its namespace
	kind, detail string
}

const harmOutage = "too few Pods served"

func isServing(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// workloadOf returns the Deployment or other controller of a Pod, or the Pod itself if it has none.
func workloadOf(pod *corev1.Pod) objectName {
	owner := metav1.GetControllerOf(pod)
	if owner == nil {
		return objectName{pod.Namespace, pod.Name}
	}
	return objectName{pod.Namespace, strings.TrimSuffix(owner.Name, "-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey])}
}

// podHistory holds the Pods before an action, and every change to a Pod during it.
type podHistory struct {
	before []corev1.Pod
	events []watch.Event
}

// watchPods runs an action under a watch, so that even the shortest outage is recorded.
func (c *cluster) watchPods(action func()) podHistory {
	c.t.Helper()
	config, err := c.cp.RESTConfig()
	objects.Must(c.t, err)
	pods := corev1client.NewForConfigOrDie(config).Pods(metav1.NamespaceAll)
	list, err := pods.List(c.t.Context(), metav1.ListOptions{})
	objects.Must(c.t, err)
	watcher, err := watchtools.NewRetryWatcherWithContext(c.t.Context(), list.ResourceVersion, &cache.ListWatch{WatchFuncWithContext: pods.Watch})
	objects.Must(c.t, err)
	defer watcher.Stop()

	// Events arrive in order, so the history is complete when a Pod that is created after the action appears.
	const markerName = "end-of-watch"
	history, complete := podHistory{before: list.Items}, make(chan bool, 1)
	go func() {
		defer close(complete)
		for event := range watcher.ResultChan() {
			pod, isPod := event.Object.(*corev1.Pod)
			if !isPod || pod.Name == markerName {
				complete <- isPod
				return
			}
			history.events = append(history.events, event)
		}
	}()
	action()
	marker := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: markerName}, Spec: probeDeployment().Spec.Template.Spec}
	marker.Spec.SchedulerName = "none"
	c.create(marker)
	objects.Must(c.t, c.api.Delete(c.t.Context(), marker))
	if !<-complete {
		c.t.Fatal("the watch of the Pods ended early")
	}
	return history
}

// evicted returns the workloads of which a NoExecute taint has evicted a Pod.
func (h podHistory) evicted() sets.Set[objectName] {
	found := sets.New[objectName]()
	for _, event := range h.events {
		pod := event.Object.(*corev1.Pod)
		ranBefore := slices.ContainsFunc(h.before, func(old corev1.Pod) bool { return old.UID == pod.UID })
		if ranBefore && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Reason == "DeletionByTaintManager" }) {
			found.Insert(workloadOf(pod))
		}
	}
	return found
}

// service describes the serving Pods of a workload during an action.
type service struct {
	before, after map[types.UID]string // their nodes
	fewest        int
}

func (h podHistory) services() map[objectName]*service {
	all := map[objectName]*service{}
	serviceOf := func(pod *corev1.Pod) *service {
		name := workloadOf(pod)
		if all[name] == nil {
			all[name] = &service{before: map[types.UID]string{}, after: map[types.UID]string{}}
		}
		return all[name]
	}
	for i := range h.before {
		if pod := &h.before[i]; isServing(pod) {
			s := serviceOf(pod)
			s.before[pod.UID], s.after[pod.UID] = pod.Spec.NodeName, pod.Spec.NodeName
			s.fewest++
		}
	}
	for _, event := range h.events {
		pod := event.Object.(*corev1.Pod)
		s := serviceOf(pod)
		delete(s.after, pod.UID)
		if event.Type != watch.Deleted && isServing(pod) {
			s.after[pod.UID] = pod.Spec.NodeName
		}
		s.fewest = min(s.fewest, len(s.after))
	}
	return all
}

// inventory holds what findHarm needs to know about the objects other than Pods.
type inventory struct {
	minServing             map[objectName]int // what its rolling update keeps available
	classes                map[objectName]string
	daemonSets, failedJobs sets.Set[objectName]
	nodes                  map[string]corev1.Node
}

func (c *cluster) readInventory() inventory {
	c.t.Helper()
	var (
		deployments  appsv1.DeploymentList
		statefulSets appsv1.StatefulSetList
		daemonSets   appsv1.DaemonSetList
		jobs         batchv1.JobList
		nodes        corev1.NodeList
		namespaces   corev1.NamespaceList
	)
	for _, list := range []client.ObjectList{&deployments, &statefulSets, &daemonSets, &jobs, &nodes, &namespaces} {
		objects.Must(c.t, c.api.List(c.t.Context(), list))
	}
	in := inventory{map[objectName]int{}, map[objectName]string{}, sets.New[objectName](), sets.New[objectName](), map[string]corev1.Node{}}
	defaults := map[string]string{}
	for _, n := range namespaces.Items {
		defaults[n.Name] = n.Annotations[policy.DefaultClassAnnotation]
	}
	add := func(meta, template metav1.ObjectMeta, minServing int32) objectName {
		name := objectName{meta.Namespace, meta.Name}
		in.minServing[name] = int(minServing)
		in.classes[name] = cmp.Or(template.Annotations[policy.ClassAnnotation], meta.Annotations[policy.ClassAnnotation], defaults[meta.Namespace])
		return name
	}
	scale := func(value *intstr.IntOrString, total int32, roundUp bool) int32 {
		scaled, err := intstr.GetScaledValueFromIntOrPercent(value, int(total), roundUp)
		objects.Must(c.t, err)
		return int32(scaled)
	}
	for _, d := range deployments.Items {
		unavailable := int32(1)
		if rolling := d.Spec.Strategy.RollingUpdate; rolling != nil {
			unavailable = scale(rolling.MaxUnavailable, *d.Spec.Replicas, false)
			if scale(rolling.MaxSurge, *d.Spec.Replicas, true) == 0 {
				unavailable = max(unavailable, 1)
			}
		}
		add(d.ObjectMeta, d.Spec.Template.ObjectMeta, *d.Spec.Replicas-unavailable)
	}
	for _, s := range statefulSets.Items {
		unavailable := int32(1)
		if rolling := s.Spec.UpdateStrategy.RollingUpdate; rolling != nil && rolling.MaxUnavailable != nil {
			unavailable = max(1, scale(rolling.MaxUnavailable, *s.Spec.Replicas, false))
		}
		add(s.ObjectMeta, s.Spec.Template.ObjectMeta, *s.Spec.Replicas-unavailable)
	}
	for _, d := range daemonSets.Items {
		unavailable := int32(1)
		if rolling := d.Spec.UpdateStrategy.RollingUpdate; rolling != nil {
			unavailable = scale(rolling.MaxUnavailable, d.Status.DesiredNumberScheduled, true)
		}
		in.daemonSets.Insert(add(d.ObjectMeta, d.Spec.Template.ObjectMeta, d.Status.DesiredNumberScheduled-unavailable))
	}
	for _, j := range jobs.Items {
		name := add(j.ObjectMeta, j.Spec.Template.ObjectMeta, *j.Spec.Parallelism) // each stopped Pod loses its work
		if slices.ContainsFunc(j.Status.Conditions, func(c batchv1.JobCondition) bool { return c.Type == batchv1.JobFailureTarget }) {
			in.failedJobs.Insert(name)
		}
	}
	for _, node := range nodes.Items {
		in.nodes[node.Name] = node
	}
	return in
}

// findHarm runs an action, which must wait for its effects.
func (c *cluster) findHarm(action func()) (found []harm) {
	c.t.Helper()
	before := c.readInventory()
	history := c.watchPods(action)
	after := c.readInventory()

	for name, s := range history.services() {
		if name.Namespace == metav1.NamespaceDefault {
			continue // the probe
		}
		// A workload that already lacks Pods must not lose another.
		needed := min(len(s.before), max(1, before.minServing[name]))
		if s.fewest < needed {
			found = append(found, harm{name, harmOutage, fmt.Sprintf("%d of %d were left, and it needs %d", s.fewest, len(s.before), needed)})
		}
		oldNodes, newNodes := sets.New(slices.Collect(maps.Values(s.before))...), sets.New(slices.Collect(maps.Values(s.after))...)
		if lost := oldNodes.Difference(newNodes); before.daemonSets.Has(name) && len(lost) > 0 {
			found = append(found, harm{name, "a DaemonSet lost a node", fmt.Sprint(sets.List(lost))})
		}
		for node := range newNodes.Difference(oldNodes) {
			if after.nodes[node].Labels[poolKey] == reservedClass {
				found = append(found, harm{name, "a Pod moved to a reserved node", node})
			}
		}
	}
	for name := range after.failedJobs.Difference(before.failedJobs) {
		found = append(found, harm{name, "a Job failed", "it has the condition FailureTarget"})
	}
	for name, class := range before.classes {
		if class != "" && after.classes[name] != class { // no scenario misspells a class
			found = append(found, harm{name, "a class was replaced", fmt.Sprintf("%q became %q", class, after.classes[name])})
		}
	}
	for name, node := range before.nodes {
		for _, old := range node.Spec.Taints {
			if slices.ContainsFunc(after.nodes[name].Spec.Taints, func(t corev1.Taint) bool { return t.MatchTaint(&old) && t.Value != old.Value }) {
				found = append(found, harm{objectName{node.Labels[scenarioKey], name}, "a taint was overwritten", old.ToString()})
			}
		}
	}
	return found
}
