package drain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file reads the workloads whose templates produce the replacements of evicted Pods.

var (
	deploymentKind  = schema.GroupKind{Group: "apps", Kind: "Deployment"}
	replicaSetKind  = schema.GroupKind{Group: "apps", Kind: "ReplicaSet"}
	statefulSetKind = schema.GroupKind{Group: "apps", Kind: "StatefulSet"}
	jobKind         = schema.GroupKind{Group: "batch", Kind: "Job"}

	// templateKinds are the controllers that create a Pod from their spec.template.
	templateKinds = []schema.GroupKind{replicaSetKind, statefulSetKind, jobKind, {Kind: "ReplicationController"}}
)

// errOwnerAbsent means that the snapshot or the cluster does not have a Pod's controller.
var errOwnerAbsent = errors.New("the controller was not found")

// maxOwnerGets is the number of owners of one kind that are read one by one. Beyond it, one list of
// the kind is faster.
const maxOwnerGets = 200

type ownerKey struct {
	schema.GroupKind
	types.NamespacedName
}

func (k ownerKey) String() string { return k.Kind + " " + k.NamespacedName.String() }

// controllerKey identifies the Pod's controller. It returns false unless that is one of the
// templateKinds.
func controllerKey(pod *corev1.Pod) (ownerKey, bool) {
	ref := metav1.GetControllerOfNoCopy(pod)
	if ref == nil {
		return ownerKey{}, false
	}
	kind := schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind()
	return ownerKey{kind, types.NamespacedName{Namespace: pod.Namespace, Name: ref.Name}}, slices.Contains(templateKinds, kind)
}

// ownerSet holds the workloads that control evicted Pods.
type ownerSet struct {
	kinds   *audit.Kinds
	objects map[ownerKey]*manifest.Document
	failed  map[ownerKey]error
}

func documentKey(d *manifest.Document) ownerKey {
	return ownerKey{d.Object.GroupKind, types.NamespacedName{Namespace: d.Object.Namespace, Name: d.Object.Name}}
}

// readOwners reads the controllers of the Pods from the snapshot or the cluster. A controller that
// cannot be read is not an error here; get reports it.
func readOwners(ctx context.Context, src *source.Source, snapshot *source.SnapshotOwners, pods []*corev1.Pod) (*ownerSet, error) {
	o := &ownerSet{kinds: audit.KnownKinds(), objects: map[ownerKey]*manifest.Document{}, failed: map[ownerKey]error{}}
	if len(src.Files) == 0 {
		return o, o.readCluster(ctx, src, pods)
	}
	documents, err := snapshot.Documents()
	for i := range documents {
		o.objects[documentKey(&documents[i])] = &documents[i]
	}
	for _, pod := range pods {
		if key, ok := controllerKey(pod); ok && err != nil {
			o.failed[key] = err
		}
	}
	return o, nil
}

func (o *ownerSet) readCluster(ctx context.Context, src *source.Source, pods []*corev1.Pod) error {
	cluster, err := src.Connect()
	if err != nil {
		return err
	}
	wanted := map[schema.GroupKind]map[ownerKey]bool{}
	want := func(key ownerKey) {
		if wanted[key.GroupKind] == nil {
			wanted[key.GroupKind] = map[ownerKey]bool{}
		}
		wanted[key.GroupKind][key] = true
	}
	for _, pod := range pods {
		key, ok := controllerKey(pod)
		if ok {
			want(key)
		}
		if deployment, ok := deploymentOf(key); ok && pod.DeletionTimestamp != nil {
			want(deployment)
		}
	}
	for kind, keys := range wanted {
		keep := func(d *manifest.Document) error {
			if key := documentKey(d); keys[key] {
				o.objects[key] = new(*d)
				o.objects[key].JSON = slices.Clone(d.JSON)
			}
			return nil
		}
		if len(keys) > maxOwnerGets && cluster.Objects().List(ctx, kind, "", keep) == nil {
			continue
		}
		for key := range keys {
			o.objects[key], o.failed[key] = cluster.Objects().Get(ctx, kind, key.Namespace, key.Name)
		}
	}
	return ctx.Err()
}

// owner holds the fields of a workload that determine its next Pod.
type owner struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Replicas             *int                           `json:"replicas"`
		Template             corev1.PodTemplateSpec         `json:"template"`
		VolumeClaimTemplates []corev1.PersistentVolumeClaim `json:"volumeClaimTemplates"`
		Ordinals             struct {
			Start int `json:"start"`
		} `json:"ordinals"`
		Paused bool `json:"paused"`
	} `json:"spec"`
	Status struct {
		UpdateRevision  string `json:"updateRevision"`
		Replicas        int    `json:"replicas"`
		UpdatedReplicas int    `json:"updatedReplicas"`
	} `json:"status"`

	templates *audit.Templates
}

// get returns the controller of a Pod, or errOwnerAbsent. If a snapshot has a Deployment but not its
// ReplicaSet, it returns the Deployment, provided that all of its Pods have its current template.
func (o *ownerSet) get(key ownerKey, pod *corev1.Pod) (*owner, error) {
	found, err := o.decode(key)
	name, hashed := strings.CutSuffix(key.Name, "-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
	if !errors.Is(err, errOwnerAbsent) || key.GroupKind != replicaSetKind || !hashed {
		return found, err
	}
	key.GroupKind, key.Name = deploymentKind, name
	if found, err = o.decode(key); err == nil && (found.Spec.Paused || found.Status.UpdatedReplicas != found.Status.Replicas) {
		return nil, errOwnerAbsent
	}
	return found, err
}

func (o *ownerSet) decode(key ownerKey) (*owner, error) {
	if err := o.failed[key]; err != nil {
		return nil, err
	}
	d := o.objects[key]
	if d == nil {
		return nil, errOwnerAbsent
	}
	if d.JSON == nil {
		return nil, fmt.Errorf("the template of %s %s is not cached", key.Kind, key.NamespacedName)
	}
	found := owner{templates: o.kinds.Templates(d)}
	if err := kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, &found); err != nil {
		return nil, fmt.Errorf("read %s %s: %w", key.Kind, key.NamespacedName, err)
	}
	if len(found.Spec.Template.Spec.Containers) == 0 { // a snapshot with only the metadata of workloads
		return nil, errOwnerAbsent
	}
	return &found, nil
}

// hasNewRevision reports whether a StatefulSet's template changed since the Pod was created.
func (w *owner) hasNewRevision(pod *corev1.Pod) bool {
	return w.Status.UpdateRevision != "" && w.Status.UpdateRevision != pod.Labels[appsv1.ControllerRevisionHashLabelKey]
}
