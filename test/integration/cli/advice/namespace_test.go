package advice_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// bystander is a Deployment without a class that runs in dc1, in every namespace.
const bystander = "bystander"

// namespace is the namespace of one case.
type namespace struct {
	t    *testing.T
	name string
}

func newNamespace(t *testing.T, name string) *namespace {
	n, object := &namespace{t, name}, &unstructured.Unstructured{}
	objects.Must(n.t, cp.CreateNamespace(t.Context(), name, nil))
	objects.Must(n.t, yaml.Unmarshal([]byte(workload("Deployment", bystander, "namespace: "+name, "", inDC1)), object))
	objects.Must(n.t, installed.Client.Create(t.Context(), object))
	n.awaitRunning(bystander, "dc1")
	return n
}

func (n *namespace) run(actor, line, input string) {
	n.t.Helper()
	_, err := shell(n.t.Context(), actor, n.name, line, input)
	objects.Must(n.t, err)
}

const (
	unlabelled       = "enforce= inject="          // leaves the mode to the installation
	withoutInjection = "enforce=warn inject=false" // admits Pods outside their class
)

// configure sets the labels and annotations of the namespace. An empty value leaves a label out.
func (n *namespace) configure(settings string) {
	var object corev1.Namespace
	objects.Must(n.t, installed.Client.Get(n.t.Context(), client.ObjectKey{Name: n.name}, &object))
	for setting := range strings.FieldsSeq("enforce=deny inject=false " + settings) {
		switch key, value, _ := strings.Cut(prefix+setting, "="); {
		case value == "":
			delete(object.Labels, key)
		case key == policy.EnforceLabel || key == policy.InjectLabel:
			object.Labels[key] = value
		default:
			metav1.SetMetaDataAnnotation(&object.ObjectMeta, key, value)
		}
	}
	objects.Must(n.t, installed.Client.Update(n.t.Context(), &object))
	if object.Labels[policy.EnforceLabel] == "deny" {
		harness.Holds(n.t, "the webhook is called", func() bool { return !n.reaches("vault") })
	}
}

// pods returns the Pods of a workload that are not being deleted.
func (n *namespace) pods(app string) []corev1.Pod {
	var list corev1.PodList
	objects.Must(n.t, installed.Client.List(n.t.Context(), &list, client.InNamespace(n.name), client.MatchingLabels{"app": app}))
	return slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil })
}

func (n *namespace) restart(app string) {
	objects.Must(n.t, installed.Client.DeleteAllOf(n.t.Context(), &corev1.Pod{}, client.InNamespace(n.name), client.MatchingLabels{"app": app}))
}

func awaitsScheduler(pod corev1.Pod) bool { return len(pod.Status.Conditions) == 0 }

// awaitPods waits until the scheduler has placed or rejected that many Pods of the workload.
func (n *namespace) awaitPods(count int) {
	n.t.Helper()
	harness.Holds(n.t, "the scheduler has seen the Pods", func() bool { return len(slices.DeleteFunc(n.pods("app"), awaitsScheduler)) == count })
}

// awaitPending waits until the scheduler has rejected a Pod of the workload, and has seen the others.
func (n *namespace) awaitPending() {
	n.t.Helper()
	harness.Holds(n.t, "a Pod is unschedulable", func() bool {
		pods := n.pods("app")
		return !slices.ContainsFunc(pods, awaitsScheduler) && slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return pod.Spec.NodeName == "" }) &&
			(pods[0].OwnerReferences[0].Kind != "ReplicaSet" || len(pods) == 2)
	})
}

// awaitRunning waits until all Pods of a workload run, or have completed, on the given nodes.
func (n *namespace) awaitRunning(app, want string) {
	n.t.Helper()
	harness.Eventually(n.t, func() error {
		var nodes []string
		for _, pod := range n.pods(app) {
			if pod.Status.Phase != corev1.PodRunning && pod.Status.Phase != corev1.PodSucceeded {
				return fmt.Errorf("%s is %s: %+v", pod.Name, pod.Status.Phase, pod.Status.Conditions)
			}
			nodes = append(nodes, pod.Spec.NodeName)
		}
		if slices.Sort(nodes); strings.Join(nodes, " ") != want {
			return fmt.Errorf("the Pods of %s run on %v, want [%s]", app, nodes, want)
		}
		return nil
	})
}

func (n *namespace) allowList() string {
	var object corev1.Namespace
	objects.Must(n.t, installed.Client.Get(n.t.Context(), client.ObjectKey{Name: n.name}, &object))
	return object.Annotations[policy.AllowedClassesAnnotation]
}

// checkRequirementsHold checks that the workload's Pods run on nodes that satisfy the node constraints which its
// author wrote. The workload is the last of the manifests.
func (n *namespace) checkRequirementsHold(manifests string) {
	var object struct {
		Spec struct {
			corev1.PodSpec `json:",inline"`
			Template       *corev1.PodTemplateSpec `json:"template"`
		} `json:"spec"`
	}
	documents := strings.Split(manifests, "---\n")
	objects.Must(n.t, yaml.Unmarshal([]byte(documents[len(documents)-1]), &object))
	written := &corev1.Pod{Spec: object.Spec.PodSpec}
	if object.Spec.Template != nil {
		written.Spec = object.Spec.Template.Spec
	}
	harness.Eventually(n.t, func() error {
		for _, pod := range n.pods("app") {
			var node corev1.Node
			if err := installed.Client.Get(n.t.Context(), client.ObjectKey{Name: pod.Spec.NodeName}, &node); err != nil {
				return fmt.Errorf("read the node of Pod %s: %w", pod.Name, err)
			}
			if matches, _ := nodeaffinity.GetRequiredNodeAffinity(written).Match(&node); !matches {
				return fmt.Errorf("the author of Pod %s ruled out its node %s", pod.Name, node.Name)
			}
		}
		return nil
	})
}

// reachableNodes returns the nodes that another Deployment of the namespace can use.
func (n *namespace) reachableNodes() []string {
	return slices.DeleteFunc([]string{"dc1", "dc2", "gpu", "vault"}, func(node string) bool { return !n.reaches(node) })
}

// reaches reports whether a Pod of the bystander is admitted if it names and selects the class of a node.
// The real creator sends it, so that an exemption applies.
func (n *namespace) reaches(node string) (admitted bool) {
	probe := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: n.name, Name: "probe", Labels: map[string]string{"app": bystander},
			Annotations: map[string]string{policy.ClassAnnotation: node}, OwnerReferences: n.pods(bystander)[0].OwnerReferences},
		Spec: corev1.PodSpec{NodeSelector: map[string]string{"pool": node}, Tolerations: []corev1.Toleration{{Key: node, Operator: corev1.TolerationOpExists}},
			Containers: []corev1.Container{{Name: "main", Image: "app"}}},
	}
	harness.Eventually(n.t, func() error {
		err := replicaSetController.Create(n.t.Context(), probe.DeepCopy(), client.DryRunAll)
		if admitted = err == nil; apierrors.IsForbidden(err) {
			return nil
		}
		return err
	})
	return admitted
}
