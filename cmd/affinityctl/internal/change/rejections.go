package change

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/cozystack/affinityclass/affinityclass/controllerfields"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// This file finds the workloads whose new Pods the API server would reject after a change, because of Pod Security or a
// missing ServiceAccount. It also notes new scheduling gates.

// rejection says why the API server would reject the Pods of an object.
type rejection struct {
	object inventory.Object // a workload, or an existing Pod that stands for its replacement
	advise.Advice
}

// findRejections evaluates the workloads of a change, and those in the namespaces whose level it changes. stored has
// the current version of each of m.applications. Call it before the State gets the change.
func findRejections(ctx context.Context, in *source.Inventory, c *Change, m *merged, stored []*manifest.Document) (found []rejection) {
	checker := &AdmissionChecker{ListPods: c.listWorkloads, Accounts: in.Evaluator.Objects(), Applied: c.others}
	checker.Version = sync.OnceValues(func() (*version.Version, error) { return source.KubernetesVersion(in.Cluster, in.State()) })
	found = checkLevelChanges(ctx, in, c, m, checker)

	for i, applied := range m.applications {
		if workload.Path(applied.Object.GroupKind) == "" {
			continue
		}

		namespace := applied.Object.Namespace
		labels, err := namespaceLabelsAfter(ctx, in, m.policies, namespace)
		oldLabels, _ := namespaceLabelsAfter(ctx, in, nil, namespace)
		previous, level := securityLevelOf(oldLabels), securityLevelOf(labels)

		var result AdmissionResult
		if stored[i] == nil || getsNewPods(stored[i], applied) {
			result = checker.Check(ctx, stored[i], applied, labels)
			noteNewGates(in, stored[i], applied)
			if err != nil {
				in.Note(fmt.Sprintf("the Pod Security level of namespace %s was not read: %v", namespace, err))
			}
		} else {
			result = checker.checkLevelChange(ctx, stored[i], previous, level)
		}
		found = addResult(found, in, applied, result)
	}
	return found
}

// addResult appends the rejection of an object to found. For an unknown result, it makes the report incomplete.
func addResult(found []rejection, in *source.Inventory, d *manifest.Document, result AdmissionResult) []rejection {
	if result.Err != nil {
		in.Note(result.Err.Error())
	}
	if result.Rejection.Problem == "" {
		return found
	}
	return append(found, rejection{inventory.ObjectOf(d), result.Rejection})
}

// noteNewGates makes the report incomplete if a template gets a scheduling gate. The scan assumes that gates are removed,
// which only the workload's earlier Pods can confirm. stored may be nil.
func noteNewGates(in *source.Inventory, stored, applied *manifest.Document) {
	gatesOf := func(d *manifest.Document) []corev1.PodSchedulingGate {
		return cmp.Or(templateOf(d), &corev1.PodTemplateSpec{}).Spec.SchedulingGates
	}
	for _, gate := range gatesOf(applied) {
		if !slices.Contains(gatesOf(stored), gate) {
			in.Note(fmt.Sprintf("the new Pods of %s stay Pending unless a controller removes their scheduling gate %s", applied.Object, gate.Name))
		}
	}
}

// getsNewPods reports whether a change gives a built-in workload another template or more replicas, or resumes it.
func getsNewPods(stored, applied *manifest.Document) bool {
	before, beforeErr := controllerfields.Read(stored.JSON)
	after, afterErr := controllerfields.Read(applied.JSON)
	if beforeErr != nil || afterErr != nil {
		return true
	}

	isResumed := before.Spec.Suspend && !after.Spec.Suspend || before.Spec.Paused && !after.Spec.Paused
	grows := after.Replicas() > before.Replicas() || after.Parallelism() > before.Parallelism()
	return isResumed || grows || HasNewTemplate(stored, applied)
}

// HasNewTemplate reports whether a change gives a built-in workload another Pod template.
func HasNewTemplate(stored, applied *manifest.Document) bool {
	before, _, _ := workload.Find(stored.Object.GroupKind, stored.JSON) // the scan reports an invalid template
	after, _, _ := workload.Find(applied.Object.GroupKind, applied.JSON)
	return !podmodel.SameTemplate(after.JSON, before.JSON)
}

// checkLevelChanges evaluates the stored workloads and Pods of each namespace that gets a stricter level of Pod Security.
// The Pods show what operators and mutating webhooks add.
func checkLevelChanges(ctx context.Context, in *source.Inventory, c *Change, m *merged, checker *AdmissionChecker) (found []rejection) {
	for _, change := range m.policies {
		if change.Kind != state.Namespace || change.Gone {
			continue
		}
		namespace := change.Object.GetName()
		oldLabels, _ := namespaceLabelsAfter(ctx, in, nil, namespace) // if it cannot be read, every violation counts as new

		if invalid := invalidSecurityLabels(change.Object.GetLabels()); invalid != "" && invalid != invalidSecurityLabels(oldLabels) {
			in.Reject("Namespace " + namespace + ": " + invalid)
			continue
		}
		previous, level := securityLevelOf(oldLabels), securityLevelOf(change.Object.GetLabels())
		isReported := in.Selected() == metav1.NamespaceAll || in.Selected() == namespace
		if !isReported || !mayRejectMore(previous, level) {
			continue
		}

		err := c.visitPodSources(ctx, namespace, func(d *manifest.Document) {
			if !c.applies(d.Object) { // findRejections evaluates those
				found = addResult(found, in, d, checker.checkLevelChange(ctx, d, previous, level))
			}
		})
		if err != nil {
			in.Note(fmt.Sprintf("the new Pod Security level of namespace %s is not evaluated: %v", namespace, err))
		}
	}
	return found
}

// applies reports whether an object is among c.applications.
func (c *Change) applies(object *lineage.Object) bool {
	return slices.ContainsFunc(c.applications, func(d manifest.Document) bool { return isSameObject(d.Object, object) })
}

func isSameObject(a, b *lineage.Object) bool {
	return a.GroupKind == b.GroupKind && a.Namespace == b.Namespace && a.Name == b.Name
}

// visitPodSources visits the stored objects that show the future Pods of a namespace: first the built-in workloads that
// can still create Pods, and then the Pods that a controller would replace.
func (c *Change) visitPodSources(ctx context.Context, namespace string, visit func(*manifest.Document)) error {
	for _, kind := range append(workload.BuiltInKinds(), state.Pod) {
		err := c.listWorkloads(ctx, kind, namespace, func(d *manifest.Document) error {
			if showsFuturePods(d) {
				visit(d)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func showsFuturePods(d *manifest.Document) bool {
	controller := metav1.GetControllerOfNoCopy(&metav1.ObjectMeta{OwnerReferences: d.Object.Owners})
	if d.Object.GroupKind == state.Pod {
		_, isFinished, _ := inventory.ReadPodDocument(d) // the scan reports an invalid Pod
		return controller != nil && controller.Kind != state.Node.Kind && !isFinished
	}

	// The Deployment or CronJob has the current template.
	if controller != nil && (controller.Kind == "Deployment" || controller.Kind == "CronJob") {
		return false
	}
	fields, err := controllerfields.Read(d.JSON)
	return err != nil || fields.Condition("Complete", "True") == nil && fields.Condition("Failed", "True") == nil
}

// addRejections adds each rejection to the entry of its top-level workload. It leaves out a Pod whose workload gets a new
// template from the change.
func addRejections(report *scan.ImpactReport, rejections []rejection) {
	if rejections == nil {
		return
	}

	workloadOf := map[inventory.Object]inventory.Object{}
	for _, result := range report.After.Results {
		if result.Workload != nil {
			workloadOf[result.Object] = result.Workload.Object
		}
	}

	for _, r := range rejections {
		top, isKnown := workloadOf[r.object]
		if !isKnown {
			top = r.object
		}
		if isReplaced := r.object.Kind == state.Pod.Kind && slices.Contains(report.Rollouts, top); !isReplaced {
			report.RejectPods(top, r.Advice)
		}
	}
}
