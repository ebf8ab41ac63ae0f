package inventory

import (
	"cmp"
	"fmt"
	"hash/fnv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/controllerfields"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// ControllerStatus is the state of a workload's controller. For an operator's resource, only Idle, Halted and Revision
// are read, and Strategy is OneAtATime.
type ControllerStatus struct {
	Wanted   int  // the number of Pods to run; 0 for a DaemonSet, whose nodes decide
	Missing  int  // Pods that it wants and does not have
	Idle     bool // it wants no Pods now: it is suspended, finished or scaled to zero
	Finished bool // it is a Job that will create no more Pods
	// ManagedElsewhere is true if another controller than Kubernetes' runs its Jobs. It then counts as Finished.
	ManagedElsewhere bool
	// IsGang is true if the Pods of its Jobs must all run at the same time, so that they cannot run in turns.
	IsGang bool
	// Halted is true if a deleted Pod may be recreated from an older template, as when a rollout is paused or stuck.
	Halted bool
	Stuck  bool // its rollout has exceeded its deadline
	// CreateFailure is the controller's own message about a Pod that it could not create.
	CreateFailure string

	Revision     string // identifies its current template, if the controller records that
	Edited       bool   // its spec has changed since it was created
	Partition    int    // the first ordinal that gets the current template during a partitioned rollout, or else 0
	Partitioned  bool   // a rollout that starts now would leave some replicas as they are
	FirstOrdinal int
	RollsOut     bool // kubectl rollout restart replaces all its Pods
	Strategy     Strategy
	// KeepsPendingPods is true for a StatefulSet that does not replace a Pending Pod when its template changes.
	KeepsPendingPods bool

	// Needs has the fields of its template that affect scheduling, apart from the placement constraints; see needsOf.
	// It is nil if no more Pods are created from the template.
	Needs          *corev1.PodSpec
	Digest         uint64 // a hash of the JSON of the template's PodSpec
	ClaimTemplates []corev1.PersistentVolumeClaim
	// Claims are the names of the PersistentVolumeClaims of all replicas, as far as maxClaims allows.
	Claims []string
}

// Strategy says how the Pods of a workload are replaced. Its fields are those of a placement.Restart.
type Strategy struct {
	MaxSurge, MaxUnavailable int
	// Paired is true if each new Pod replaces one particular old Pod. Ordered is true if a Pod is created only after
	// the previous one has a node.
	Paired, Ordered bool
}

// OneAtATime is the strategy of a person who deletes each Pod when the previous one runs again.
var OneAtATime = Strategy{MaxUnavailable: 1, Paired: true}

// maxClaims limits the claims that are derived for one StatefulSet, because a tenant chooses its replica
// count.
const maxClaims = 256

// maxRevision limits the length of a revision, because a tenant can write the annotations that hold it. The longest
// real revision is that of a StatefulSet, which is a label value and so has at most 63 bytes.
const maxRevision = 63

// readControllerStatus returns the ControllerStatus of a workload, given its metadata (owner) and its JSON (text).
// controlled is true if another workload controls it.
func readControllerStatus(owner *lineage.Object, text []byte, controlled bool) (ControllerStatus, error) {
	builtIn := workload.Path(owner.GroupKind) != ""
	s := ControllerStatus{Strategy: OneAtATime}
	fields, err := controllerfields.Read(text)
	if err != nil {
		if builtIn {
			return s, err
		}
		return s, nil // an operator may use the same field names with other types
	}

	s.Revision = bounded.Shorten(fields.Revision(owner.Annotations), maxRevision)
	s.Edited = fields.ObservedGeneration() > 1
	s.Idle = fields.Spec.Suspend
	isArgoRolloutUnfinished := fields.Status.StableRS != fields.Status.CurrentPodHash
	s.Stuck = fields.Condition("Progressing", "False") != nil
	s.Halted = fields.Spec.Paused || s.Stuck || isArgoRolloutUnfinished
	if !builtIn {
		// An operator's resource may have a partition like a StatefulSet. Its meaning is not known, so assume that
		// any Pod may keep its older template.
		s.Halted = s.Halted || fields.Spec.UpdateStrategy.RollingUpdate.Partition > 0
		return s, nil
	}

	// Each step fills in fields of s that the next one reads.
	s.IsGang = fields.IsGang()
	s.readProgress(fields)
	if !s.Idle {
		s.countPods(owner.Kind, fields, controlled)
	}
	s.readStrategy(owner, fields)

	// Neither a finished Job nor an old ReplicaSet of a Deployment creates more Pods, so their templates are not read.
	isOldReplicaSet := owner.Kind == "ReplicaSet" && controlled && s.Idle
	if s.Finished || isOldReplicaSet {
		return s, nil
	}
	return s, s.readTemplates(owner, fields)
}

// readProgress records whether the controller still wants Pods, and why it has failed to create one.
func (s *ControllerStatus) readProgress(fields *controllerfields.Fields) {
	s.ManagedElsewhere = fields.IsManagedElsewhere()
	s.Finished = s.ManagedElsewhere || fields.Condition("Complete", "True") != nil || fields.Condition("Failed", "True") != nil
	s.Idle = s.Idle || s.Finished || fields.Replicas() == 0

	if failure := fields.Condition("ReplicaFailure", "True"); failure != nil {
		const maxMessageLength = 1024
		s.CreateFailure = bounded.Shorten(failure.Message, maxMessageLength)
	}
}

// countPods sets Wanted and Missing for a workload that is not idle.
func (s *ControllerStatus) countPods(kind string, fields *controllerfields.Fields, controlled bool) {
	spec, status := &fields.Spec, &fields.Status
	replicas := fields.Replicas()
	switch kind {
	case "CronJob":
		s.Wanted = 1 // one Pod stands for its next Job

	case "Deployment":
		s.Wanted = replicas
		// Only Pods of the current template count, so a rollout that cannot create its new Pods shows as Missing. At its
		// maxSurge limit, a rollout wants no more Pods until the new ones are ready.
		maxSurge := scaleLimit(spec.Strategy.RollingUpdate.MaxSurge, "25%", replicas, roundUp)
		isBelowSurgeLimit := status.Replicas < replicas+maxSurge
		if isBelowSurgeLimit || s.CreateFailure != "" {
			s.Missing = replicas - min(status.Replicas, status.UpdatedReplicas)
		}

	case "DaemonSet":
		s.Missing = status.DesiredNumberScheduled - status.CurrentNumberScheduled

	case "Job":
		active := fields.ActivePods()
		s.Wanted = fields.Parallelism()
		if spec.Completions != nil {
			s.Wanted = min(s.Wanted, *spec.Completions-status.Succeeded)
		} else if status.Succeeded > 0 { // the first success ends a work queue, so no more Pods start
			s.Wanted = min(s.Wanted, active)
		}
		s.Missing = s.Wanted - active

	default: // a StatefulSet, ReplicaSet or ReplicationController
		// Without spec.replicas, the default of 1 is assumed only for a workload that no other one controls.
		if spec.Replicas != nil || !controlled {
			s.Wanted = replicas
			s.Missing = replicas - status.Replicas
		}
	}
	s.Missing = max(0, s.Missing)
}

// readStrategy records how a rollout replaces the Pods. Call it after countPods.
func (s *ControllerStatus) readStrategy(owner *lineage.Object, fields *controllerfields.Fields) {
	spec := &fields.Spec
	hasRollouts := owner.Group == "apps" && owner.Kind != "ReplicaSet"
	s.RollsOut = hasRollouts && !s.Halted && spec.UpdateStrategy.Type != "OnDelete"

	switch {
	case owner.Kind == "StatefulSet": // before the next case, because the ordinals matter without a rollout too
		update := &spec.UpdateStrategy.RollingUpdate
		s.FirstOrdinal = spec.Ordinals.Start
		s.Partition = fields.Partition()
		s.Partitioned = update.Partition > 0
		s.Strategy.Ordered = spec.PodManagementPolicy != "Parallel"
		s.Strategy.MaxUnavailable = max(1, scaleLimit(update.MaxUnavailable, "0%", s.Wanted, roundDown))
		s.KeepsPendingPods = s.Strategy.Ordered || !s.RollsOut
		if s.RollsOut && spec.UpdateStrategy.Type == "Recreate" { // it deletes all Pods before it creates one
			s.Strategy.MaxUnavailable = max(1, s.Wanted)
			s.KeepsPendingPods = false
		}

	case !s.RollsOut:
		// A person deletes its Pods, so the strategy stays OneAtATime.

	case owner.Kind == "DaemonSet":
		update := &spec.UpdateStrategy.RollingUpdate
		nodes := max(1, fields.Status.DesiredNumberScheduled)
		s.Strategy.MaxSurge = scaleLimit(update.MaxSurge, "0%", nodes, roundUp)
		if s.Strategy.MaxSurge > 0 {
			s.Strategy.MaxUnavailable = 0 // a DaemonSet cannot have both
		} else {
			s.Strategy.MaxUnavailable = max(1, scaleLimit(update.MaxUnavailable, "0%", nodes, roundUp))
		}

	case spec.Strategy.Type == "Recreate":
		s.Strategy.MaxUnavailable = max(1, s.Wanted)

	default:
		// A Deployment with a rolling update.
		// This imitates ResolveFenceposts in Kubernetes v1.37 (pkg/controller/deployment/util).
		update := &spec.Strategy.RollingUpdate
		s.Strategy = Strategy{
			MaxSurge:       scaleLimit(update.MaxSurge, "25%", s.Wanted, roundUp),
			MaxUnavailable: scaleLimit(update.MaxUnavailable, "25%", s.Wanted, roundDown),
		}
		if s.Strategy.MaxSurge == 0 {
			s.Strategy.MaxUnavailable = max(1, s.Strategy.MaxUnavailable)
		}
	}
}

// The values for the last argument of scale.
const (
	roundUp   = true
	roundDown = false
)

// scaleLimit returns value as a count. The value is a number or a percentage of total, and fallback replaces it if it is
// nil. An invalid value, which the API server rejects, is 0.
func scaleLimit(value *intstr.IntOrString, fallback string, total int, roundsUp bool) int {
	scaled, _ := intstr.GetScaledValueFromIntOrPercent(cmp.Or(value, new(intstr.FromString(fallback))), total, roundsUp)
	return max(0, scaled)
}

// readTemplates records what the Pod template and the claim templates need from a node.
func (s *ControllerStatus) readTemplates(owner *lineage.Object, fields *controllerfields.Fields) error {
	text := fields.Spec.Template.Spec
	if owner.Kind == "CronJob" {
		text = fields.Spec.JobTemplate.Spec.Template.Spec
	}

	var pod corev1.Pod
	podErr := controllerfields.Decode(text, &pod.Spec)
	claimsErr := controllerfields.Decode(fields.Spec.VolumeClaimTemplates, &s.ClaimTemplates)
	if err := cmp.Or(podErr, claimsErr); err != nil {
		return fmt.Errorf("read its templates: %w", err)
	}

	digest := fnv.New64a()
	_, _ = digest.Write(text) // it never fails
	s.Digest = digest.Sum64()

	state.ClampQuantities(&pod)
	s.Needs = needsOf(&pod.Spec)
	s.Claims = ClaimsOf(&pod.Spec)

	s.ClaimTemplates = s.ClaimTemplates[:min(len(s.ClaimTemplates), maxClaims)]
	for i := range s.ClaimTemplates {
		state.ClampQuantities(&s.ClaimTemplates[i])
	}

	replicas := max(1, s.Wanted) // the claims outlive a scale to zero
	for _, prefix := range s.ClaimPrefixes(owner.Name) {
		for n := 0; n < replicas && len(s.Claims) < maxClaims; n++ {
			s.Claims = append(s.Claims, fmt.Sprint(prefix, s.FirstOrdinal+n))
		}
	}
	return nil
}

// ClaimPrefixes returns the names of the claims of the StatefulSet with the given name, without their
// ordinals.
func (s *ControllerStatus) ClaimPrefixes(name string) (prefixes []string) {
	for i := range s.ClaimTemplates {
		// A tenant chooses the template's name, so cut it to the 253 characters that a valid name can have.
		prefixes = append(prefixes, fmt.Sprintf("%.253s-%s-", s.ClaimTemplates[i].Name, name))
	}
	return prefixes
}

// needsOf returns the fields of a PodSpec that affect scheduling, such as resource requests and volumes. It leaves
// out the placement constraints, because a review.Request already holds those. The Pods of one template have equal
// needs. The result shares memory with spec.
func needsOf(spec *corev1.PodSpec) *corev1.PodSpec {
	needs := podmodel.Reduce(spec)
	new(decoded.Placement).CopyTo(&needs)

	// The scheduler ignores this field, but it shows whether a Pod finishes.
	if spec.RestartPolicy != corev1.RestartPolicyAlways { // a manifest may omit the default
		needs.RestartPolicy = spec.RestartPolicy
	}
	return &needs
}

// ClaimsOf returns the names of a Pod's PersistentVolumeClaims. Ephemeral volumes are left out, because
// their claims are recreated with the Pod.
func ClaimsOf(spec *corev1.PodSpec) (names []string) {
	for i := range spec.Volumes {
		if claim := spec.Volumes[i].PersistentVolumeClaim; claim != nil && claim.ClaimName != "" {
			names = append(names, claim.ClaimName)
		}
	}
	return names
}
