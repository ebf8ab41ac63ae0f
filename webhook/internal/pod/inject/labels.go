package inject

import (
	"slices"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// WrongLabel is a derived label that a Pod keeps although its lineage gives another value, or none.
type WrongLabel struct {
	Key, Value string
	Derived    string // empty if the lineage gives none
}

// Labels returns the patch that gives a Pod the labels of its release and class, for the keys in keep.
// current are the Pod's labels after its classes were injected.
//
// On a Pod without a controller, wrong values are replaced or removed. A Pod with a controller keeps the
// labels that it arrived with: they may be part of the controller's selector, and a controller that does not
// see its Pods creates more without end.
func Labels(d *gather.Description, current map[string]string, keep decoded.LabelSet) (ops []patch.Op, wrong []WrongLabel) {
	derived := d.DerivedLabels()
	if !slices.ContainsFunc(d.Pod.Metadata.OwnerReferences, lineage.IsController) {
		return patch.Map("labels", current, derived, keep), nil
	}

	var missing decoded.LabelSet
	for _, key := range keep {
		value, present := current[key]
		if !present {
			missing = append(missing, key)
			continue
		}

		want, known := derived[key]
		isCorrect := known && value == want
		if !isCorrect && !d.Owners.Unresolved { // without its owner, the correct value is not known
			wrong = append(wrong, WrongLabel{Key: key, Value: value, Derived: want})
		}
	}
	return patch.Map("labels", current, derived, missing), wrong
}
