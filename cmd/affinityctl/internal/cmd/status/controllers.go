package status

import (
	"context"
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/controllerfields"
	"github.com/cozystack/affinityclass/affinityclass/nextpod"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reads what the outage check needs and a scan does not keep: the templates of the Pods' direct
// controllers, and which Pods were edited.

// controllerResources lists the built-in kinds that create Pods from spec.template.
var controllerResources = map[schema.GroupVersionKind]string{
	appsv1.SchemeGroupVersion.WithKind("DaemonSet"):             "daemonsets",
	appsv1.SchemeGroupVersion.WithKind("ReplicaSet"):            "replicasets",
	appsv1.SchemeGroupVersion.WithKind("StatefulSet"):           "statefulsets",
	batchv1.SchemeGroupVersion.WithKind("Job"):                  "jobs",
	corev1.SchemeGroupVersion.WithKind("ReplicationController"): "replicationcontrollers",
}

// controller holds the fields that say which Pod a built-in controller creates next.
type controller struct {
	nextpod.Template // identifies the current revision, to tell which running Pods come from it

	podTemplate *review.Pod // spec.template; nil if it is too large to decode
	hostNetwork bool
}

// newController decodes a controller from its JSON.
func newController(kind string, meta *metav1.ObjectMeta, text []byte) (*controller, error) {
	fields, err := controllerfields.Read(text)
	if err != nil {
		return nil, err
	}
	var podSpec struct{ HostNetwork bool }
	if err := controllerfields.Decode(fields.Spec.Template.Spec, &podSpec); err != nil {
		return nil, err
	}

	c := &controller{hostNetwork: podSpec.HostNetwork}
	c.Kind = kind
	// A controller that has its own controller, such as the ReplicaSet of a Deployment, is assumed to keep
	// its template. For the others, generation 1 means that the spec has never changed.
	c.NeverEdited = metav1.GetControllerOfNoCopy(meta) != nil || meta.Generation == 1

	// The revision of a StatefulSet comes from its status, so it is unknown until that catches up with the spec.
	hasStaleStatus := kind == "StatefulSet" && fields.ObservedGeneration() != meta.Generation
	if !hasStaleStatus {
		c.Revision = fields.Revision(meta.Annotations)
		c.Partition = fields.Partition()
	}

	var object struct {
		Spec struct {
			Template review.Pod `json:"template"`
		} `json:"spec"`
	}
	// Depth 0 applies the size limit to the whole object. A controller that exceeds it is returned without a template.
	if err := bounded.Unmarshal(text, &object, bounded.WholeText); err == nil {
		c.podTemplate = &object.Spec.Template
	}
	return c, nil
}

// controllerReader lists each kind once, when it is first needed.
type controllerReader struct {
	config    *rest.Config
	namespace string             // empty for all
	wanted    map[types.UID]bool // the controllers that have Pods

	controllers map[schema.GroupVersionKind]map[types.UID]*controller // has an entry for each kind that was listed
	edited      map[types.NamespacedName]bool                         // the Pods whose spec has changed; nil until wasEdited lists them
}

// get returns the controller, or nil if there is none or it is not built in.
func (r *controllerReader) get(ctx context.Context, ref *metav1.OwnerReference) (*controller, error) {
	if ref == nil {
		return nil, nil
	}

	kind := schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind)
	resource, builtIn := controllerResources[kind]
	if !builtIn {
		return nil, nil
	}
	if listed := r.controllers[kind]; listed != nil {
		return listed[ref.UID], nil
	}

	found := map[types.UID]*controller{}
	_, err := feed.Items(ctx, r.config, feed.Resource{GroupVersionKind: kind, Resource: resource}, r.namespace, func(text []byte) error {
		var object struct{ Metadata metav1.ObjectMeta }
		if err := json.Unmarshal(text, &object); err != nil {
			return err
		}
		if !r.wanted[object.Metadata.UID] {
			return nil
		}

		c, err := newController(kind.Kind, &object.Metadata, text)
		if err != nil {
			return err
		}
		found[object.Metadata.UID] = c
		return nil
	})
	if err != nil {
		return nil, err
	}

	r.controllers[kind] = found
	return found[ref.UID], nil
}

// wasEdited reports whether a Pod's spec has changed since the Pod was created. The first call lists all Pods.
func (r *controllerReader) wasEdited(ctx context.Context, namespace, name string) (bool, error) {
	if r.edited == nil {
		edited := map[types.NamespacedName]bool{}
		pods := feed.Resource{GroupVersionKind: corev1.SchemeGroupVersion.WithKind("Pod"), Resource: "pods"}
		_, err := feed.Items(ctx, r.config, pods, r.namespace, func(text []byte) error {
			var pod struct {
				Metadata struct {
					Namespace, Name string
					Generation      int64
				}
			}
			err := json.Unmarshal(text, &pod)
			if pod.Metadata.Generation > 1 { // it starts at 1, and each change of the spec increments it
				edited[types.NamespacedName{Namespace: pod.Metadata.Namespace, Name: pod.Metadata.Name}] = true
			}
			return err
		})
		if err != nil {
			return false, err
		}
		r.edited = edited
	}
	return r.edited[types.NamespacedName{Namespace: namespace, Name: name}], nil
}
