package audit

import (
	"fmt"
	"slices"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-json-experiment/json"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the admission requests that an object's Pods would cause, from the Pod templates
// in the object.

// Kinds extracts Pod templates from built-in workloads and custom resources. Its Custom field lists
// the supported custom kinds and the paths of their scheduling fields. It is safe for concurrent use.
type Kinds struct{ Custom *workload.Table }

// KnownKinds returns Kinds with the built-in table of operators.
func KnownKinds() *Kinds { return &Kinds{workload.Operators()} }

// Requests returns the admission requests for an object: one for a Pod or a built-in workload, one
// per role for a custom resource, and none for an object that produces no Pods.
func (k *Kinds) Requests(document *manifest.Document) ([]*review.Request, error) {
	object := document.Object
	if object.GroupKind == state.Pod {
		request, err := podRequest(document.Object.Namespace, document.JSON)
		return []*review.Request{request}, err
	}
	if name := document.DisplayName(); name != object.Name {
		object = new(*object)
		object.Name = name
	}
	if workload.Path(object.GroupKind) != "" {
		request, err := review.NewTemplate(object.Namespace, object.Group, document.JSON)
		if err == nil {
			request.Template.Owner = object // share the object instead of keeping an equal copy
		}
		return []*review.Request{request}, err
	}
	roles, _, err := k.Custom.Find(object.GroupKind, document.JSON)
	if err != nil {
		return nil, err
	}
	var requests []*review.Request
	for i := range roles {
		request, err := roleRequest(object, &roles[i])
		if err != nil {
			return nil, err
		}
		requests = append(requests, request)
	}
	return requests, nil
}

// podRequest returns the request for a Pod in JSON, with its binary affinity terms added.
func podRequest(namespace string, object []byte) (*review.Request, error) {
	request := &review.Request{Namespace: namespace}
	if err := bounded.Unmarshal(object, &request.Pod, 0); err != nil {
		return nil, fmt.Errorf("read Pod: %w", err)
	}
	var err error
	request.Pod, err = Completed(request.Pod)
	request.Stored = request.Pod.Metadata.UID != ""
	if devices := fixbuilder.Devices(object); len(devices) > 0 {
		request.Devices = func() []string { return devices }
	}
	return request, err
}

// roleRequest returns the request for the Pod that an operator would build for one role.
func roleRequest(object *lineage.Object, role *workload.Fragments) (*review.Request, error) {
	request := &review.Request{Namespace: object.Namespace, Template: &review.Template{
		Owner: object, Path: role.Path, Fields: roleFieldPaths(role),
	}}
	if err := bounded.Unmarshal(role.JSON, &request.Pod, 0); err != nil {
		return nil, fmt.Errorf("%s: read the constraints of %s: %w", object, role.Path, err)
	}
	return request, nil
}

// requiredAffinityPath is the path of the required terms within a node affinity.
const requiredAffinityPath = ".requiredDuringSchedulingIgnoredDuringExecution"

// roleFieldPaths maps the Pod's nodeSelector and node affinity to their paths in the custom
// resource. If the resource has only one of the two, both map to it, so that a denial names a field
// that the user can set.
func roleFieldPaths(role *workload.Fragments) map[string]string {
	selector, affinity := role.NodeSelector, role.NodeAffinity
	switch {
	case selector == affinity: // the resource has neither
	case affinity == "":
		affinity = selector
	default:
		affinity += requiredAffinityPath
	}
	if selector == "" {
		selector = affinity
	}
	return map[string]string{affinityclass.NodeSelectorField: selector, affinityclass.NodeAffinityField: affinity}
}

// producesPods reports whether a kind is known to create Pods, directly or through other workloads.
func (k *Kinds) producesPods(kind schema.GroupKind) bool {
	return kind.Group == "apps" || kind.Group == "batch" || k.Custom.Has(kind)
}

// hasWorkloadController reports whether the object's controller is known to produce Pods. Such an
// object is evaluated through its controller.
func (k *Kinds) hasWorkloadController(object *lineage.Object) bool {
	return slices.ContainsFunc(object.Owners, func(owner metav1.OwnerReference) bool {
		return owner.Controller != nil && *owner.Controller && k.producesPods(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind())
	})
}

// Completed returns the Pod with the affinity terms that the server derives from its binary affinity
// annotation on creation.
func Completed(pod review.Pod) (review.Pod, error) {
	ops := review.Terms(&review.Request{Pod: pod})
	if len(ops) == 0 {
		return pod, nil
	}
	text, err := json.Marshal(pod)
	if err == nil {
		text, err = Patched(text, ops)
	}
	var completed review.Pod
	if err == nil {
		err = json.Unmarshal(text, &completed)
	}
	if err != nil {
		return pod, fmt.Errorf("add binary affinity terms to the Pod: %w", err)
	}
	return completed, nil
}

// Patched applies the server's JSON patch operations to an object in JSON.
func Patched(object []byte, ops []review.PatchOp) ([]byte, error) {
	text, err := json.Marshal(ops)
	if err != nil {
		return nil, err
	}
	patch, err := jsonpatch.DecodePatch(text)
	if err != nil {
		return nil, err
	}
	options := jsonpatch.NewApplyOptions()
	options.EscapeHTML = false // keep unchanged strings as they were written
	return patch.ApplyWithOptions(object, options)
}

// controllerKind returns the kind of the direct controller of the request's Pods, or nil if they
// have none. It is ReplicaSet for a Deployment's template and Job for a CronJob's.
func controllerKind(request *review.Request) *schema.GroupKind {
	if t := request.Template; t != nil {
		kind := t.Owner.GroupKind
		switch kind {
		case schema.GroupKind{Group: "apps", Kind: "Deployment"}:
			kind.Kind = "ReplicaSet"
		case schema.GroupKind{Group: "batch", Kind: "CronJob"}:
			kind.Kind = "Job"
		}
		return &kind
	}
	for _, owner := range request.Pod.Metadata.OwnerReferences {
		if owner.Controller != nil && *owner.Controller {
			return new(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind())
		}
	}
	return nil
}

// formatKind formats a kind for a report. It returns "" for nil.
func formatKind(kind *schema.GroupKind) string {
	if kind == nil {
		return ""
	}
	return kind.String()
}
