package audit

import (
	"context"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Pod is what is judged of a Pod, and where it is.
type Pod struct {
	review.Pod
	Namespace, Node string
	Ending          bool // it is being deleted
}

type podItem struct {
	Metadata struct {
		review.Metadata
		Namespace         string `json:"namespace"`
		DeletionTimestamp string `json:"deletionTimestamp"`
	} `json:"metadata"`
	Spec struct {
		review.Spec
		NodeName string `json:"nodeName"`
	} `json:"spec"`
	Status struct {
		Phase corev1.PodPhase `json:"phase"`
	} `json:"status"`
}

func (i *podItem) pod() Pod {
	return Pod{Pod: review.Pod{Metadata: i.Metadata.Metadata, Spec: i.Spec.Spec}, Namespace: i.Metadata.Namespace, Node: i.Spec.NodeName, Ending: i.Metadata.DeletionTimestamp != ""}
}

// readPod reads one in JSON, and whether it has finished.
func readPod(text []byte) (Pod, bool, error) {
	var item podItem
	err := json.Unmarshal(text, &item)
	item.Metadata.Annotations = review.Legible(item.Metadata.Annotations)
	return item.pod(), finished(item.Status.Phase), err
}

func finished(phase corev1.PodPhase) bool {
	return phase == corev1.PodSucceeded || phase == corev1.PodFailed
}

// podOf is readPod of one that is decoded, with which it shares what it can.
func podOf(whole *corev1.Pod) Pod {
	pod := Pod{Namespace: whole.Namespace, Node: whole.Spec.NodeName, Ending: whole.DeletionTimestamp != nil}
	pod.Metadata = review.Metadata{Name: whole.Name, GenerateName: whole.GenerateName, UID: whole.UID,
		Labels: whole.Labels, Annotations: review.Legible(whole.Annotations), OwnerReferences: whole.OwnerReferences}
	pod.Spec.NodeSelector, pod.Spec.Tolerations, pod.Spec.SchedulingGates = whole.Spec.NodeSelector, whole.Spec.Tolerations, whole.Spec.SchedulingGates
	if a := whole.Spec.Affinity; a != nil {
		pod.Spec.Affinity = &affinityclass.Affinity{PodAffinity: a.PodAffinity, PodAntiAffinity: a.PodAntiAffinity}
		if n := a.NodeAffinity; n != nil {
			pod.Spec.Affinity.NodeAffinity = &affinityclass.NodeAffinity{
				Required: n.RequiredDuringSchedulingIgnoredDuringExecution, Preferred: n.PreferredDuringSchedulingIgnoredDuringExecution}
		}
	}
	return pod
}

// Pods visits those of a namespace that have not finished, or of all namespaces when it is empty.
// Nothing is decoded that is not judged.
func Pods(ctx context.Context, config *rest.Config, namespace string, visit func(Pod) error) error {
	pods := feed.Resource{GroupVersionKind: state.Pod.WithVersion("v1"), Resource: "pods"}
	_, err := feed.Items(ctx, config, pods, namespace, func(text []byte) error {
		pod, _, err := readPod(text)
		if err != nil {
			return err
		}
		return visit(pod)
	})
	return err
}
