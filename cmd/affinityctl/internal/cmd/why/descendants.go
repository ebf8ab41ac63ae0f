package why

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// explainDescendants answers for an object that has no Pod itself, such as a release or an application,
// by what runs for it: the workloads, operators' resources and Pods whose lineage passes
// through it. Of those that make one another the first is asked.
func (a *explainer) explainDescendants(report *Report, of *lineage.Object) error {
	spaces, unlisted := lineagecmd.TargetNamespaces(a.ctx, a.cluster, a.lineage, of)
	for _, space := range spaces {
		more, err := a.cluster.VisitRunning(a.ctx, space, func(d *manifest.Document) error { return a.evaluateIfDescendant(report, of, d) })
		if err != nil {
			return err
		}
		unlisted = append(unlisted, more...)
	}
	for _, each := range unlisted {
		report.noteUnevaluated(each.Error())
	}
	if of.GroupKind == lineage.HelmRelease {
		a.noteReleaseClass(report, of)
	}
	switch {
	case len(report.Items) > 0:
		return nil
	case report.partial:
		return exit.Unavailable(fmt.Errorf("could not determine which workloads belong to %s: %s", of, output.Some(report.Notes, audit.Shown)))
	}
	report.Notes = append(report.Notes, fmt.Sprintf("no Pod, workload or operator resource in namespace %s belongs to %s", strings.Join(spaces, ", "), of))
	return nil
}

// evaluateIfDescendant judges an object that leads to the one asked about, unless another one made it that is
// asked too, as a Deployment does each ReplicaSet.
func (a *explainer) evaluateIfDescendant(report *Report, of *lineage.Object, d *manifest.Document) error {
	made := slices.ContainsFunc(d.Object.Owners, func(owner metav1.OwnerReference) bool {
		kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
		return owner.Controller != nil && *owner.Controller && (slices.Contains(workload.BuiltInKinds(), kind) || workload.Operators().Has(kind))
	})
	if made {
		return nil
	}
	if way := lineagecmd.Trace(a.ctx, a.lineage, d.Object); !lineagecmd.PassesThrough(way, of) {
		if way.Outcome == "Unknown" {
			report.noteUnevaluated(fmt.Sprintf("%s, which may belong to it: %s", d.Object, way.Why))
		}
		return nil
	}
	err := a.evaluate(report, d, true)
	if errors.Is(err, audit.ErrNoPod) {
		return nil // its operator makes none of it
	}
	return err
}

// noteReleaseClass says how a release stands to the class that it names.
func (a *explainer) noteReleaseClass(report *Report, release *lineage.Object) {
	class := policy.OfRelease(release).Class
	switch {
	case class == "":
		report.Notes = append(report.Notes, release.String()+" names no AffinityClass")
	case policy.Underived(release) && a.loadNamespace(release.Namespace) == nil:
		reason, _ := audit.Underived(a.state, release)
		report.Notes = append(report.Notes, fmt.Sprintf("%s names AffinityClass %q but has not received it: %s; its Pods must still satisfy the class", release, class, reason))
	}
}
