package audit

import (
	"fmt"
	"slices"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-json-experiment/json"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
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
		request, err := podrequest.ForRole(object, &roles[i])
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
	request.Pod.Spec.Host = decoded.IsHostPod(object)
	request.Stored = request.Pod.Metadata.UID != ""
	if devices := fixbuilder.Devices(object); len(devices) > 0 {
		request.Devices = func() []string { return devices }
	}
	return request, err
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

// formatKind formats a kind for a report. It returns "" for nil.
func formatKind(kind *schema.GroupKind) string {
	if kind == nil {
		return ""
	}
	return kind.String()
}
