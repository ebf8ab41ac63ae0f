package inventory

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
)

// Scenario holds everything that a scan assumes. The zero value is the whole cluster as it is now.
type Scenario struct {
	Namespaces []string    // those that are scanned; empty for all
	Mode       policy.Mode // replaces the mode of every namespace, unless empty
	// Adoption treats the namespaces as governed (reviewed by the webhook), so that their annotations and HelmReleases
	// count.
	Adoption bool
	// Injection has the namespaces in which injection is assumed to be turned on (true) or off (false). The
	// State already has those labels.
	Injection map[string]bool
	// AssumedSettings is true if the State has settings for the whole cluster that the server may not have yet.
	AssumedSettings bool
	// RequireClassNodes assumes that no autoscaler adds the first node of a class, unless one is known.
	RequireClassNodes bool
	// InServer is true for the server's own reports. They list only faults, and say that they do not cover
	// free capacity.
	InServer bool

	Change   *Change   // set for both scans that predict the impact of a change
	Manifest *Manifest // set if the only subjects are those of one document
}

// Change describes changed objects. The State and the Inventory of the second scan include them.
type Change struct {
	Nodes     []NodeChange
	Workloads []owners.Key // the workloads that it applies
	IsAfter   bool         // false in the first scan, before the change; true in the second, after it
	// Creator creates the Pods whose creator cannot be inferred.
	Creator string
	// Delivered holds the class that each HelmRelease passed to its chart before the change, by namespace/name. It is
	// empty in the first scan.
	Delivered map[string]*affinityclass.Class
}

// NodeChange is a Node before and after a change. Before is nil for a new Node, and After for a deleted one.
type NodeChange struct{ Before, After *corev1.Node }

// IsEdit reports whether the Node exists both before and after the change.
func (n NodeChange) IsEdit() bool { return n.Before != nil && n.After != nil }

// Manifest describes the one object of a scan.
type Manifest struct {
	Document *manifest.Document
	Unsaved  bool // it comes from a file
}

// Includes reports whether a namespace is scanned.
func (s *Scenario) Includes(namespace string) bool {
	return len(s.Namespaces) == 0 || slices.Contains(s.Namespaces, namespace)
}

// PredictsChange reports whether this is one of the two scans that predict the impact of a change.
func (s *Scenario) PredictsChange() bool { return s.Change != nil }

// IsAfterChange reports whether this is the second of those scans, which includes the change.
func (s *Scenario) IsAfterChange() bool { return s.PredictsChange() && s.Change.IsAfter }

// IsProposal reports whether the scan is about a change that has not been made yet.
func (s *Scenario) IsProposal() bool {
	return s.Adoption || s.AssumedSettings || s.PredictsChange()
}

// IsUnsaved reports whether a workload comes from a file, so that no command can fix it.
func (s *Scenario) IsUnsaved(workload Object) bool {
	if s.Manifest != nil && s.Manifest.Unsaved {
		return true
	}
	return s.PredictsChange() && slices.Contains(s.Change.Workloads, KeyOf(workload))
}

// AssumeInjection gives the State's copies of the namespaces the inject label. It returns the Injection of a Scenario,
// which has those for which that is a change.
func AssumeInjection(st *state.State, namespaces []string, on bool) (changed map[string]bool, _ error) {
	changed = map[string]bool{}
	for _, name := range namespaces {
		object, found := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: name})
		if !found {
			continue
		}

		current, _ := st.Policy().Namespace(name) // zero, and so without injection, if the namespace is not governed
		if current.Inject != on {
			changed[name] = on
		}

		object = object.DeepCopy()
		metav1.SetMetaDataLabel(&object.ObjectMeta, policy.InjectLabel, strconv.FormatBool(on))
		if err := st.Set(state.Namespace, object); err != nil {
			return nil, err
		}
	}
	return changed, nil
}
