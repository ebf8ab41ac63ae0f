package podinfo

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// This file generates the Pods of a workload, such as a Deployment, from its template.
// The result is one PodInfo for each Pod, which is also called a request. The steps are:
//
//  1. ReadWorkload decodes the object and finds its Pod template.
//  2. Requests calls prepareTemplate, which applies defaults and admission to the template, once and in place.
//  3. Requests calls buildRequest for each Pod, which adds what the controller would set on that Pod.
//
// FromObject runs all three steps, and also accepts Pods and Machines. The method AnyNode is an alternative
// to Requests for a DaemonSet: it builds a single request instead of one for each node. The constant AnyNode
// is the node name of a request that is not tied to a node.

// Copies controls how many Pods are generated from a workload.
type Copies struct {
	// Replicas, if not nil, overrides the workload's replica count.
	Replicas *int
	// Nodes lists the cluster's nodes. A DaemonSet gets one Pod for each.
	Nodes []string
	// Most limits the Pods generated from one object. Zero means no limit.
	Most int
	// First, if not 0, generates only the first Pods of a workload that has more.
	First int
	// Admit, if not nil, models admission. It is called once for each Pod object or workload, with
	// the first Pod as its controller would send it. If it adds spread constraints to a StatefulSet
	// with claim templates, it is called for each Pod.
	Admit AdmitFunc
	// Update, if not nil, makes Rank treat the workload's running Pods as its controller would. If it
	// is nil, all Pods are additional, except those that replace a Pod of the same name or DaemonSet.
	Update *Update
}

// Bound returns an error if count exceeds Most.
func (c *Copies) Bound(count int) error {
	if c.Most > 0 && count > c.Most {
		return fmt.Errorf("%d Pods are too many to place at once: the limit for %d nodes is %d", count, len(c.Nodes), c.Most)
	}
	return nil
}

// Workload is a decoded object that has a Pod template. No Pods are generated until Requests or
// AnyNode is called, so callers can check limits first. Call only one of those methods, once,
// because they modify the template.
type Workload struct {
	owner
	strategies strategies
	template   v1.Pod
	revision   string           // hash of the template, set by prepareTemplate
	admission  *podmodel.Result // nil unless admission is modelled
	unadmitted *PodInfo         // see PodInfo.Unadmitted
	// spreadOf returns the constraints of the i-th Pod after admission. It is set if Pods have claims
	// of their own, because injected spread depends on where a Pod's volumes are.
	spreadOf func(i int) []v1.TopologySpreadConstraint
}

// ExceedsLimits reports whether the Pod template or the claim templates are too large to evaluate.
func (w *Workload) ExceedsLimits() bool {
	return ExceedsLimits(&w.template) || ExceedsLimits(w.Spec.VolumeClaimTemplates)
}

// owner holds the workload's fields other than its Pod template.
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

// FromObject builds requests from a JSON object. It returns false on an error, and for a kind that has no
// Pods. See placement.FromObject.
func FromObject(object []byte, copies Copies) ([]*PodInfo, bool, error) {
	single := func(r *PodInfo, err error) ([]*PodInfo, bool, error) {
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
		return single(m.toPodInfo())
	case schema.GroupKind{Group: "kairon.zyvor.dev", Kind: "MachineSet"}:
		requests, err := fromMachineSet(object, copies)
		return requests, err == nil, err
	case schema.GroupKind{Kind: "Pod"}:
		var pod v1.Pod
		if err := kjson.UnmarshalCaseSensitivePreserveInts(object, &pod); err != nil {
			return nil, false, fmt.Errorf("read Pod: %w", err)
		}
		return single(FromNewPod(&pod, copies.Admit))
	}

	w, ok, err := ReadWorkload(object)
	if !ok || err != nil {
		return nil, false, err
	}
	requests, err := w.Requests(copies)
	return requests, err == nil, err
}

// ReadWorkload decodes a JSON object. It returns false if the kind has no Pod template.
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
	if err := kjson.UnmarshalCaseSensitivePreserveInts(object, &w.strategies); err != nil {
		return nil, false, fmt.Errorf("read %s %s: %w", w.Kind, w.Metadata.Name, err)
	}

	// Fill in what a manifest may omit. The "*" stands for the random suffix of a generated name.
	w.SetNamespace(w.Metadata.Namespace)
	w.Metadata.Name = cmp.Or(w.Metadata.Name, w.Metadata.GenerateName+"*")
	return &w, true, nil
}

// SetNamespace sets the workload's namespace. An empty name means "default".
func (w *Workload) SetNamespace(name string) {
	w.template.Namespace = cmp.Or(name, metav1.NamespaceDefault)
}

// Count returns the number of Pods that the workload runs at once. It returns false for a
// DaemonSet, whose count depends on the nodes.
func (w *Workload) Count() (int, bool) {
	var wanted, completions *int
	switch w.Kind {
	case "Job":
		wanted = w.Spec.Parallelism
		completions = w.Spec.Completions
	case "CronJob":
		wanted = w.Spec.JobTemplate.Spec.Parallelism
		completions = w.Spec.JobTemplate.Spec.Completions
	default:
		wanted = w.Spec.Replicas
	}

	count := 1
	if wanted != nil {
		count = *wanted
	}
	if completions != nil {
		count = min(count, *completions)
	}
	isReplicated := w.Kind != "DaemonSet"
	return max(count, 0), isReplicated
}

// Requests returns one request for each Pod that the workload's controller would create.
// It modifies the workload's template, so call it only once.
func (w *Workload) Requests(copies Copies) ([]*PodInfo, error) {
	w.prepareTemplate(copies)

	count, isReplicated := w.Count()
	if !isReplicated {
		count = len(copies.Nodes)
	} else if copies.Replicas != nil {
		count = max(*copies.Replicas, 0)
	}
	if err := copies.Bound(count); err != nil {
		return nil, fmt.Errorf("%s %s: %w", w.Kind, w.Metadata.Name, err)
	}

	// The rollout depends on the full number of Pods, even if only the first are generated.
	rollout, err := w.rollout(copies.Update, count)
	if err != nil {
		return nil, err
	}
	if copies.First > 0 {
		count = min(count, copies.First)
	}

	requests := make([]*PodInfo, 0, count)
	for i := range count {
		// If the Pods differ only in name, copying the first is much cheaper than parsing each. They differ
		// in more for a DaemonSet (the node), for a StatefulSet (ordinal labels and volume claims), and if
		// they have ResourceClaims, which may be named after the Pod.
		sameAsFirst := i > 0 && isReplicated && w.Kind != "StatefulSet" && len(requests[0].Claims) == 0
		if sameAsFirst {
			copied := *requests[0]
			copied.Object.Name = w.podName(i)
			requests = append(requests, &copied)
			continue
		}

		// Only a DaemonSet's Pod is tied to a node.
		node := AnyNode
		if !isReplicated {
			node = copies.Nodes[i]
		}
		r, err := w.buildRequest(i, node)
		if err != nil {
			return nil, err
		}
		r.Rollout = rollout
		r.Surges = w.surges(copies.Update)
		requests = append(requests, r)
	}
	return requests, nil
}

// AnyNode returns one request for a DaemonSet's Pod that is not tied to a node. The candidates of
// its preview are the nodes that would run the Pod, so one preview replaces one per node.
// admit models admission as Copies.Admit does, and may be nil.
func (w *Workload) AnyNode(admit AdmitFunc) (*PodInfo, error) {
	w.prepareTemplate(Copies{Admit: admit})
	return w.buildRequest(0, AnyNode)
}

// prepareTemplate applies defaults and admission to the template and strips unused fields. Equal
// templates get equal revisions, but the revision is not the hash that the real controllers compute.
func (w *Workload) prepareTemplate(copies Copies) {
	applyDefaults(&w.template)

	// The revision is a hash of the spec before admission. If the cluster already has a ReplicaSet with this
	// template, use its revision instead, so that the new Pods get the same labels as the running ones.
	hash := fnv.New32a()
	text, _ := json.Marshal(w.template.Spec) // plain data cannot fail
	_, _ = hash.Write(text)
	w.revision = strconv.FormatUint(uint64(hash.Sum32()), 36)
	if update := copies.Update; update != nil && update.Revision != "" {
		w.revision = update.Revision
	}

	if copies.Admit != nil {
		w.admitTemplate(copies.Admit)
	}
	stripUnusedFields(&w.template)
}

// admitTemplate sends the workload's first Pod through admission, and keeps the result as the template of
// all its Pods.
// The first Pod is built in w.template itself, and admit edits it in place. buildRequest later calls
// setControllerFields again for each Pod.
func (w *Workload) admitTemplate(admit AdmitFunc) {
	templateVolumes := slices.Clone(w.template.Spec.Volumes)
	w.template.UID = "" // a Pod with a UID would count as one that is already stored
	w.setControllerFields(&w.template, 0)

	// Admission adds the node selector and tolerations of a RuntimeClass, but the DaemonSet controller
	// chooses its nodes without them. So keep the Pod as it is before admission. An error can be ignored
	// here, because the later calls of buildRequest report it.
	if w.Kind == "DaemonSet" && w.template.Spec.RuntimeClassName != nil {
		w.unadmitted, _ = w.buildRequest(0, AnyNode)
	}

	beforeAdmission := w.template.DeepCopy()
	w.admission = new(admit(&w.template))

	// Injected spread depends on where a Pod's volumes are, so Pods with their own claims are admitted one by one.
	spreadWasInjected := len(w.template.Spec.TopologySpreadConstraints) > len(beforeAdmission.Spec.TopologySpreadConstraints)
	if spreadWasInjected && len(w.Spec.VolumeClaimTemplates) > 0 {
		w.spreadOf = func(i int) []v1.TopologySpreadConstraint {
			pod := beforeAdmission.DeepCopy()
			w.setControllerFields(pod, i)
			admit(pod)
			return pod.Spec.TopologySpreadConstraints
		}
	}

	// setControllerFields has added the volume claims of the first Pod, which are named after that Pod.
	// Remove them, so that the other Pods get only their own.
	w.template.Spec.Volumes = templateVolumes
}

// buildRequest builds the request for the i-th Pod. The node is used only for a DaemonSet.
func (w *Workload) buildRequest(i int, node string) (*PodInfo, error) {
	pod := w.template.DeepCopy()
	w.setControllerFields(pod, i)
	if w.spreadOf != nil && i > 0 { // the template already has the constraints of the first Pod
		pod.Spec.TopologySpreadConstraints = w.spreadOf(i)
	}
	if w.Kind == "DaemonSet" {
		podmodel.MakeDaemonPod(&pod.Spec, node)
	}
	if node != AnyNode {
		pod.Name += "-" + node
	}

	r, err := fromUnstoredPod(pod)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", w.Kind, w.Metadata.Name, err)
	}

	// Only a StatefulSet has predictable Pod names. The names for other kinds are made up, and must not be
	// taken for those of existing Pods.
	r.Generated = w.Kind != "StatefulSet"
	w.setClaimTemplates(r)
	r.setAdmission(w.admission)

	// For default topology spreading, the workload's own selector replaces the one inferred from the Pod.
	if own := w.spreadSelector(); own != nil {
		r.Controlled = own
	}
	if w.Kind == "DaemonSet" {
		r.Daemon = Daemon{Namespace: pod.Namespace, Set: w.Metadata.Name, Node: node}
		r.Unadmitted = w.unadmitted
	}
	return r, nil
}

// setControllerFields turns a copy of the template into the workload's i-th Pod.
func (w *Workload) setControllerFields(pod *v1.Pod, i int) {
	controller := podmodel.Controller{APIVersion: w.APIVersion, Kind: w.Kind, Name: w.Metadata.Name, Revision: w.revision, ClaimTemplates: w.Spec.VolumeClaimTemplates}
	if w.Kind == "StatefulSet" {
		controller.Revision = w.Metadata.Name + "-" + w.revision
	}
	controller.SetFields(pod, w.podName(i))
}

// podName returns the name of the i-th Pod.
func (w *Workload) podName(i int) string {
	return w.Metadata.Name + "-" + strconv.Itoa(w.Spec.Ordinals.Start+i)
}

// setClaimTemplates links the volumes of a StatefulSet's Pod to their claim templates.
func (w *Workload) setClaimTemplates(r *PodInfo) {
	for i := range r.Volumes {
		for j := range w.Spec.VolumeClaimTemplates {
			if t := &w.Spec.VolumeClaimTemplates[j]; t.Name == r.Volumes[i].name {
				r.Volumes[i].Template = t
			}
		}
	}
}
