package webhook

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/review"
)

// warnAboutRollback warns if an update removes a Deployment's class annotation, or seems to replace it by accident.
// "kubectl rollout undo" does that as a side effect, because it also restores the annotations of the old revision.
func warnAboutRollback(req *request[jsontext.Value], updated *review.Request, verdict *review.Verdict) []string {
	owner := updated.Template.Owner
	before := updated.Template.OldAnnotations[policy.ClassAnnotation]
	after := owner.Annotations[policy.ClassAnnotation]
	if owner.Kind != "Deployment" || before == after {
		return nil
	}
	hadValidClass := len(content.IsDNS1123Label(before)) == 0 // the function returns a list of errors
	if !hadValidClass {
		return nil
	}

	// The change has no effect if the template or a higher owner names a class, or if the Pods get the old class in
	// another way.
	templateNamesClass := updated.Pod.Metadata.Annotations[policy.ClassAnnotation] != ""
	higherOwnerNamesClass := verdict.Facts.ClassOwner != nil && verdict.Facts.ClassOwner != owner
	if templateNamesClass || higherOwnerNamesClass || slices.Contains(verdict.Facts.Classes, before) {
		return nil
	}

	change := "removes"
	namesOtherClass := after != ""
	if namesOtherClass {
		// Naming another class is usually deliberate, so it needs a further sign of a rollback.
		if !mayBeRollback(req, updated) {
			return nil
		}
		change = "replaces"
	}
	return []string{
		fmt.Sprintf("this update %s the annotation %s=%s, so new Pods leave that class; kubectl rollout undo restores old annotations", change, policy.ClassAnnotation, before),
		"to keep the class, set the annotation again and then restart it",
	}
}

// mayBeRollback reports whether an update replaces the Pod template and names no field manager.
// "kubectl rollout undo" names none, unlike kubectl apply, kubectl edit, Helm, Flux and Argo CD.
func mayBeRollback(req *request[jsontext.Value], updated *review.Request) bool {
	if req.Options.FieldManager != "" {
		return false
	}

	kind := updated.Template.Owner.GroupKind
	before, _, _ := workload.Find(kind, *req.OldObject) // an unreadable template counts as changed
	after, _, _ := workload.Find(kind, *req.Object)
	return !bytes.Equal(before.JSON, after.JSON)
}
