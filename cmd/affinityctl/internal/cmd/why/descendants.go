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

// explainDescendants explains an object without a Pod template, such as a release or an application.
// It evaluates the top-level workloads, operator resources and Pods whose lineage passes through the
// object.
func (e *explainer) explainDescendants(report *Report, ancestor *lineage.Object) error {
	namespaces, unlisted := lineagecmd.TargetNamespaces(e.ctx, e.cluster, e.lineage, ancestor)
	for _, namespace := range namespaces {
		more, err := e.cluster.VisitRunning(e.ctx, namespace, func(d *manifest.Document) error { return e.evaluateIfDescendant(report, ancestor, d) })
		if err != nil {
			return err
		}
		unlisted = append(unlisted, more...)
	}
	for _, each := range unlisted {
		report.noteUnevaluated(each.Error())
	}
	if ancestor.GroupKind == lineage.HelmRelease {
		e.noteReleaseClass(report, ancestor)
	}
	switch {
	case len(report.Items) > 0:
		return nil
	case report.partial:
		return exit.Unavailable(fmt.Errorf("could not determine which workloads belong to %s: %s", ancestor, output.Some(report.Notes, audit.Shown)))
	}
	report.Notes = append(report.Notes, fmt.Sprintf("no Pod, workload or operator resource in namespace %s belongs to %s", strings.Join(namespaces, ", "), ancestor))
	return nil
}

// evaluateIfDescendant evaluates d if its lineage passes through ancestor. It skips objects whose
// controller is evaluated instead, such as the ReplicaSets of a Deployment.
func (e *explainer) evaluateIfDescendant(report *Report, ancestor *lineage.Object, d *manifest.Document) error {
	controlled := slices.ContainsFunc(d.Object.Owners, func(owner metav1.OwnerReference) bool {
		kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
		return owner.Controller != nil && *owner.Controller && (slices.Contains(workload.BuiltInKinds(), kind) || workload.Operators().Has(kind))
	})
	if controlled {
		return nil
	}
	if chain := lineagecmd.Trace(e.ctx, e.lineage, d.Object); !lineagecmd.PassesThrough(chain, ancestor) {
		if chain.Outcome == "Unknown" {
			report.noteUnevaluated(fmt.Sprintf("%s, which may belong to it: %s", d.Object, chain.Why))
		}
		return nil
	}
	err := e.evaluate(report, d, true)
	if errors.Is(err, audit.ErrNoPod) {
		return nil // this operator resource creates no Pods
	}
	return err
}

// noteReleaseClass adds a note if a release names no class, or has not received the class it names.
func (e *explainer) noteReleaseClass(report *Report, release *lineage.Object) {
	class := policy.OfRelease(release).Class
	switch {
	case class == "":
		report.Notes = append(report.Notes, release.String()+" names no AffinityClass")
	case policy.Underived(release) && e.loadNamespace(release.Namespace) == nil:
		reason, _ := audit.Underived(e.state, release)
		report.Notes = append(report.Notes, fmt.Sprintf("%s names AffinityClass %q but has not received it: %s; its Pods must still satisfy the class", release, class, reason))
	}
}
