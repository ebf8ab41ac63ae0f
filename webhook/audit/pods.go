package audit

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Pod holds the fields of a Pod that a review needs, and its namespace and node.
type Pod struct {
	review.Pod
	Namespace, Node string
	Ends            time.Time // the deletionTimestamp; zero unless the Pod is being deleted
	unread          error     // set if only the name, namespace and node could be decoded
}

type podItem struct {
	Metadata struct {
		review.Metadata
		Namespace         string    `json:"namespace"`
		DeletionTimestamp time.Time `json:"deletionTimestamp"`
	} `json:"metadata"`
	Spec struct {
		review.Spec
		NodeName string `json:"nodeName"`
	} `json:"spec"`
	Status struct {
		Phase corev1.PodPhase `json:"phase"`
	} `json:"status"`
}

// endsSoon reports whether the Pod's deletion time is within ten minutes of now. Being deleted is
// not enough, because a user can choose a grace period of a year or keep the Pod with a finalizer.
func (p *Pod) endsSoon(now time.Time) bool {
	return !p.Ends.IsZero() && p.Ends.Sub(now).Abs() <= 10*time.Minute
}

func (i *podItem) pod() Pod {
	return Pod{Pod: review.Pod{Metadata: i.Metadata.Metadata, Spec: i.Spec.Spec}, Namespace: i.Metadata.Namespace, Node: i.Spec.NodeName, Ends: i.Metadata.DeletionTimestamp}
}

// readPod decodes a Pod from JSON and reports whether it has finished. A Pod that admission could
// not decode either is returned with its unread field set.
func readPod(text []byte) (Pod, bool, error) {
	var item podItem
	unread := bounded.Unmarshal(text, &item, 0)
	if unread == nil {
		item.Metadata.Annotations = review.RelevantAnnotations(item.Metadata.Annotations)
		return item.pod(), finished(item.Status.Phase), nil
	}
	var head struct {
		Metadata struct{ Name, Namespace string }
		Spec     struct{ NodeName string }
	}
	err := json.Unmarshal(text, &head, json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true))
	pod := Pod{Namespace: head.Metadata.Namespace, Node: head.Spec.NodeName}
	pod.Metadata.Name, pod.unread = head.Metadata.Name, fmt.Errorf("read Pod %s/%s: %.300s", pod.Namespace, head.Metadata.Name, unread.Error())
	return pod, false, err
}

// estimateSize returns the approximate memory use of a Pod and its verdict in bytes. A typical Pod
// takes 4 KiB.
func estimateSize(pod *review.Pod) int {
	const each, value = 1 << 10, 96
	text, _ := json.Marshal(pod) // cannot fail: the Pod was decoded from JSON
	return each + len(text) + value*bounded.Values(text)
}

func finished(phase corev1.PodPhase) bool {
	return phase == corev1.PodSucceeded || phase == corev1.PodFailed
}

// podFromObject converts a decoded Pod for an Impact. The result shares maps and slices with it.
func podFromObject(whole *corev1.Pod) Pod {
	pod := Pod{Namespace: whole.Namespace, Node: whole.Spec.NodeName}
	pod.Metadata = review.Metadata{Name: whole.Name, GenerateName: whole.GenerateName, UID: whole.UID,
		Labels: whole.Labels, Annotations: review.RelevantAnnotations(whole.Annotations), OwnerReferences: whole.OwnerReferences}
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

// Pods calls visit for each unfinished Pod in a namespace, or in all namespaces if it is empty. It
// decodes only the fields that a review needs.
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

// recordTaggedPod adds a Pod to the State if it has binary affinity tags, because other Pods may
// require or forbid it as a neighbour.
func recordTaggedPod(s *state.State, pod *Pod) error {
	var tags map[string]string
	for key, value := range pod.Metadata.Labels {
		if !strings.HasPrefix(key, binaryaffinity.TagPrefix) {
			continue
		}
		if tags == nil {
			tags = map[string]string{}
		}
		tags[key] = value
	}
	if tags == nil {
		return nil
	}
	placed := &corev1.Pod{}
	placed.Labels = tags
	placed.Namespace, placed.Name, placed.UID, placed.Spec.NodeName = pod.Namespace, pod.Metadata.Name, pod.Metadata.UID, pod.Node
	return s.Set(state.Pod, placed)
}

// requiresNeighbours reports whether the Pod has a required binary affinity. It returns false for an
// invalid value, which can be reported without knowing any other Pod.
func (p *Pod) requiresNeighbours() bool {
	parsed, errs := binaryaffinity.Of(p.Metadata.Annotations, nil)
	return len(errs) == 0 && parsed.Value.Requires()
}

// creator returns what the Pod itself reveals about its creator. A mirror Pod is owned by its Node
// and was created by a kubelet.
func (p *Pod) creator() review.Creator {
	_, mirror := p.Metadata.Annotations[lineage.AnnotationMirrorPod]
	for _, owner := range p.Metadata.OwnerReferences {
		if mirror && schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind) == corev1.SchemeGroupVersion.WithKind("Node") {
			return review.Creator{Groups: []string{"system:nodes"}}
		}
	}
	return review.Creator{}
}
