package review

import (
	"context"
	"reflect"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
)

// Workload is like Owner for an update of a workload. old and updated come from NewTemplate, and classNames are the
// classes after the update. It reads Pods and volumes only if the update names another class, or if the Pods
// have claims and lose a toleration. That toleration may come from the template, a class or a RuntimeClass.
func (c VolumeCheck) Workload(ctx context.Context, old, updated *Request, classNames []string) ([]volume.Conflict, error) {
	var change ownerChange
	changesClass := annotatedClass(old) != annotatedClass(updated)
	if changesClass {
		change.classNames = classNames
	}

	before, after := &old.Pod.Spec, &updated.Pod.Spec
	mayChangeTolerations := changesClass || before.RuntimeClassName != after.RuntimeClassName || !reflect.DeepEqual(before.Tolerations, after.Tolerations)
	if mayChangeTolerations && len(after.Claims) > 0 {
		change.loss = advise.FindTolerationLoss(c.Reviewer.templateOutcome(ctx, old), c.Reviewer.templateOutcome(ctx, updated))
	}
	if len(change.classNames) == 0 && change.loss == nil {
		return nil, nil
	}

	// One update may move a workload to other nodes and to a new claim.
	kept := claimNames(after)
	change.removedClaims = slices.DeleteFunc(claimNames(before), func(claim string) bool { return slices.Contains(kept, claim) })

	owner := updated.Template.Owner
	return c.checkOwner(ctx, owner.Namespace, lineage.Ref{GroupKind: owner.GroupKind, Namespace: owner.Namespace, Name: owner.Name}, change)
}

// annotatedClass returns the class in the annotation of a workload's Pod template, or else in that of the workload.
func annotatedClass(r *Request) string {
	return namedclass.Find(r.Pod.Metadata.Annotations, namedclass.ChainOf(r.Template.Child, r.Template.Owner)).Class
}

func claimNames(spec *Spec) (names []string) {
	for _, each := range spec.Claims {
		names = append(names, each.Claim.Name)
	}
	return names
}
