package audit

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

// Owners holds workloads that were listed in advance. Nearly every Pod is owned by one, and one list
// request costs about as much as one get.
type Owners struct {
	known map[ownerKey]*lineage.Object
}

type ownerKey struct {
	schema.GroupKind
	namespace, name string
}

// Owner returns the object that ref names. It returns false if the object was not listed or has a
// different UID.
func (o *Owners) Owner(ref lineage.Ref) (*lineage.Object, bool) {
	found, ok := o.known[ownerKey{ref.GroupKind, ref.Namespace, ref.Name}]
	return found, ok && ref.UID != "" && found.UID == ref.UID
}
