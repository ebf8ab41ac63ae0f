package adopt

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file deals with the annotations that have no effect once a namespace is no longer governed.

// removableAnnotations returns our annotations of a namespace. Those of a tenant's namespace stay, because they
// also restrict the namespaces of its descendants.
func removableAnnotations(namespace *corev1.Namespace) map[string]string {
	isTenantNamespace := tenantv1.Path(namespace.Name) != nil
	if isTenantNamespace {
		return nil
	}
	found := map[string]string{}
	for _, key := range []string{policy.AllowedClassesAnnotation, policy.DefaultClassAnnotation} {
		if value, has := namespace.Annotations[key]; has {
			found[key] = value
		}
	}
	return found
}

func removeAnnotations(ctx context.Context, c client.Client, namespace string, annotations map[string]string) error {
	if len(annotations) == 0 {
		return nil
	}

	removed := map[string]any{}
	for key := range annotations {
		removed[key] = nil
	}

	object := &corev1.Namespace{}
	object.Name = namespace
	patch := fix.MergePatch(map[string]any{"metadata.annotations": removed})
	if err := c.Patch(ctx, object, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		return exit.Unavailable(fmt.Errorf("remove the annotations of namespace %s: %w", namespace, err))
	}
	return nil
}

// findRemaining sets Remaining in the report of each plan: the changes that remove the class from its workloads. The
// command does not make them, because those annotations come from the authors' manifests. They have no commands or
// patches, because removing a class can restart Pods, or get them denied while the namespace is still governed.
func findRemaining(ctx context.Context, src *source.Source, plans []*undoPlan) error {
	if len(plans) == 0 {
		return nil
	}

	// Errors of loading and of scanning are handled alike.
	in, err := loadForUndo(ctx, src, namespacesOf(plans))
	var scanned *scan.Scan
	if err == nil {
		scanned, err = in.Scan(ctx, in.Evaluator)
	}
	if exit.CodeOf(err) == exit.CodeUnavailable && ctx.Err() == nil { // undoing must work after the CRDs are gone
		fmt.Fprintln(src.Stderr, "warning: could not determine whether workloads name a class:", output.Line(err.Error()))
		return nil
	}
	if err != nil {
		return err
	}

	byNamespace := map[string][]fix.Fix{}
	for _, record := range scanned.Workloads {
		byNamespace[record.Object.Namespace] = append(byNamespace[record.Object.Namespace], classRemovals(record)...)
	}
	for _, plan := range plans {
		plan.report.Remaining = byNamespace[plan.namespace.Name]
	}
	return nil
}

// classRemovals returns a fix for each place in which a workload names a class or keeps an injection.
func classRemovals(record *scan.WorkloadRecord) (fixes []fix.Fix) {
	kind := schema.FromAPIVersionAndKind(record.Object.APIVersion, record.Object.Kind).GroupKind()
	object := fix.Object{Group: kind.Group, Kind: kind.Kind, Namespace: record.Object.Namespace, Name: record.Object.Name}

	// The workload can name a class in its own metadata, and in that of each Pod template.
	inOwnMetadata := record.Owner != nil && record.Owner.Annotations[policy.ClassAnnotation] != ""
	for _, st := range record.Results {
		// Look only at the workload itself, and not at the Pods or other objects that it owns.
		if st.Object != record.Object {
			continue
		}
		request, _ := st.Review()
		annotations := request.Pod.Metadata.Annotations
		namesClass := annotations[policy.ClassAnnotation] != ""

		isBarePod := st.Path == "" // only a template has a path
		if isBarePod {
			inOwnMetadata = inOwnMetadata || namesClass
			continue
		}
		if namesClass {
			fixes = append(fixes, removeClass(object, "from the template of").WithRisk("this replaces its Pods"))
		}
		if request.Template.JobClass != "" {
			fixes = append(fixes, removeClass(object, "from spec.jobTemplate.metadata of"))
		}
		if annotations[affinityclass.InjectedAnnotation] != "" {
			fixes = append(fixes, fix.Fix{Kind: fix.CorrectKey, Actor: fix.User, Object: object, Text: "to drop the injected constraints, replace the template",
				Wording: fix.Wording{Preposition: "of", Source: ", from a manifest that tolerates its nodes' taints"}})
		}
	}

	if inOwnMetadata {
		fixes = append(fixes, removeClass(object, "from"))
	}
	return append(fixes, lowerOwnerRemovals(record, object)...)
}

// removeClass returns the fix that removes the class annotation. place precedes the name of the object.
func removeClass(object fix.Object, place string) fix.Fix {
	return fix.Fix{Kind: fix.CorrectKey, Actor: fix.User, Object: object, Text: "remove the annotation " + policy.ClassAnnotation, Wording: fix.Wording{Preposition: place}}
}

// lowerOwnerRemovals returns a fix for each owner below the top-level one that supplies the class of some Pods.
func lowerOwnerRemovals(record *scan.WorkloadRecord, top fix.Object) (fixes []fix.Fix) {
	listed := map[fix.Object]bool{top: true}
	for _, st := range record.Results {
		_, verdict := st.Review()
		owner := verdict.Facts.ClassOwner
		if owner == nil {
			continue
		}

		object := fix.Object{Group: owner.Group, Kind: owner.Kind, Namespace: top.Namespace, Name: owner.Name}
		if !listed[object] {
			listed[object] = true
			fixes = append(fixes, removeClass(object, "from"))
		}
	}
	return fixes
}
