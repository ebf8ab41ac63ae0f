package audit

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Kinds finds the Pods that come of objects: of the built-in workloads, and of the custom
// resources of a table. It is safe for concurrent use.
type Kinds struct{ Custom *workload.Table }

// KnownKinds has the table of operators that comes with the programs.
func KnownKinds() *Kinds { return &Kinds{workload.Operators()} }

// Requests are those that admission would see for the Pod, or for Pods of the
// template or of each role; none for an object that makes none.
func (k *Kinds) Requests(document *manifest.Document) ([]*review.Request, error) {
	object := document.Object
	if object.GroupKind == state.Pod {
		request, err := podRequest(document.Object.Namespace, document.JSON)
		return []*review.Request{request}, err
	}
	if workload.Path(object.GroupKind) != "" {
		request, err := review.NewTemplate(object.Namespace, object.Group, document.JSON)
		if err == nil {
			request.Template.Owner = object // the same, held once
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

// podRequest is about a Pod in JSON, completed.
func podRequest(namespace string, object []byte) (*review.Request, error) {
	request := &review.Request{Namespace: namespace}
	if err := bounded.Unmarshal(object, &request.Pod, 0); err != nil {
		return nil, fmt.Errorf("read Pod: %w", err)
	}
	var err error
	request.Pod, err = Completed(request.Pod)
	request.Stored = request.Pod.Metadata.UID != ""
	return request, err
}

// roleRequest is the request about a Pod that an operator makes of the fragments.
func roleRequest(object *lineage.Object, role *workload.Fragments) (*review.Request, error) {
	request := &review.Request{Namespace: object.Namespace, Template: &review.Template{
		Owner: object, Path: role.Path, Fields: fields(role),
	}}
	if err := bounded.Unmarshal(role.JSON, &request.Pod, 0); err != nil {
		return nil, fmt.Errorf("%s: read the constraints of %s: %w", object, role.Path, err)
	}
	return request, nil
}

// required is what of a node affinity binds a Pod.
const required = ".requiredDuringSchedulingIgnoredDuringExecution"

// fields are where the fields of the Pod stand. A resource that has only one of the
// two is mended by that one.
func fields(role *workload.Fragments) map[string]string {
	selector, affinity := role.NodeSelector, role.NodeAffinity
	switch {
	case selector == affinity: // it has neither
	case affinity == "":
		affinity = selector
	default:
		affinity += required
	}
	if selector == "" {
		selector = affinity
	}
	return map[string]string{affinityclass.NodeSelectorField: selector, affinityclass.NodeAffinityField: affinity}
}

// makes says whether a kind is known to make Pods, or what makes them.
func (k *Kinds) makes(kind schema.GroupKind) bool {
	return kind.Group == "apps" || kind.Group == "batch" || k.Custom.Has(kind)
}

// made says whether what controls the object is known to make Pods: then these are judged there.
func (k *Kinds) made(object *lineage.Object) bool {
	return slices.ContainsFunc(object.Owners, func(owner metav1.OwnerReference) bool {
		return owner.Controller != nil && *owner.Controller && k.makes(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind())
	})
}
