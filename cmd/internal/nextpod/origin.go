package nextpod

import (
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
)

// Origin says which template a running Pod comes from.
type Origin int

// The origins.
const (
	Unknown Origin = iota // the controller does not record it
	Current
	Older
)

// Template describes the current template of a Pod's direct controller.
type Template struct {
	Kind string // of the controller
	// Revision is the updateRevision of a StatefulSet, or the template generation of a DaemonSet.
	Revision string
	// NeverEdited is true if the controller is known to have had only this template, as has the ReplicaSet of
	// a Deployment.
	NeverEdited bool
	// Partition is the first ordinal that gets this template during a partitioned rollout, and otherwise 0.
	Partition int
}

// KeepsRevision reports whether a StatefulSet would create the named Pod again from an older template.
func (t Template) KeepsRevision(pod string) bool {
	// The name of a StatefulSet's Pod ends in its ordinal. For other kinds the parse may fail, which does not matter:
	// their Partition is 0, so the result is false.
	ordinal, _ := strconv.Atoi(pod[strings.LastIndex(pod, "-")+1:])
	return ordinal < t.Partition
}

// OriginOf returns the origin of the Pod that has the given labels.
func (t Template) OriginOf(podLabels map[string]string) Origin {
	switch {
	case t.Kind == "StatefulSet":
		return CompareRevisions(podLabels[appsv1.ControllerRevisionHashLabelKey], t.Revision)
	case t.Kind == "DaemonSet":
		return CompareRevisions(podLabels["pod-template-generation"], t.Revision)
	case t.Kind == "Job", t.NeverEdited: // the template of a Job cannot change while it has Pods
		return Current
	}
	return Unknown
}

// CompareRevisions returns the origin of a Pod or ReplicaSet, given its revision and that of its controller.
func CompareRevisions(own, current string) Origin {
	switch {
	case own == "" || current == "":
		return Unknown
	case own == current:
		return Current
	}
	return Older
}
