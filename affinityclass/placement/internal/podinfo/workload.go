package podinfo

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"strconv"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// Copies says how many Pods a workload gives.
type Copies struct {
	// Replicas overrides what the workload asks for, when not nil.
	Replicas *int
	// Nodes are those of the cluster: a DaemonSet gives one Pod for each.
	Nodes []string
	// Most is how many Pods an object may give; 0 for any number.
	Most int
}

// Bound refuses a number of Pods beyond Most, before any is made.
func (c *Copies) Bound(count int) error {
	if c.Most > 0 && count > c.Most {
		return fmt.Errorf("%d Pods are too many to place at once: on %d nodes no more than %d are", count, len(c.Nodes), c.Most)
	}
	return nil
}

// Workload is an object with a Pod template, read once. Nothing is made of it yet, so
// that a caller can bound what is. Requests, or AnyNode, is to be called once: it takes
// the template.
type Workload struct {
	owner
	template v1.Pod
	revision string // of the template, once it is prepared
	features []string
}

// ExceedsLimits says whether its Pods, or their claims, are.
func (w *Workload) ExceedsLimits() bool {
	return ExceedsLimits(&w.template) || ExceedsLimits(w.Spec.VolumeClaimTemplates)
}

// owner is what is read of a workload beside its template.
type owner struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        metav1.ObjectMeta `json:"metadata"`
	Spec            struct {
		job
		Replicas    *int `json:"replicas"`
		JobTemplate struct {
			Spec job `json:"spec"`
		} `json:"jobTemplate"`
		Selector json.RawMessage `json:"selector"`
		Ordinals struct {
			Start int `json:"start"`
		} `json:"ordinals"`
		VolumeClaimTemplates []v1.PersistentVolumeClaim `json:"volumeClaimTemplates"`
	} `json:"spec"`
}

type job struct {
	Parallelism *int `json:"parallelism"`
	Completions *int `json:"completions"`
}

// FromObject makes the requests of an object in JSON, as package placement says.
func FromObject(object []byte, copies Copies) ([]*PodInfo, bool, error) {
	one := func(r *PodInfo, err error) ([]*PodInfo, bool, error) {
		if err != nil {
			return nil, false, err
		}
		return []*PodInfo{r}, true, nil
	}
	var head metav1.TypeMeta
	if err := kjson.UnmarshalCaseSensitivePreserveInts(object, &head); err != nil {
		return nil, false, fmt.Errorf("read object: %w", err)
	}
	switch head.GroupVersionKind().GroupKind() {
	case schema.GroupKind{Group: "kairon.zyvor.dev", Kind: "Machine"}:
		m, err := ReadMachine(object)
		if err != nil {
			return nil, false, err
		}
		return one(m.request())
	case schema.GroupKind{Group: "kairon.zyvor.dev", Kind: "MachineSet"}:
		requests, err := fromMachineSet(object, copies)
		return requests, err == nil, err
	case schema.GroupKind{Kind: "Pod"}:
		var pod v1.Pod
		if err := kjson.UnmarshalCaseSensitivePreserveInts(object, &pod); err != nil {
			return nil, false, fmt.Errorf("read Pod: %w", err)
		}
		return one(FromNewPod(&pod))
	}
	w, ok, err := ReadWorkload(object)
	if !ok || err != nil {
		return nil, false, err
	}
	requests, err := w.Requests(copies)
	return requests, err == nil, err
}

// ReadWorkload reads an object in JSON; false when its kind has no Pod template.
func ReadWorkload(object []byte) (*Workload, bool, error) {
	var w Workload
	if err := kjson.UnmarshalCaseSensitivePreserveInts(object, &w.owner); err != nil {
		return nil, false, fmt.Errorf("read object: %w", err)
	}
	template, ok, err := workload.Find(schema.FromAPIVersionAndKind(w.APIVersion, w.Kind).GroupKind(), object)
	if !ok || err != nil {
		return nil, false, err
	}
	if err := kjson.UnmarshalCaseSensitivePreserveInts(template.JSON, &w.template); err != nil {
		return nil, false, fmt.Errorf("read %s %s: %s: %w", w.Kind, w.Metadata.Name, template.Path, err)
	}
	w.SetNamespace(w.Metadata.Namespace)
	return &w, true, nil
}

// SetNamespace puts the workload into a namespace, by default default.
func (w *Workload) SetNamespace(name string) {
	w.template.Namespace = cmp.Or(name, metav1.NamespaceDefault)
}

// Count is how many Pods the workload gives at a time, by its own account; false for a
// DaemonSet, which gives one for each node.
func (w *Workload) Count() (int, bool) {
	many, most := w.Spec.Replicas, (*int)(nil)
	switch w.Kind {
	case "Job":
		many, most = w.Spec.Parallelism, w.Spec.Completions
	case "CronJob":
		many, most = w.Spec.JobTemplate.Spec.Parallelism, w.Spec.JobTemplate.Spec.Completions
	}
	count := 1
	if many != nil {
		count = *many
	}
	if most != nil {
		count = min(count, *most)
	}
	return max(count, 0), w.Kind != "DaemonSet"
}

// Requests makes one request a Pod, each as the workload's controller would create it.
func (w *Workload) Requests(copies Copies) ([]*PodInfo, error) {
	w.prepare()
	count, known := w.Count()
	if !known {
		count = len(copies.Nodes)
	} else if copies.Replicas != nil {
		count = max(*copies.Replicas, 0)
	}
	if err := copies.Bound(count); err != nil {
		return nil, fmt.Errorf("%s %s: %w", w.Kind, w.Metadata.Name, err)
	}
	requests := make([]*PodInfo, 0, count)
	for i := range count {
		if i > 0 && known && w.Kind != "StatefulSet" { // they differ in their names alone
			next := *requests[0]
			next.Object.Name = w.podName(i)
			requests = append(requests, &next)
			continue
		}
		node := AnyNode
		if !known {
			node = copies.Nodes[i]
		}
		r, err := w.request(i, node)
		if err != nil {
			return nil, err
		}
		requests = append(requests, r)
	}
	return requests, nil
}

// AnyNode makes one request of a DaemonSet: its Pod as it is before the controller binds
// it to a node. The candidates of its preview are the nodes that would run one, found in
// one look instead of one for each node.
func (w *Workload) AnyNode() (*PodInfo, error) {
	w.prepare()
	return w.request(0, AnyNode)
}

// prepare makes of the template what all its Pods have in common, and nothing that no
// placement reads. The revision is equal for equal templates; it is not the hash that the
// controllers write.
func (w *Workload) prepare() {
	complete(&w.template)
	hash := fnv.New32a()
	text, _ := json.Marshal(w.template.Spec)
	_, _ = hash.Write(text)
	w.revision, w.features = strconv.FormatUint(uint64(hash.Sum32()), 36), features(&w.template.Spec)
	cutTemplate(&w.template)
}

// request makes the i-th Pod; that of a DaemonSet is for a node.
func (w *Workload) request(i int, node string) (*PodInfo, error) {
	pod := w.template.DeepCopy()
	w.adopt(pod, i)
	if w.Kind == "DaemonSet" {
		pin(pod, node)
	}
	r, err := fromSent(pod)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", w.Kind, w.Metadata.Name, err)
	}
	r.Generated, r.Features = w.Kind != "StatefulSet", w.features
	w.templates(r)
	if own := w.selector(); own != nil {
		r.Controlled = own
	}
	if w.Kind == "DaemonSet" {
		r.Daemon = Daemon{pod.Namespace, w.Metadata.Name, node}
	}
	return r, nil
}
