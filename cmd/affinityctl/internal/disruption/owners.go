package disruption

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/controllerfields"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// templateKinds are the controllers that create a Pod from their spec.template.
var templateKinds = []schema.GroupKind{inventory.ReplicaSet, inventory.StatefulSet, inventory.Job, {Kind: "ReplicationController"}}

// ErrOwnerAbsent means that the snapshot or the cluster does not have a Pod's controller.
var ErrOwnerAbsent = errors.New("the controller was not found")

// Key identifies a controller.
type Key struct {
	schema.GroupKind
	types.NamespacedName
}

func (k Key) String() string { return k.Kind + " " + k.NamespacedName.String() }

// ControllerKey identifies the Pod's controller. It returns false unless that is one of the
// templateKinds.
func ControllerKey(pod *corev1.Pod) (Key, bool) {
	ref := metav1.GetControllerOfNoCopy(pod)
	if ref == nil {
		return Key{}, false
	}
	kind := schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind()
	return Key{kind, types.NamespacedName{Namespace: pod.Namespace, Name: ref.Name}}, slices.Contains(templateKinds, kind)
}

// Owners holds the workloads that control evicted Pods.
type Owners struct {
	Objects map[Key]*manifest.Document
	Failed  map[Key]error // the reads that failed
}

// Owner holds the fields of a workload that determine whether it replaces a Pod.
type Owner struct {
	*controllerfields.Fields
	Metadata metav1.ObjectMeta
}

// findController returns the controller of a Pod, or ErrOwnerAbsent. key is the Pod's ControllerKey, and has one of
// the templateKinds. If a snapshot has a Deployment but not its ReplicaSet, findController returns the Deployment,
// provided that all of its Pods have its current template.
func (o *Owners) findController(key Key, pod *corev1.Pod) (*manifest.Document, error) {
	_, err := o.decode(key)
	if err == nil {
		return o.Objects[key], nil
	}
	isAbsentReplicaSet := errors.Is(err, ErrOwnerAbsent) && key.GroupKind == inventory.ReplicaSet

	// A Deployment names its ReplicaSets after itself and the template hash.
	name, hasHash := strings.CutSuffix(key.Name, "-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
	if !isAbsentReplicaSet || !hasHash {
		return nil, err
	}
	key.GroupKind, key.Name = inventory.Deployment, name
	deployment, err := o.decode(key)
	if err != nil {
		return nil, err
	}

	mayHaveOlderPods := deployment.Spec.Paused || deployment.Status.UpdatedReplicas != deployment.Status.Replicas
	if mayHaveOlderPods {
		return nil, ErrOwnerAbsent
	}
	return o.Objects[key], nil
}

// decode returns the workload with the key, or ErrOwnerAbsent if the source has no such workload or no template for it.
func (o *Owners) decode(key Key) (*Owner, error) {
	if err := o.Failed[key]; err != nil {
		return nil, err
	}
	d := o.Objects[key]
	if d == nil {
		return nil, ErrOwnerAbsent
	}
	if d.JSON == nil { // only the metadata was kept
		return nil, fmt.Errorf("the template of %s %s is not cached", key.Kind, key.NamespacedName)
	}

	var object metav1.PartialObjectMetadata
	var template corev1.PodSpec
	fields, err := controllerfields.Read(d.JSON)
	if err == nil {
		err = cmp.Or(kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, &object), controllerfields.Decode(fields.Spec.Template.Spec, &template))
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", key, err)
	}
	if len(template.Containers) == 0 { // a snapshot with only the metadata of workloads
		return nil, ErrOwnerAbsent
	}
	return &Owner{Fields: fields, Metadata: object.ObjectMeta}, nil
}

// spreadSelectorOf returns the selector of a Pod's ReplicaSet or StatefulSet, if that was read. kube-scheduler spreads the
// matching Pods by default. The selector that is otherwise inferred from the Pod can match those of other workloads.
func (o *Owners) spreadSelectorOf(pod *corev1.Pod) (_ labels.Selector, isKnown bool) {
	key, _ := ControllerKey(pod)
	d := o.Objects[key]
	if d == nil || key.GroupKind != inventory.ReplicaSet && key.GroupKind != inventory.StatefulSet {
		return nil, false
	}

	var controller struct {
		Spec struct {
			Selector *metav1.LabelSelector `json:"selector"`
		} `json:"spec"`
	}
	if err := controllerfields.Decode(d.JSON, &controller); err != nil || controller.Spec.Selector == nil {
		return nil, false
	}
	selector, err := metav1.LabelSelectorAsSelector(controller.Spec.Selector)
	return selector, err == nil
}

// IsJob reports whether the controller is a Job.
func (k Key) IsJob() bool { return k.GroupKind == inventory.Job }
