package gather

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// DerivedLabels returns the labels of the Pod's release and class. The class label has the release's class
// if there is one, and otherwise the annotated or default class. A Pod of several releases, or with an
// unresolved owner, gets none.
func (d *Description) DerivedLabels() map[string]string {
	derived := map[string]string{}
	switch outcome := d.Owners.Outcome.(type) {
	case lineage.Resolved:
		for _, key := range decoded.ApplicationLabels() {
			if value := outcome.Release.Labels[key]; value != "" {
				derived[key] = labelValue(value)
			}
		}
	case lineage.Unmanaged:
		// The Pod has no release, and can get only the class label.
	default:
		return nil
	}

	if len(d.Classes.Names) == 0 {
		return derived
	}
	class := d.Classes.Names[0] // the classes of releases come first
	isValidName := policy.MalformedName(class) == ""
	if isValidName && !slices.Contains(d.Forbidden, class) {
		derived[policy.ClassLabel] = class
	}
	return derived
}

// DerivedKeys returns the keys of the Pod labels whose values come from the lineage.
func (d *Description) DerivedKeys() []string {
	if d.Settings.ExternalApplicationLabels {
		return decoded.ClassLabels()
	}
	return append(decoded.ClassLabels(), decoded.ApplicationLabels()...)
}

// ExemptionLabels returns the labels that an exemption's podSelector is matched against. A Pod keeps the
// labels that its controller gave it, so the class and application labels may be forged. They are replaced
// here by the values that the lineage gives.
func (d *Description) ExemptionLabels() map[string]string {
	// A Description for the check of reserved nodes may lack the Pod's class, so its labels are computed in advance.
	if d.exemptionLabels != nil {
		return d.exemptionLabels
	}

	derived := d.DerivedLabels()
	if d.Classes.Origins[derived[policy.ClassLabel]] != FromRelease {
		delete(derived, policy.ClassLabel) // an annotation is only a request
	}

	trusted := map[string]string{}
	maps.Copy(trusted, d.Pod.Metadata.Labels)
	for _, key := range d.DerivedKeys() {
		delete(trusted, key)
		if value, ok := derived[key]; ok {
			trusted[key] = value
		}
	}
	return trusted
}

const maxLabelValue = 63 // characters; k8s.io/apimachinery validation.LabelValueMaxLength

// labelValue shortens a value to the length of a label value, using a prefix and a stable hash.
func labelValue(value string) string {
	if len(value) <= maxLabelValue {
		return value
	}

	digest := sha256.Sum256([]byte(value))
	suffix := "-" + hex.EncodeToString(digest[:4])
	return strings.TrimRight(value[:maxLabelValue-len(suffix)], "-_.") + suffix
}
