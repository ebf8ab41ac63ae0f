package scan

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// lookups implements restart.Lookups and diagnose.Lookups. Those stages have no client or context, so it reads for them,
// on first use, the input that few scans need.
type lookups struct {
	ctx       context.Context
	scanner   *Scanner
	evaluator *evaluate.Evaluator
	scenario  inventory.Scenario
}

func (l *lookups) LoadPlacement() error { return l.scanner.loadPlacement(l.ctx) }

// LoadVolumes adds the named claims and their bound volumes to the placement snapshot, which is the input of the
// scheduler model. It does nothing if the snapshot already has all claims of the cluster.
func (l *lookups) LoadVolumes(namespace string, claims []string) {
	snapshot := l.scanner.state.Placement()
	hasAllClaims := l.scanner.state.Options().Extent == state.Everything && l.scanner.state.Unread("", state.PersistentVolumeClaim) == nil
	if hasAllClaims {
		return
	}

	for _, name := range claims {
		volume, _ := l.BoundVolume(namespace, name) // the scheduler model reports a claim that was not read
		if volume == nil {
			continue
		}

		claim := &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{VolumeName: volume.Name}}
		claim.Namespace = namespace
		claim.Name = name
		claim.Status.Phase = corev1.ClaimBound

		snapshot.Set(claim)
		snapshot.Set(volume)

		// The snapshot has only some claims and volumes, so a missing one must count as unread.
		snapshot.SetRead(placement.PersistentVolumeClaims, false)
		snapshot.SetRead(placement.PersistentVolumes, false)
	}
}

// OtherNamespaces runs the admit stage on the namespaces outside the scan, because their Pods may need
// the same nodes. It evaluates them as they are now, without the assumptions of the Scenario.
func (l *lookups) OtherNamespaces() *admit.Admission {
	if len(l.scenario.Namespaces) == 0 { // all are scanned
		return &admit.Admission{}
	}

	// An Evaluator that assumes a mode cannot evaluate an ungoverned namespace as it is.
	assumesMode := l.scenario.Mode != ""
	inOwnModes := l.evaluator.WithScenario(inventory.Scenario{})
	others := l.scanner.inventory.Filter(func(s *inventory.Subject) bool {
		isScanned := l.scenario.Includes(s.Object.Namespace)
		if isScanned {
			return false
		}
		return !assumesMode || inOwnModes.IsGoverned(s.Object.Namespace)
	})
	others.Storage = nil // these workloads are only for the check of volumes, which is not needed here

	admitted, err := admit.Run(l.ctx, inOwnModes, others)
	if err != nil {
		return &admit.Admission{} // the context has ended, which fails the scan
	}
	return admitted
}

func (l *lookups) BoundVolume(namespace, claim string) (*corev1.PersistentVolume, error) {
	return l.evaluator.Volumes.BoundVolume(l.ctx, namespace, claim)
}

// RetainedClaims returns the claims that an operator's resource owns, and those of a StatefulSet at any ordinal.
func (l *lookups) RetainedClaims(t *inventory.Controller) ([]string, error) {
	// A built-in workload retains claims only through claim templates.
	isBuiltIn := workload.Path(t.Owner.GroupKind) != ""
	if isBuiltIn && len(t.Status.ClaimTemplates) == 0 {
		return nil, nil
	}
	return l.evaluator.Volumes.Retained(l.ctx, t.Owner, t.Status.ClaimPrefixes(t.Owner.Name))
}

func (l *lookups) Upgrade(release *lineage.Object) inventory.Upgrade {
	// Ignore a read error. Without the document, ReadUpgrade uses the release from the State, which also shows a
	// failed upgrade.
	document, _ := l.evaluator.Objects().Get(l.ctx, state.HelmRelease, release.Namespace, release.Name)
	return inventory.ReadUpgrade(release, document)
}

// HasParent reports whether the owners of a release lead to another release.
func (l *lookups) HasParent(release *lineage.Object) bool {
	found, resolved := l.evaluator.Lineage(l.ctx, release).(lineage.Resolved)
	return resolved && inventory.ReleaseName(found.Release) != inventory.ReleaseName(release)
}

// KueueFlavors returns the flavors of a queued workload. chosen is false if Kueue has chosen none, or if the Scanner
// does not look them up.
func (l *lookups) KueueFlavors(members []inventory.Object) (flavors []string, chosen bool) {
	if l.scanner.KueueFlavors == nil {
		return nil, false
	}
	return l.scanner.KueueFlavors(l.ctx, members)
}
