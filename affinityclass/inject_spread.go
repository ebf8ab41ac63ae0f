package affinityclass

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// WorkloadLabel groups the Pods that a class's topologySpread spreads together. Injection derives it
// from the Pod's controller, unless the Pod already has it.
const WorkloadLabel = "affinity.cozystack.io/workload"

// revisionLabels maps the kinds that roll out through ReplicaSets to the label that tells their
// revisions apart.
var revisionLabels = []struct{ kind, label string }{
	{"Deployment", "pod-template-hash"},
	{"Rollout", "rollouts-pod-template-hash"},
}

// spread adds a constraint for each of the class's topology keys that the Pod has none for. A Pod
// without a controller or a WorkloadLabel belongs to no workload, and is not spread.
func (in *injector) spread(class *Class) {
	if len(class.scheduling.TopologySpread) == 0 {
		return
	}
	workload, revisionKeys := workloadOf(in.pod)
	own, labelled := in.pod.Labels[WorkloadLabel]
	if labelled {
		workload = own
	} else if workload == "" {
		return
	}
	for _, wanted := range class.scheduling.TopologySpread {
		sameKey := func(c corev1.TopologySpreadConstraint) bool { return c.TopologyKey == wanted.TopologyKey }
		if slices.ContainsFunc(in.pod.Spec.TopologySpreadConstraints, sameKey) || slices.ContainsFunc(in.added.TopologySpread, sameKey) {
			continue
		}
		in.added.TopologySpread = append(in.added.TopologySpread, corev1.TopologySpreadConstraint{
			TopologyKey: wanted.TopologyKey, MaxSkew: wanted.MaxSkew, WhenUnsatisfiable: wanted.WhenUnsatisfiable,
			LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{WorkloadLabel: workload}},
			// Each revision spreads on its own, or the old Pods would skew the result of a rollout.
			MatchLabelKeys: revisionKeys,
			// A domain whose nodes the Pod does not tolerate must not count as empty.
			NodeTaintsPolicy: new(corev1.NodeInclusionPolicyHonor),
		})
		if !labelled {
			in.added.Workload = workload
		}
	}
}

// workloadOf returns the WorkloadLabel value for a Pod's controller, or "" if it has none, and the
// label that identifies the Pod's revision, if any. The ReplicaSets of a Deployment give the same
// value as the Deployment, so a Pod and the template that it came from agree.
func workloadOf(pod *corev1.Pod) (workload string, revisionKeys []string) {
	controller := metav1.GetControllerOfNoCopy(pod)
	if controller == nil {
		return "", nil
	}
	kind, name := controller.Kind, controller.Name
	for _, revision := range revisionLabels {
		hash, hashed := pod.Labels[revision.label]
		if kind == revision.kind || kind == "ReplicaSet" && hashed {
			if kind == "ReplicaSet" {
				name = strings.TrimSuffix(name, "-"+hash)
			}
			kind, revisionKeys = revision.kind, []string{revision.label}
			break
		}
	}
	workload = strings.ToLower(kind) + "-" + name
	if len(workload) > content.LabelValueMaxLength || len(content.IsLabelValue(workload)) > 0 {
		digest := sha256.Sum256([]byte(workload))
		workload = hex.EncodeToString(digest[:10])
	}
	return workload, revisionKeys
}
