package decide

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// FindExemption returns the AffinityExemption that covers the Pod or the Pods of a template, or nil.
//
// Exemptions match the Pod's creator. Kubernetes does not record who created an existing Pod, so none
// covers an update. None covers a template with scheduling gates either, because its Pods need such an update.
func FindExemption(d *gather.Description) *affinityclass.Exemption {
	isUpdate := d.Kind == gather.GateRemoval || d.Kind == gather.TolerationChange
	isGatedTemplate := d.Template != nil && len(d.Pod.Spec.SchedulingGates) > 0
	if isUpdate || isGatedTemplate {
		return nil
	}

	creation := affinityclass.Creation{Namespace: d.Namespace, Controller: d.Controller(), Labels: d.ExemptionLabels()}
	creators := []string{d.Creator.Username}
	// For a template, d.Creator is the user who applies the workload. A caller that has already replaced
	// that user with the creator of the Pods sets TemplateController, the kind of the Pods' controller.
	needsPodCreator := d.Template != nil && d.TemplateController == nil
	if needsPodCreator {
		creation.Controller = new(podController(d.Template.Owner.GroupKind))

		// Only the controller creates the Pods of a built-in workload, so try each account that it may run as.
		// If the workload comes from one of those accounts, that account is the one in use.
		controllerUsers := policy.Creators(*creation.Controller)
		isBuiltIn := controllerUsers != nil
		if isBuiltIn && !slices.Contains(controllerUsers, d.Creator.Username) {
			creators = controllerUsers
		}
	}

	for _, creator := range creators {
		creation.Username = creator
		exemption, found := d.Policy.Exempt(creation, d.Now)
		if !found {
			continue
		}
		// The derived labels come from the Pod's release, so they are only a guess if its owner is assumed.
		if d.Owners.Assumed && selectsBy(exemption.Spec().PodSelector, d.DerivedKeys()) {
			return nil // whether it covers the Pod depends on the owner, which is not known
		}
		return exemption
	}
	return nil
}

// podController returns the kind of the direct controller of a workload's Pods.
func podController(workload schema.GroupKind) schema.GroupKind {
	switch workload {
	case schema.GroupKind{Group: "apps", Kind: "Deployment"}:
		workload.Kind = "ReplicaSet"
	case schema.GroupKind{Group: "batch", Kind: "CronJob"}:
		workload.Kind = "Job"
	}
	return workload
}

// selectsBy reports whether a selector refers to any of the label keys.
func selectsBy(selector *v1alpha1.PodSelector, keys []string) bool {
	if selector == nil {
		return false
	}

	for _, key := range keys {
		if _, found := selector.MatchLabels[key]; found {
			return true
		}
	}
	return slices.ContainsFunc(selector.MatchExpressions, func(e v1alpha1.PodSelectorRequirement) bool {
		return slices.Contains(keys, e.Key)
	})
}
