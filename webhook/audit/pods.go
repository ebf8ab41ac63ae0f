package audit

import (
	"context"
	"fmt"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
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
	podDetails
}

// podDetails holds the fields of a Pod that a scan needs and a review does not.
type podDetails struct {
	claims        []string // names of its PersistentVolumeClaims
	unschedulable string   // the scheduler's message, if it found no node
	hook          bool     // it is a Helm hook
	ends          time.Time
	needs         *podNeeds // nil for the template of an operator's resource, which is incomplete
}

// podNeeds holds what a Pod needs from its node. It decodes from the JSON of a PodSpec.
type podNeeds struct {
	Containers     []containerNeeds             `json:"containers"`
	InitContainers []containerNeeds             `json:"initContainers"`
	Resources      *corev1.ResourceRequirements `json:"resources"`
	Overhead       corev1.ResourceList          `json:"overhead"`
	HostNetwork    bool                         `json:"hostNetwork"`
	SchedulerName  string                       `json:"schedulerName"`
}

type containerNeeds struct {
	Resources     corev1.ResourceRequirements    `json:"resources"`
	Ports         []corev1.ContainerPort         `json:"ports"`
	RestartPolicy *corev1.ContainerRestartPolicy `json:"restartPolicy"`
}

func needsOf(spec *corev1.PodSpec) *podNeeds {
	convert := func(containers []corev1.Container) (all []containerNeeds) {
		for i := range containers {
			all = append(all, containerNeeds{containers[i].Resources, containers[i].Ports, containers[i].RestartPolicy})
		}
		return all
	}
	return &podNeeds{convert(spec.Containers), convert(spec.InitContainers), spec.Resources, spec.Overhead, spec.HostNetwork, spec.SchedulerName}
}

// addTo sets the fields in a PodSpec, which then shares memory with n. It does nothing if n is nil.
func (n *podNeeds) addTo(spec *corev1.PodSpec) {
	convert := func(containers []containerNeeds) (all []corev1.Container) {
		for _, c := range containers {
			all = append(all, corev1.Container{Resources: c.Resources, Ports: c.Ports, RestartPolicy: c.RestartPolicy})
		}
		return all
	}
	if n != nil {
		spec.Containers, spec.InitContainers = convert(n.Containers), convert(n.InitContainers)
		spec.Resources, spec.Overhead, spec.HostNetwork, spec.SchedulerName = n.Resources, n.Overhead, n.HostNetwork, n.SchedulerName
	}
}

// clamp applies state.ClampQuantities in place. It does nothing if n is nil.
func (n *podNeeds) clamp() {
	var pod corev1.Pod
	n.addTo(&pod.Spec)
	state.ClampQuantities(&pod)
}

type podCondition struct {
	Type    corev1.PodConditionType `json:"type"`
	Reason  string                  `json:"reason"`
	Message string                  `json:"message"`
}

func (d *podDetails) readCondition(c podCondition) {
	if c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable {
		d.unschedulable = bounded.Shorten(c.Message, 512)
	}
}

// setClaims passes the Pod's claims to the review, because bound volumes relax an injected spread.
func (p *Pod) setClaims() {
	if len(p.claims) == 0 {
		return
	}
	volumes := make([]podVolume, len(p.claims))
	for i, name := range p.claims {
		volumes[i].Claim.Name = name
	}
	text, _ := json.Marshal(volumes)      // plain data
	_ = p.Spec.Claims.UnmarshalJSON(text) // it never fails
}

// readIdentity sets the fields in which the Pods of one template differ.
func (p *Pod) readIdentity(whole *corev1.Pod) {
	p.Metadata.Name, p.Metadata.UID, p.Node, p.unschedulable, p.ends = whole.Name, whole.UID, whole.Spec.NodeName, "", time.Time{}
	if whole.DeletionTimestamp != nil {
		p.ends = whole.DeletionTimestamp.Time
	}
	for i := range whole.Status.Conditions {
		c := &whole.Status.Conditions[i]
		p.readCondition(podCondition{c.Type, c.Reason, c.Message})
	}
}

func (p *Pod) object() Object { return Object{"v1", state.Pod.Kind, p.Namespace, p.Metadata.Name} }

// runsOnEveryNode reports whether a DaemonSet controls the Pod.
func (p *Pod) runsOnEveryNode() bool {
	controller := controllerKind(&review.Request{Pod: p.Pod})
	return controller != nil && *controller == daemonSetKind
}

// request returns the request that evaluates the Pod as if it were created again.
func (p *Pod) request() (request *review.Request, err error) {
	request = &review.Request{Namespace: p.Namespace, Creator: p.creator(), Stored: true}
	request.Pod, err = Completed(p.Pod)
	return request, err
}

// ReadPod decodes the document of an existing Pod, and reports whether the Pod has finished.
func ReadPod(d *manifest.Document) (pod Pod, finished bool, err error) {
	pod, finished, err = readPod(d.JSON)
	pod.Namespace = d.Object.Namespace
	return pod, finished, err
}

type podItem struct {
	Metadata struct {
		review.Metadata
		Namespace         string    `json:"namespace"`
		DeletionTimestamp time.Time `json:"deletionTimestamp"`
	} `json:"metadata"`
	Spec struct {
		review.Spec
		podNeeds
		NodeName string      `json:"nodeName"`
		Volumes  []podVolume `json:"volumes"`
	} `json:"spec"`
	Status struct {
		Phase      corev1.PodPhase `json:"phase"`
		Conditions []podCondition  `json:"conditions"`
	} `json:"status"`
}

// endsSoon reports whether the Pod's deletion time is within ten minutes of now. Being deleted is
// not enough, because a user can choose a grace period of a year or keep the Pod with a finalizer.
func (d *podDetails) endsSoon(now time.Time) bool {
	return !d.ends.IsZero() && d.ends.Sub(now).Abs() <= 10*time.Minute
}

func (i *podItem) pod() Pod {
	pod := Pod{Pod: review.Pod{Metadata: i.Metadata.Metadata, Spec: i.Spec.Spec}, Namespace: i.Metadata.Namespace, Node: i.Spec.NodeName, Ends: i.Metadata.DeletionTimestamp}
	_, pod.hook = pod.Metadata.Annotations[helmHookAnnotation]
	pod.ends, pod.needs = pod.Ends, new(i.Spec.podNeeds)
	pod.Metadata.Annotations, pod.claims = review.RelevantAnnotations(pod.Metadata.Annotations), claimNames(i.Spec.Volumes)
	pod.setClaims()
	for _, c := range i.Status.Conditions {
		pod.readCondition(c)
	}
	return pod
}

// readPod decodes a Pod from JSON and reports whether it has finished. A Pod that admission could
// not decode either is returned with its unread field set.
func readPod(text []byte) (Pod, bool, error) {
	var item podItem
	unread := bounded.Unmarshal(text, &item, 0)
	if unread == nil {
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
func estimateSize(pod *review.Pod, details *podDetails) int {
	const each, value = 1 << 10, 96
	text, _ := json.Marshal([]any{pod, details.needs}) // cannot fail: the Pod was decoded from JSON
	size := each + len(text) + value*bounded.Values(text)
	for _, claim := range details.claims {
		size += value + len(claim)
	}
	return size
}

func finished(phase corev1.PodPhase) bool {
	return phase == corev1.PodSucceeded || phase == corev1.PodFailed
}

// podFromObject converts a decoded Pod for a Scanner. The result shares maps and slices with it.
func podFromObject(whole *corev1.Pod) Pod {
	pod := Pod{Namespace: whole.Namespace}
	pod.Metadata = review.Metadata{GenerateName: whole.GenerateName, Labels: whole.Labels,
		Annotations: review.RelevantAnnotations(whole.Annotations), OwnerReferences: whole.OwnerReferences}
	pod.Spec.Tolerations, pod.Spec.SchedulingGates = whole.Spec.Tolerations, whole.Spec.SchedulingGates
	pod.Spec.TopologySpreadConstraints = whole.Spec.TopologySpreadConstraints
	_, pod.hook = whole.Annotations[helmHookAnnotation]
	pod.readIdentity(whole)
	pod.Spec.Constraints, pod.needs = affinityclass.ConstraintsOf(&whole.Spec), needsOf(&whole.Spec)
	for i := range whole.Spec.Volumes {
		if claim := whole.Spec.Volumes[i].PersistentVolumeClaim; claim != nil {
			pod.claims = append(pod.claims, claim.ClaimName)
		}
	}
	pod.setClaims()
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
