// Package podinfo is the Pods, and Machines, that look for a node, with their terms
// parsed: from a Pod, from a workload's template as its controller would create them,
// or from a Kairon Machine. It knows nothing of a cluster, and is pure.
package podinfo

import (
	"cmp"
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/component-helpers/resource"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// PodInfo is a Pod, or a Machine, that is to be placed: compiled once, and asked
// of any snapshot. It does not change.
type PodInfo struct {
	Object Ref
	UID    types.UID
	Kind   Kind
	// Generated says that the name is ours: no placed Pod can be the request itself.
	Generated bool
	// New says that the Pod is yet to be made: so are the claims that are its own.
	New    bool
	Daemon Daemon // its place, when a DaemonSet would make it
	Labels labels.Set

	NodeName             string
	Architecture         string
	NodeSelector         map[string]string
	NodeAffinity         nodeaffinity.RequiredNodeAffinity
	AffinityText         string // the required node affinity, for people; empty for none
	Tolerations          []v1.Toleration
	Requests             []ResourceAmount
	NonZero              NonZero  // what it counts for in scores, once placed
	Images               []string // of its containers and volumes, one for each
	Limits               []ResourceAmount
	Pinned               int64
	Ports                []HostPort
	Spread               []SpreadConstraint
	RequiredAffinity     []*Term // required affinity
	RequiredAntiAffinity []*Term // required anti-affinity
	Preferred            []*Term
	PreferredNodes       *nodeaffinity.PreferredSchedulingTerms
	requireSteps         int // what NodeAffinity costs at each node
	preferSteps          int // and PreferredNodes
	Claims               []DeviceClaim
	Volumes              []Volume // that may tie it to some nodes

	Scheduler  string          // the profile that it asks for
	Controlled labels.Selector // whom it is spread with by default; nil for nobody

	Binary binaryaffinity.Value // what it asks of the tags of its neighbours
	Tags   []string             // those it bears itself, sorted
	// PlacedTerms are all that it says of other Pods, the terms that translate its value
	// among them: once it is placed, others are held to them or scored by them.
	PlacedTerms []*Term

	Pod              *v1.Pod  // for priority and quota scopes; nil for a Machine
	Features         []string // that its node has to declare
	Unreadable       error    // what kube-scheduler fails at; nil for most
	Unranked         error    // what it fails at where it has a choice of nodes
	Priority         int64    // a Machine's
	PriorityOverride *int64   // the priority asked about, in place of its own
	Unmodelled       []string
}

// Kind tells a Pod from a Machine.
type Kind uint8

// Of a Machine the rules are Kairon's.
const (
	Pod Kind = iota
	Machine
)

// Ref names an object.
type Ref struct {
	APIVersion string `json:"apiVersion,omitempty"`
	Kind       string `json:"kind,omitempty"`
	Namespace  string `json:"namespace,omitempty"`
	Name       string `json:"name,omitempty"`
}

// WithPriority is the request as it would be with another priority.
func (r *PodInfo) WithPriority(priority int64) *PodInfo {
	next := *r
	next.PriorityOverride = &priority
	return &next
}

// Anew is the Pod as its controller would make it once more: on no node, and the claims
// that are its own are made with it.
func (r *PodInfo) Anew() *PodInfo {
	next := *r
	next.UID, next.NodeName, next.New = "", "", true
	return &next
}

// Crosses says whether a term of its own, required or preferred, speaks of Pods of
// another namespace than its own.
func (r *PodInfo) Crosses() bool {
	out := func(t *Term) bool {
		return t.NamespaceSelector != nil || slices.ContainsFunc(t.Namespaces, func(name string) bool { return name != r.Object.Namespace })
	}
	return slices.ContainsFunc(r.RequiredAffinity, out) || slices.ContainsFunc(r.RequiredAntiAffinity, out) ||
		slices.ContainsFunc(r.Preferred, out)
}

// Selects says whether it has a node selector or required node affinity.
func (r *PodInfo) Selects() bool { return r.AffinityText != "" || len(r.NodeSelector) > 0 }

// AffinityOfLabels says that it has a required node affinity, of which no term reads a field.
func (r *PodInfo) AffinityOfLabels() bool {
	if r.Pod == nil {
		return false
	}
	required, _ := nodeTerms(r.Pod)
	return len(required) > 0 && !slices.ContainsFunc(required, func(t v1.NodeSelectorTerm) bool { return len(t.MatchFields) > 0 })
}

// FromPod makes a request of a Pod as the API server stores it. The error says what no API
// server stores. A Pod with selectors that cannot be read finds no node, as kube-scheduler
// fails at it. A binary value that cannot be read asks nothing: only admission refuses one.
func FromPod(object *v1.Pod) (*PodInfo, error) { return fromOwn(object.DeepCopy()) }

// fromSent is of a Pod that is yet to be stored: the API server refuses what cannot be read.
func fromSent(object *v1.Pod) (*PodInfo, error) {
	if err := Affordable(object); err != nil {
		return nil, err
	}
	mergeLabelKeys(object)
	r, err := fromOwn(object)
	if err == nil && r.Unreadable != nil {
		err = fmt.Errorf("read Pod %s/%s: %w", object.Namespace, r.Object.Name, r.Unreadable)
	}
	if err != nil {
		return nil, err
	}
	r.New = true
	return r, nil
}

// fromOwn is FromPod of a Pod that nobody else has.
func fromOwn(object *v1.Pod) (*PodInfo, error) {
	r := &PodInfo{
		Object:       Ref{"v1", "Pod", object.Namespace, object.Name},
		UID:          object.UID,
		Labels:       object.Labels,
		NodeName:     object.Spec.NodeName,
		NodeSelector: object.Spec.NodeSelector,
		NodeAffinity: nodeaffinity.GetRequiredNodeAffinity(object),
		AffinityText: nodeAffinityText(object),
		Tolerations:  object.Spec.Tolerations,
		Requests:     PodRequests(object, Requested()),
		NonZero:      NonZeroRequests(object, Requested()),
		Images:       images(object),
		Controlled:   siblings(object),
		Scheduler:    cmp.Or(object.Spec.SchedulerName, v1.DefaultSchedulerName),
		Limits:       AmountsOf(resource.PodLimits(object, Requested())),
		Ports:        HostPorts(object),
		Claims:       deviceClaims(object),
		Volumes:      Volumes(object),
		Pod:          object,
		Unmodelled:   unmodelled(object),
		Features:     features(&object.Spec),
	}
	if object.Name == "" {
		r.Generated, r.Object.Name = true, object.GenerateName+"0"
	}
	parsed, _ := binaryaffinity.Of(object.Annotations, binaryaffinity.Path(nil)) // with errors it is empty
	r.Binary, r.Tags = parsed.Value, binaryaffinity.TagsOf(object.Labels)
	for _, n := range r.Requests {
		if n.Amount < 0 {
			return nil, fmt.Errorf("read Pod %s/%s: requests of %s: %s is less than nothing", object.Namespace, r.Object.Name, n.Name, Quantity(n.Name, n.Amount))
		}
	}
	r.countSteps()
	r.Unreadable = r.compile(object)
	return r, nil
}

func (r *PodInfo) compile(object *v1.Pod) error {
	err := r.readTerms(object)
	if err != nil {
		return err
	}
	r.ownBesideValue()
	if r.Spread, err = spreadOf(object); err != nil {
		return fmt.Errorf("topologySpreadConstraints: %w", err)
	}
	if a := object.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		terms := a.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
		r.PreferredNodes, r.Unranked = nodeaffinity.NewPreferredSchedulingTerms(terms, field.WithPath(field.NewPath("preferredDuringSchedulingIgnoredDuringExecution")))
	}
	return nil
}
