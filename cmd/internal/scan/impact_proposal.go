package scan

import (
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// This file collects the change whose effect PredictChange (impact.go) predicts.

// Change is a proposed write: the new version of an object, or its deletion if Gone is true.
type Change struct {
	Kind   schema.GroupKind
	Object client.Object
	Gone   bool
}

// proposal is one version of a change. The caller does not always know what applying a file would store. It then passes
// the likely version to PredictChange, and each other one to AddAlternative.
type proposal struct {
	changes []Change // objects that are stored as they are, such as classes, Namespaces and Nodes
	writes  []write
	why     string // why an alternative is possible
}

// write is a HelmRelease or workload of a proposal. It passes through admission before it is stored.
type write struct {
	stored *manifest.Document    // the current object; nil if the write creates it
	sent   *manifest.Document    // the object as it is sent to admission
	asSent *inventory.Controller // the compact form of sent, if that is a workload
}

func newWrite(kinds inventory.Kinds, stored, sent *manifest.Document) (write, error) {
	w := write{stored: stored, sent: sent}
	if w.isRelease() {
		return w, nil
	}
	w.asSent = kinds.Reduce(sent)
	return w, w.asSent.Err
}

func (w *write) isRelease() bool { return w.sent.Object.GroupKind == state.HelmRelease }

// Apply adds a HelmRelease, a workload or another owner of Pods to the proposed change. stored is the
// current object, or nil if there is none. sent is the whole object as it would be sent to admission.
func (sc *Scanner) Apply(stored, sent *manifest.Document) error {
	w, err := newWrite(sc.inventory.Kinds, stored, sent)
	if err == nil {
		sc.writes = append(sc.writes, w)
	}
	return err
}

// AddAlternative adds another possible version of the change. changes must name the same objects as the
// changes that are passed to PredictChange. written must have one document for each earlier call of Apply, in the same order.
//
// A workload that does worse in that version is reported as unknown, with why as the reason.
func (sc *Scanner) AddAlternative(why string, changes []Change, written []*manifest.Document) error {
	alternative := proposal{why: why, changes: changes}
	for i, sent := range written {
		w, err := newWrite(sc.inventory.Kinds, sc.writes[i].stored, sent)
		if err != nil {
			return err
		}
		alternative.writes = append(alternative.writes, w)
	}
	sc.alternatives = append(sc.alternatives, alternative)
	return nil
}

// Reject records that the API server would reject a part of the change.
func (sc *Scanner) Reject(why string) { sc.rejected = append(sc.rejected, why) }

// customWorkload is a custom resource that creates Pods from a template that the scan cannot read.
type customWorkload struct {
	object inventory.Object
	owner  *lineage.Object
}

// AddCustomWorkload adds an object that creates Pods from a template that cannot be read. If it has no Pods, and
// the change affects its policy or its nodes, PredictChange reports it as unknown.
func (sc *Scanner) AddCustomWorkload(d *manifest.Document) {
	sc.customWorkloads = append(sc.customWorkloads, customWorkload{inventory.ObjectOf(d), d.Object})
}
