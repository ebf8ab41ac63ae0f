package advise

import (
	stdjson "encoding/json"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file tries an edit of a workload on all of its Pods.

// Trials takes a changed workload through the earlier stages, so that only a fix that works is offered.
type Trials interface {
	// TryEdited predicts what happens to all replicas if source, which is a template or a Pod, gets the
	// constraints of pod. A denial counts as Pending. It also returns the nodes that the policy then allows.
	TryEdited(source *admit.Item, pod *corev1.Pod) (restart.Phase, nodelimit.Limit)
	// FitTogether reports whether several edits leave room for each other, and for the rollouts of their neighbours.
	FitTogether([]Edit) bool
	// FitsWithOneUnavailable reports whether raising maxUnavailable to 1 lets a rollout finish.
	FitsWithOneUnavailable(*admit.Workload) bool
	// FinishesRollout reports whether a rollout of all Pods is known to finish.
	FinishesRollout(*admit.Workload) bool
	// Budgets returns the PodDisruptionBudgets of a namespace.
	Budgets(namespace string) (map[types.NamespacedName]*policyv1.PodDisruptionBudget, error)
}

// ownPod returns the Pod of a template as its author wrote it.
func ownPod(source *admit.Item) *corev1.Pod {
	return nextpod.WithoutInjection(podrequest.Pod(source.Review.Evaluated, nil))
}

// tryEdit is like Trials.TryEdited. If the edit changes the class, that class must also reach the volumes which
// the workload keeps for replicas that do not run now.
func (a *adviser) tryEdit(source *admit.Item, pod *corev1.Pod) restart.Phase {
	outcome, limit := a.trials.TryEdited(source, pod)
	evaluated := &source.Review.Evaluated.Pod
	keepsClass := pod.Annotations[policy.ClassAnnotation] == evaluated.Metadata.Annotations[policy.ClassAnnotation]
	if outcome == restart.Pending || keepsClass || !limit.HasClasses() {
		return outcome
	}

	switch {
	case a.strandsVolume(source.Workload, limit):
		return restart.Pending
	case !a.knowsVolumes(source.Workload):
		return restart.Unknown
	}
	return outcome
}

// strandsVolume reports whether a workload is known to have a bound volume that no node of a limit can reach.
func (a *adviser) strandsVolume(w *admit.Workload, limit nodelimit.Limit) bool {
	return slices.ContainsFunc(a.claimsOf(w), func(claim string) bool {
		bound, _ := a.Lookups.BoundVolume(w.Object.Namespace, claim) // knowsVolumes checks the error
		if bound == nil {
			return false
		}
		_, isStranded := limit.Conflict(claim, bound, a.Cluster.Nodes())
		return isStranded
	})
}

// knowsVolumes reports whether the bound volumes of a workload were read.
func (a *adviser) knowsVolumes(w *admit.Workload) bool {
	return !slices.ContainsFunc(a.claimsOf(w), func(claim string) bool {
		_, err := a.Lookups.BoundVolume(w.Object.Namespace, claim)
		return err != nil
	})
}

// claimsOf returns the claims of all Pods of a workload, and those that it retains.
func (a *adviser) claimsOf(w *admit.Workload) []string {
	var claims []string
	for _, it := range w.Items {
		claims = append(claims, it.Claims...)
		if !it.IsPod() {
			retained, _ := a.Lookups.RetainedClaims(it.TemplateOf) // the diagnosis reports unread claims
			claims = append(claims, retained...)
		}
	}
	slices.Sort(claims)
	return slices.Compact(claims)
}

// tryPatch predicts what a JSON merge patch of a workload does to its Pods.
func (a *adviser) tryPatch(w target, patch workloadPatch) restart.Phase {
	source := w.Template()
	if w.isPod() {
		source = w.Representative()
	}

	// A trial needs the whole spec and the nodes. The server's own reports do not cover free capacity, so they
	// cannot show that the Pods would run.
	canBuildPod := source != nil && source.HasFullSpec()
	if !canBuildPod || a.Cluster.UnreadNodes() != nil || a.Cluster.InServer {
		return restart.Unknown
	}

	pod := patch.applyTo(ownPod(source))
	if pod == nil {
		return restart.Unknown
	}
	return a.tryEdit(source, pod)
}

// workloadPatch is a JSON merge patch of a workload, split into the parts that a trial understands.
type workloadPatch struct {
	class string         // the new class annotation of the workload itself
	pod   jsontext.Value // the patch of its Pod template
}

// editsPods reports whether the patch changes the Pod template. Otherwise it only sets the workload's class annotation.
func (p workloadPatch) editsPods() bool { return p.pod != nil }

// triedFields are the fields of a Pod spec that admit.Edited applies.
var triedFields = []string{"affinity", "nodeName", "nodeSelector", "tolerations", "topologySpreadConstraints"}

// splitPatch splits a JSON merge patch of a workload. It returns false if the patch changes anything but the
// workload's class and its Pod template. template is the path of that template, and is empty for a Pod.
func splitPatch(patch, template string) (split workloadPatch, ok bool) {
	isBarePod := template == ""
	if isBarePod {
		return workloadPatch{pod: jsontext.Value(patch)}, true
	}

	var top struct {
		Metadata struct {
			Annotations map[string]string `json:"annotations"`
		} `json:"metadata"`
		Spec jsontext.Value `json:"spec"`
	}
	if json.Unmarshal([]byte(patch), &top, json.RejectUnknownMembers(true)) != nil {
		return split, false
	}

	split.class = top.Metadata.Annotations[policy.ClassAnnotation]
	onlyNamesClass := len(top.Metadata.Annotations) == 1 && split.class != ""
	if len(top.Metadata.Annotations) > 0 && !onlyNamesClass {
		return split, false
	}

	if top.Spec == nil {
		return split, true
	}

	// Descend from spec, which is the first name of the path, to the template. Each level must have no other member
	// than the next one on the path. For spec.template, {"template": X} yields X, and a patch that also sets replicas fails.
	split.pod = top.Spec
	for _, name := range strings.Split(template, ".")[1:] {
		var members map[string]jsontext.Value
		err := json.Unmarshal(split.pod, &members)
		if err != nil || len(members) != 1 || members[name] == nil {
			return split, false
		}
		split.pod = members[name]
	}
	return split, true
}

// applyTo returns a patched copy of the Pod. It returns nil if a trial would ignore a part of the patch.
func (p workloadPatch) applyTo(pod *corev1.Pod) *corev1.Pod {
	patch := []byte("{}")
	if p.editsPods() {
		patch = p.pod
	}

	var changed struct {
		Metadata struct {
			Annotations jsontext.Value `json:"annotations"`
		} `json:"metadata"`
		Spec map[string]jsontext.Value `json:"spec"`
	}
	if json.Unmarshal(patch, &changed, json.RejectUnknownMembers(true)) != nil {
		return nil
	}
	for field := range changed.Spec {
		if !slices.Contains(triedFields, field) {
			return nil
		}
	}

	text, err := stdjson.Marshal(pod)
	if err != nil {
		return nil
	}
	text, err = jsonpatch.MergePatch(text, patch)
	if err != nil {
		return nil
	}
	patched := &corev1.Pod{}
	if stdjson.Unmarshal(text, patched) != nil {
		return nil
	}

	// A trial changes only the Pod, so put the workload's new class annotation there, where it has the same effect.
	// If the Pod already has the annotation, that overrides the workload's, so it stays.
	if p.class != "" && patched.Annotations[policy.ClassAnnotation] == "" {
		metav1.SetMetaDataAnnotation(&patched.ObjectMeta, policy.ClassAnnotation, p.class)
	}
	return patched
}
