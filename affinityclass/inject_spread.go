package affinityclass

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// This file injects the topologySpread of a class into a Pod. A class names only a topology key, such as the
// zone. A constraint also needs a selector for the Pod's peers, which are the Pods that it spreads with.
// peerLabels builds that selector from the Pod's controller.

// WorkloadLabel groups the Pods that a class spreads together. See docs/reference/rules.md#spread.
//
// Injection derives it from the Pod's controller, unless the Pod already has it.
//
// Type: label. On: Pod. Set by: server or user.
//
//reference:table pod-keys
const WorkloadLabel = "affinity.cozystack.io/workload"

// revisionLabels maps the kinds that roll out through ReplicaSets to the label that tells their
// revisions apart.
var revisionLabels = []struct{ kind, label string }{
	{"Deployment", "pod-template-hash"},
	{"Rollout", "rollouts-pod-template-hash"},
}

// unreplicatedKinds are controllers whose Pods are not replicas of one workload.
var unreplicatedKinds = []string{
	"Service",                                  // owns all Pods of a vcluster
	"VirtualMachine", "VirtualMachineInstance", // a second Pod is the target of a migration
	"Workflow", "TaskRun", // the Pods are steps, which often share a volume
}

// defaultHostSkew is the maxSkew of kube-scheduler's default constraint on hostnames.
// Source: "Built-in default constraints" in the Kubernetes documentation of topology spread.
const defaultHostSkew = 3

// spread adds a constraint for each of the classes' topology keys that the Pod has none for. It must
// run after the node constraints of all classes were injected, because allowsWholeClass reads them.
func (in *injector) spread(classes []*Class) {
	hasSpread := slices.ContainsFunc(classes, func(class *Class) bool { return len(class.scheduling.TopologySpread) > 0 })
	if !hasSpread || in.isPinned() {
		return
	}
	peers := peerLabels(in.pod)
	if peers == nil {
		return // the Pod belongs to no workload, so it has no peers to spread with
	}

	own := in.pod.Spec.TopologySpreadConstraints
	add := func(constraint corev1.TopologySpreadConstraint) {
		sameKey := func(c corev1.TopologySpreadConstraint) bool { return c.TopologyKey == constraint.TopologyKey }
		if slices.ContainsFunc(own, sameKey) || slices.ContainsFunc(in.added.TopologySpread, sameKey) {
			return
		}
		// matchLabelKeys is not used: the API server merges it into the selector, and then rejects a copy of the Pod.
		constraint.LabelSelector = &metav1.LabelSelector{MatchLabels: peers}
		in.added.TopologySpread = append(in.added.TopologySpread, constraint)
	}

	for _, class := range classes {
		for _, wanted := range class.scheduling.TopologySpread {
			constraint := corev1.TopologySpreadConstraint{
				TopologyKey:       wanted.TopologyKey,
				MaxSkew:           wanted.MaxSkew,
				WhenUnsatisfiable: wanted.WhenUnsatisfiable,
				// A domain whose nodes the Pod does not tolerate must not count as empty.
				NodeTaintsPolicy: new(corev1.NodeInclusionPolicyHonor),
			}
			// The API server accepts minDomains only together with DoNotSchedule.
			wantsMinDomains := wanted.MinDomains > 0 && wanted.WhenUnsatisfiable == corev1.DoNotSchedule
			if wantsMinDomains && in.allowsWholeClass(class) {
				constraint.MinDomains = new(wanted.MinDomains)
			}
			add(constraint)
		}
	}

	// Any constraint turns off the scheduler's default ones, so restore its default spread over hosts.
	if len(own) == 0 {
		add(corev1.TopologySpreadConstraint{TopologyKey: corev1.LabelHostname, MaxSkew: defaultHostSkew, WhenUnsatisfiable: corev1.ScheduleAnyway})
	}

	_, labelled := in.pod.Labels[WorkloadLabel]
	if !labelled && len(in.added.TopologySpread) > 0 {
		in.added.Workload = peers[WorkloadLabel]
	}
}

// isPinned reports whether the Pod is created for particular nodes. A constraint could only keep it
// from running there.
func (in *injector) isPinned() bool {
	controller := metav1.GetControllerOfNoCopy(in.pod)
	ownedByDaemonSet := controller != nil && controller.Kind == "DaemonSet"
	return ownedByDaemonSet || PinnedNodes(&in.pod.Spec) != nil
}

// allowsWholeClass reports whether the Pod and its other classes provably allow every node of the class.
// A constraint on any label, such as that of a node pool, may leave fewer domains than minDomains. The
// scheduler would then admit only maxSkew Pods to each.
func (in *injector) allowsWholeClass(class *Class) bool {
	allowedNodes := nodeset.Of(in.selector, in.terms)
	return in.allowance.Subset(class.nodes, allowedNodes) == nodeset.Inside{}
}

// isRecordedSpread reports whether a constraint of a Pod still equals a recorded one, of any supported format.
func isRecordedSpread(current, recorded corev1.TopologySpreadConstraint) bool {
	if current.TopologyKey != recorded.TopologyKey {
		return false
	}
	// Stored records of older releases have matchLabelKeys, which the API server merges into the selector's expressions.
	if len(recorded.MatchLabelKeys) > 0 && current.LabelSelector != nil {
		current.LabelSelector = &metav1.LabelSelector{MatchLabels: current.LabelSelector.MatchLabels}
	}
	return equality.Semantic.DeepEqual(current, recorded)
}

// peerLabels returns the labels of the Pods that a Pod spreads with, or nil if it belongs to no
// workload. Each revision of a workload spreads on its own, or the old Pods would skew the result of a
// rollout. The exception is a WorkloadLabel that the author chose. It can join several workloads, whose
// revisions differ, so the peers are then selected by that label alone.
func peerLabels(pod *corev1.Pod) map[string]string {
	workload, revisionLabel := workloadOf(pod)
	hasWorkload := workload != ""

	own, labelled := pod.Labels[WorkloadLabel]
	isDerived := hasWorkload && own == workload // the label has the value that injection would give it
	if labelled && !isDerived {
		return map[string]string{WorkloadLabel: own}
	}
	if !hasWorkload {
		return nil
	}

	peers := map[string]string{WorkloadLabel: workload}
	if hash, hashed := pod.Labels[revisionLabel]; hashed && revisionLabel != "" {
		peers[revisionLabel] = hash
	}
	return peers
}

// workloadOf returns the WorkloadLabel value for a Pod's controller, or "" if that is not a replicated
// workload, and the label that identifies the Pod's revision, if any. The ReplicaSets of a Deployment
// give the same value as the Deployment, so a Pod and the template that it came from agree.
func workloadOf(pod *corev1.Pod) (workload, revisionLabel string) {
	controller := metav1.GetControllerOfNoCopy(pod)
	if controller == nil || !ownsReplicas(controller) {
		return "", ""
	}

	kind := controller.Kind
	name := controller.Name
	for _, revision := range revisionLabels {
		hash, hashed := pod.Labels[revision.label]
		if kind == "ReplicaSet" && hashed {
			// The ReplicaSet's name is that of its owner, followed by the hash.
			kind = revision.kind
			name = strings.TrimSuffix(name, "-"+hash)
		}
		if kind == revision.kind {
			revisionLabel = revision.label
			break
		}
	}

	workload = strings.ToLower(kind) + "-" + name
	isValidLabel := len(workload) <= content.LabelValueMaxLength && len(content.IsLabelValue(workload)) == 0
	if !isValidLabel { // use 20 hexadecimal digits of its hash instead
		digest := sha256.Sum256([]byte(workload))
		workload = hex.EncodeToString(digest[:10])
	}
	return workload, revisionLabel
}

// ownsReplicas reports whether the Pods of a controller are replicas of one workload.
func ownsReplicas(controller *metav1.OwnerReference) bool {
	// Other core kinds can own Pods too, as a Node owns its mirror Pods, but those Pods are not replicas.
	if controller.APIVersion == "v1" {
		return controller.Kind == "ReplicationController"
	}
	return !slices.Contains(unreplicatedKinds, controller.Kind)
}
