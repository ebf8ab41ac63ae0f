package inject

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// asDelivered returns the class, or its predecessor if the Pod's chart was rendered with that one. This
// happens until Flux has completed the upgrade to a new class, and after a rollback. The Pod must not get both classes,
// because they may have no node in common. It gets the rest of the previous one, such as its tolerations.
//
// Anyone can write the previous selector, but gains nothing by it: validation admits that class during the change anyway,
// and a class that the namespace may not use is not kept.
func asDelivered(d *gather.Description, class *affinityclass.Class) *affinityclass.Class {
	previous := usableOnly(d, d.Policy.ExistingClasses(d.Classes.Delivered[class.Name()]))
	satisfies := func(class *affinityclass.Class) bool { return len(class.Check(d.Pod.Spec.Constraints)) == 0 }
	if at := slices.IndexFunc(previous, satisfies); at >= 0 && !satisfies(class) {
		return previous[at]
	}
	return class
}
