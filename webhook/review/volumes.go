package review

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file finds bound volumes that a class cannot reach, or whose nodes a workload no longer tolerates. They cause a
// warning and never a denial, because the Pod does not violate its class.

// VolumeOutsideClass means that no node of the class can reach a bound volume, or a workload has lost the toleration
// for the volume's nodes.
//
// The Pod will stay Pending. It is the reason of an Event, and never of a denial.
//
// Fix: If the class has no nodes, check its selector. Otherwise keep the previous class or toleration, or choose a class
// that includes the volume.
//
//reference:table events
const VolumeOutsideClass Reason = "VolumeOutsideClass"

// Volumes reads bound volumes. Its results may come from a cache.
type Volumes interface {
	// Bound returns the volume that a claim is bound to, or nil.
	Bound(ctx context.Context, namespace, claim string) (*corev1.PersistentVolume, error)
	// PodsWithClaims returns the Pods of a namespace that mount a claim.
	PodsWithClaims(ctx context.Context, namespace string) ([]*corev1.Pod, error)
}

// VolumeCheck compares the volumes of claims with classes.
type VolumeCheck struct {
	Reviewer *Reviewer
	Volumes  Volumes
}

// Claims returns the conflicts between the classes and the volumes of the claims. On error it also
// returns the conflicts found so far.
func (c VolumeCheck) Claims(ctx context.Context, namespace string, claims []string, classes []*affinityclass.Class) (conflicts []volume.Conflict, _ error) {
	return c.findConflicts(ctx, namespace, claims, classes, nil)
}

// findConflicts is like Claims. If loss is not nil, it also finds the volumes that need one of the lost tolerations.
func (c VolumeCheck) findConflicts(ctx context.Context, namespace string, claims []string, classes []*affinityclass.Class, loss *advise.TolerationLoss) (conflicts []volume.Conflict, _ error) {
	var nodes []*corev1.Node
	for i, claim := range slices.Compact(slices.Sorted(slices.Values(claims))) {
		if i == decoded.MaxClaims {
			return conflicts, fmt.Errorf("there are more than %d claims", decoded.MaxClaims)
		}

		bound, err := c.Volumes.Bound(ctx, namespace, claim)
		if err != nil {
			return conflicts, err
		}
		if bound == nil {
			continue
		}

		if nodes == nil && c.Reviewer.pods.Nodes != nil { // list them only if there is a bound volume
			nodes = c.Reviewer.pods.Nodes()
		}
		conflict, found := volume.Check(claim, bound, nodes, classes...)
		if !found && loss != nil {
			conflict, found = volume.CheckTolerations(claim, bound, loss.Nodes, loss.Before, loss.After)
		}
		if found {
			conflicts = append(conflicts, conflict)
		}
	}
	return conflicts, nil
}

// Owner is like Claims for the claims that the existing Pods of a release, application or workload
// mount. It considers the Pods in namespace whose lineage includes the owner. namespace may differ from that of
// the owner, as a release's target namespace does. If namespace is outside the owner's tenant, Owner returns an error.
func (c VolumeCheck) Owner(ctx context.Context, namespace string, owner lineage.Ref, classNames []string) ([]volume.Conflict, error) {
	return c.checkOwner(ctx, namespace, owner, ownerChange{classNames: classNames})
}

// ownerChange describes what an update changes for the Pods of an owner.
type ownerChange struct {
	classNames    []string               // the new classes, if they change
	loss          *advise.TolerationLoss // nil unless the Pods are known to lose a toleration
	removedClaims []string               // the claims that new Pods do not mount
}

func (c VolumeCheck) checkOwner(ctx context.Context, namespace string, owner lineage.Ref, change ownerChange) ([]volume.Conflict, error) {
	policies, err := c.Reviewer.pods.Policies.Current(ctx, owner.Namespace)
	if err != nil {
		return nil, err
	}
	if policies.IsOfAnotherTenant(&lineage.Object{Namespace: owner.Namespace}, namespace) {
		return nil, fmt.Errorf("namespace %s is not part of this tenant", message.Quoted(namespace))
	}

	var classes []*affinityclass.Class
	for _, name := range change.classNames {
		class, err := policies.Class(name)
		if err != nil {
			return nil, nil //nolint:nilerr // the verdict reports a class that is missing or invalid
		}
		classes = append(classes, class)
	}

	// Collect the claims of the owner's Pods. The owners are read under the quota of owner.Namespace.
	pods, err := c.Volumes.PodsWithClaims(ctx, namespace)
	if err != nil {
		return nil, err
	}
	var claims []string
	var ownersErr error // does not stop the check, but marks its result as incomplete
	for _, pod := range pods {
		outcome := lineage.Trace(ctx, lineage.FromMeta(decoded.PodKind, pod), c.Reviewer.pods.Owners(owner.Namespace))
		unknown, isUnknown := outcome.(lineage.Unknown)
		failedTemporarily := isUnknown && !unknown.Lasting
		if failedTemporarily {
			ownersErr = fmt.Errorf("the owners of Pod %s could not be read", pod.Name)
		}
		if leadsTo(outcome, owner) {
			claims = append(claims, decoded.ClaimNames(pod.Spec.Volumes)...)
		}
	}

	claims = slices.DeleteFunc(claims, func(claim string) bool { return slices.Contains(change.removedClaims, claim) })
	conflicts, err := c.findConflicts(ctx, namespace, claims, classes, change.loss)
	if err != nil {
		return conflicts, err
	}
	return conflicts, ownersErr
}

// leadsTo reports whether an owner walk passed through the object, or through the release of that application.
func leadsTo(outcome lineage.Outcome, owner lineage.Ref) bool {
	hops := lineage.Chain(outcome)
	for _, branch := range lineage.Branches(outcome) {
		hops = slices.Concat(hops, branch.Chain)
	}

	return slices.ContainsFunc(hops, func(hop lineage.Hop) bool {
		object := hop.Object
		if object == nil || object.Namespace != owner.Namespace {
			return false
		}
		application, _ := lineage.ApplicationOf(object)
		isOwner := object.GroupKind == owner.GroupKind && object.Name == owner.Name
		isItsRelease := object.GroupKind == lineage.HelmRelease && application == lineage.Application{Group: owner.Group, Kind: owner.Kind, Name: owner.Name}
		return isOwner || isItsRelease
	})
}

// VolumeVerdict returns a verdict with one warning per conflict and a message for an Event. err is
// the error of the check, which adds a warning that the check is incomplete.
//
// With hideNames, the warnings only count the conflicts, because the location of a local volume is the name of a node.
// The Event keeps the names, because reading it needs a permission in the namespace.
func VolumeVerdict(facts Facts, conflicts []volume.Conflict, err error, hideNames bool) Verdict {
	const effect = "a Pod that mounts it stays Pending"
	v := Verdict{Kind: Warned, Reason: VolumeOutsideClass, Facts: facts}
	title := facts.Subject.Title()

	if len(conflicts) > 0 {
		v.Warnings = describeConflicts(conflicts, facts, hideNames)

		condition := "its class cannot reach its volume"
		advice := "check that the class has nodes, or choose a class that includes the volume"
		if conflicts[0].Taint != "" {
			condition = "it does not tolerate the nodes of its volume"
			advice = "keep the toleration or the class that adds it, or move the data to a new claim"
		}

		more := ""
		if len(conflicts) > 1 {
			more = fmt.Sprintf(" (%d claims are affected)", len(conflicts))
		}
		v.Problem = fmt.Sprintf("%s%s; %s", conflicts[0], more, effect)
		v.Fixes = verdict.ByUser(advice)
		v.Message = fmt.Sprintf("%s: %s; %s", title, v.Problem, advice)
		v.Warnings = append(v.Warnings, message.Clip(title+": a Pod stays Pending if "+condition+"; "+advice+more))
	}

	v.Facts.Err = err
	if err != nil { // the error is only for the log
		v.Warnings = append(v.Warnings, message.Clip(title+": could not determine whether it can reach all of its volumes; check with affinityctl audit"))
	}
	return v
}

// describeConflicts returns a warning for each of the first conflicts, or with hideNames one that counts them.
func describeConflicts(conflicts []volume.Conflict, facts Facts, hideNames bool) (warnings []string) {
	if hideNames {
		command := "affinityctl audit -n " + fix.Argument(facts.Subject.Namespace, "NAMESPACE")
		if facts.DryRun { // the change is not stored, so an audit would find nothing
			command = "affinityctl impact -f FILE"
		}
		return []string{message.Clip("claims that are bound to a volume which its Pods cannot reach: " + message.Count(len(conflicts), command))}
	}

	const maxListed = 3
	for _, conflict := range conflicts[:min(len(conflicts), maxListed)] {
		warnings = append(warnings, message.Clip(message.Printable(conflict.String())))
	}
	return warnings
}
