package webhook

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/cozystack/affinityclass/affinityclass/controllerfields"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/review"
)

// changesClass reports whether an update edits the class annotation of a workload, and that annotation decides the class.
func changesClass(updated *review.Request, verdict *review.Verdict) bool {
	owner := updated.Template.Owner
	before, wasSet := updated.Template.OldAnnotations[policy.ClassAnnotation]
	after, isSet := owner.Annotations[policy.ClassAnnotation] // an empty value declines the cluster's default
	isEdited := updated.Template.OldAnnotations != nil && (before != after || wasSet != isSet)

	templateNamesClass := updated.Pod.Metadata.Annotations[policy.ClassAnnotation] != ""
	higherOwnerNamesClass := verdict.Facts.ClassOwner != nil && verdict.Facts.ClassOwner != owner
	keepsOldClass := slices.Contains(verdict.Facts.Classes, before) // for example, as a default
	return isEdited && !templateNamesClass && !higherOwnerNamesClass && !keepsOldClass
}

// warnAboutRestart warns if a Deployment or StatefulSet changes its class without starting a rollout. The warning has no
// command, because only a scan can show that a restart is safe.
func warnAboutRestart(ctx context.Context, config *Config, req *request[jsontext.Value], updated *review.Request, verdict *review.Verdict) []string {
	kind := updated.Template.Owner.Kind
	if kind != "Deployment" && kind != "StatefulSet" || !changesClass(updated, verdict) {
		return nil
	}

	// A violation must be fixed before a restart, and has its own warning.
	selectsClassItself := len(verdict.Facts.Classes) > 0 && verdict.Facts.Injection == nil
	if verdict.HasViolation() || selectsClassItself || changesTemplate(req, updated) {
		return nil
	}

	fields, err := controllerfields.Read(*req.Object)
	if err != nil || fields.Replicas() == 0 || fields.Status.Replicas == 0 {
		return nil
	}

	// The Pods may have had the class already, as a default or from their release. Only a review of the old template
	// shows that, because a Pod with constraints of its own merely prefers the cluster's default.
	old, err := oldTemplate(req, updated)
	if err != nil || slices.Equal(config.Reviewer.Template(ctx, old).Facts.Classes, verdict.Facts.Classes) {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf("%s %s/%s: the change of class applies only to new Pods; its running Pods stay on their nodes until you restart it",
		kind, req.Namespace, updated.Template.Owner.Name))}
}

// warnAboutRollback warns if an update removes a Deployment's class annotation, or seems to replace it by accident.
// "kubectl rollout undo" does that as a side effect, because it also restores the annotations of the old revision.
func warnAboutRollback(req *request[jsontext.Value], updated *review.Request, verdict *review.Verdict) []string {
	owner := updated.Template.Owner
	if owner.Kind != "Deployment" || !changesClass(updated, verdict) {
		return nil
	}
	before := updated.Template.OldAnnotations[policy.ClassAnnotation]
	hadValidClass := len(content.IsDNS1123Label(before)) == 0 // the function returns a list of errors
	if !hadValidClass {
		return nil
	}

	change := "removes"
	namesOtherClass := owner.Annotations[policy.ClassAnnotation] != ""
	if namesOtherClass {
		// Naming another class is usually deliberate, so it needs a further sign of a rollback. "kubectl rollout undo"
		// replaces the template and names no field manager, unlike kubectl apply, kubectl edit, Helm, Flux and Argo CD.
		if req.Options.FieldManager != "" || !changesTemplate(req, updated) {
			return nil
		}
		change = "replaces"
	}
	return []string{
		fmt.Sprintf("this update %s the annotation %s=%s, so new Pods leave that class; kubectl rollout undo restores old annotations", change, policy.ClassAnnotation, before),
		"to keep the class, set the annotation again and then restart it",
	}
}

// changesTemplate reports whether an update edits the Pod template.
func changesTemplate(req *request[jsontext.Value], updated *review.Request) bool {
	kind := updated.Template.Owner.GroupKind
	before, _, _ := workload.Find(kind, *req.OldObject) // an unreadable template counts as changed
	after, _, _ := workload.Find(kind, *req.Object)
	return !bytes.Equal(before.JSON, after.JSON)
}
