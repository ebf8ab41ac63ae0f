// Package owners identifies the owners of Pods, and reads them as the server would for the duration of one scan.
package owners

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

// Key identifies an object in any version.
type Key struct {
	schema.GroupKind
	Namespace, Name string
}

// KeyOf returns the key of an object.
func KeyOf(object *lineage.Object) Key {
	return Key{object.GroupKind, object.Namespace, object.Name}
}

// Controller returns the reference to the controller, or nil. A scan calls it several times for each Pod, so it avoids
// metav1.GetControllerOfNoCopy, which would need an ObjectMeta on the heap.
func Controller(owners []metav1.OwnerReference) *metav1.OwnerReference {
	for i, owner := range owners {
		if owner.Controller != nil && *owner.Controller {
			return &owners[i]
		}
	}
	return nil
}
