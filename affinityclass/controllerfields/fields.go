// Package controllerfields decodes the fields of a workload that say which Pods its controller creates. The server,
// the scan and the commands all read those fields here, so that they agree about a workload.
package controllerfields

import (
	"cmp"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// Fields holds the fields of all built-in workloads, and those of an Argo Rollout. Lists and templates stay JSON,
// because a tenant chooses their size.
type Fields struct {
	Spec struct {
		JobSpec

		Replicas, Completions    *int
		Suspend, Paused          bool
		PodManagementPolicy      string
		Strategy, UpdateStrategy UpdateStrategy

		JobTemplate          struct{ Spec JobSpec }
		VolumeClaimTemplates jsontext.Value
		Ordinals             struct{ Start int }
	}
	Status struct {
		ObservedGeneration                             jsontext.Value // a string in an Argo Rollout
		Replicas, UpdatedReplicas                      int
		DesiredNumberScheduled, CurrentNumberScheduled int
		Succeeded                                      int
		StartTime                                      string
		Active                                         jsontext.Value // a number in a Job, and a list in a CronJob
		Conditions                                     jsontext.Value

		CurrentRevision, UpdateRevision string // of a StatefulSet
		StableRS, CurrentPodHash        string // the revisions of an Argo Rollout
	}
}

// JobSpec holds the fields that are read both from a Job and from the Job template of a CronJob. The other workloads
// have only Template.
type JobSpec struct {
	Parallelism    *int
	CompletionMode batchv1.CompletionMode
	ManagedBy      string
	Scheduling     jsontext.Value
	Template       Template
}

// Template is a Pod template.
type Template struct{ Spec jsontext.Value }

// UpdateStrategy is the strategy of a Deployment, StatefulSet or DaemonSet.
type UpdateStrategy struct {
	Type          string
	RollingUpdate struct {
		Partition                int
		MaxSurge, MaxUnavailable *intstr.IntOrString
	}
}

// Condition is an entry of status.conditions.
type Condition struct{ Type, Status, Message string }

// Read decodes a workload.
func Read(text []byte) (*Fields, error) {
	f := &Fields{}
	return f, Decode(text, f)
}

// Decode decodes one of the fields that stay JSON. It does nothing if the field is absent. It ignores the case of
// names, because the types in this package have no JSON tags.
func Decode(text []byte, into any) error {
	if len(text) == 0 {
		return nil
	}
	return json.Unmarshal(text, into, json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true))
}

// Replicas returns spec.replicas, or its default.
func (f *Fields) Replicas() int { return *cmp.Or(f.Spec.Replicas, new(1)) }

// Parallelism returns spec.parallelism of a Job, or its default.
func (f *Fields) Parallelism() int { return *cmp.Or(f.Spec.Parallelism, new(1)) }

// ActivePods returns status.active of a Job.
func (f *Fields) ActivePods() (count int) {
	_ = Decode(f.Status.Active, &count) // other kinds have no such number
	return count
}

// ObservedGeneration returns status.observedGeneration of a built-in workload.
func (f *Fields) ObservedGeneration() (generation int64) {
	_ = Decode(f.Status.ObservedGeneration, &generation) // other kinds may have another type
	return generation
}

// Condition returns the condition that has the type and the status, or nil.
func (f *Fields) Condition(conditionType, status string) *Condition {
	var all []Condition
	_ = Decode(f.Status.Conditions, &all) // an operator may use the name for another type

	at := slices.IndexFunc(all, func(c Condition) bool { return c.Type == conditionType && c.Status == status })
	if at < 0 {
		return nil
	}
	return &all[at]
}

// IsManagedElsewhere reports whether the Job controller leaves a Job, or the Jobs of a CronJob, to another
// controller. MultiKueue copies such a Job to another cluster, whose classes differ.
func (f *Fields) IsManagedElsewhere() bool {
	manager := cmp.Or(f.Spec.ManagedBy, f.Spec.JobTemplate.Spec.ManagedBy, batchv1.JobControllerName)
	return manager != batchv1.JobControllerName
}

// IsGang reports whether a Job, or the Jobs of a CronJob, have Pods that must all run at the same time.
func (f *Fields) IsGang() bool { return f.Spec.isGang() || f.Spec.JobTemplate.Spec.isGang() }

func (s *JobSpec) isGang() bool {
	var scheduling struct{ SchedulingPolicy struct{ Gang *struct{} } }
	_ = Decode(s.Scheduling, &scheduling) // other kinds may have another type
	return scheduling.SchedulingPolicy.Gang != nil || s.hasPeers()
}

// hasPeers reports whether the Pods of a Job have DNS names by which they can reach each other. The first Pods of such a
// Job keep their nodes while they wait for the others, as in the Kubernetes task "Job with Pod-to-Pod Communication".
func (s *JobSpec) hasPeers() bool {
	isParallel := s.Parallelism != nil && *s.Parallelism > 1
	if s.CompletionMode != batchv1.IndexedCompletion || !isParallel {
		return false
	}

	var pod struct{ Subdomain string }
	_ = Decode(s.Template.Spec, &pod) // the caller reports an invalid template when it reads the Pod
	return pod.Subdomain != ""
}

// NeverStarted reports whether a Job has been suspended since it was created.
func (f *Fields) NeverStarted() bool { return f.Spec.Suspend && f.Status.StartTime == "" }

// Revision identifies the current template of a workload. A StatefulSet has it in its status, and a Deployment or
// DaemonSet in its annotations. Revision returns "" if the controller has recorded none.
func (f *Fields) Revision(annotations map[string]string) string {
	return cmp.Or(f.Status.UpdateRevision, annotations["deployment.kubernetes.io/revision"], annotations[appsv1.DeprecatedTemplateGeneration])
}

// Partition returns the first ordinal that gets the current template during the rollout of a StatefulSet. It returns
// 0 once the rollout has finished.
func (f *Fields) Partition() int {
	hasFinished := f.Status.UpdateRevision != "" && f.Status.UpdateRevision == f.Status.CurrentRevision
	if hasFinished {
		return 0
	}
	return f.Spec.Ordinals.Start + f.Spec.UpdateStrategy.RollingUpdate.Partition
}
