// Package decisions defines the admission decisions that the API server replays while the admission
// server is down. The leader publishes them in one AffinityReplay for each namespace in deny mode, and
// the chart's admission policies and affinityctl status read them.
//
// The policies in the chart's templates/policy/replay.yaml depend on the JSON keys in this package.
package decisions

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// Kind is the kind of the published objects.
var Kind = v1alpha1.GroupVersion.WithKind("AffinityReplay")

// Name is the name of every AffinityReplay.
const Name = "decisions"

// Limits on what is published.
const (
	MaxBytes         = 768 << 10 // of the decisions of one namespace
	MaxDecisionBytes = 16 << 10
	MaxPerOwner      = 100 // a DaemonSet needs one decision for each node
)

// Spec is the spec of an AffinityReplay.
type Spec struct {
	// Settings are those under which the decisions were made. The policies ignore all decisions if the
	// Namespace has changed since.
	Settings Settings `json:"settings"`
	// Owners holds the decisions by the UID in a Pod's first owner reference. This is the inline format,
	// which earlier releases may have stored.
	Owners map[types.UID][]*Decision `json:"owners"`
	// Compact holds the decisions in the compact format. Owners is then stored empty, and Decode fills it.
	Compact *Compact `json:"compact,omitempty"`
	// Skipped says why a sample has no decision, by its ID.
	Skipped map[string]Reason `json:"skipped,omitempty"`
	// Full is set if some Pods were not considered because of a limit.
	Full bool `json:"full,omitempty"`
}

// Settings are the labels and annotations of a Namespace that decisions depend on.
type Settings struct {
	Inject         bool   `json:"inject"`
	Tenant         bool   `json:"tenant"`
	DefaultClass   string `json:"defaultClass"`
	Restricted     bool   `json:"restricted"`
	AllowedClasses string `json:"allowedClasses"`
}

// SettingsOf returns the Settings of a namespace.
func SettingsOf(n policy.Namespace) Settings {
	return Settings{
		Inject:         n.Inject,
		Tenant:         n.Tenant,
		DefaultClass:   n.DefaultClass,
		Restricted:     n.Restricted,
		AllowedClasses: n.AllowedClasses,
	}
}

// Decision says how the server would change and admit the Pods that match its Input.
type Decision struct {
	ID string `json:"id,omitempty"`
	Input
	After Placement `json:"after"`
	// AddSpread is appended to the Pod's topology spread constraints.
	AddSpread []corev1.TopologySpreadConstraint `json:"addSpread,omitempty"`
	// AddLabels are set unless the Pod has them.
	AddLabels map[string]string `json:"addLabels,omitempty"`
	// Record is the value of the injected annotation.
	Record string `json:"record,omitempty"`
}

// Input holds the fields of a new Pod that a decision depends on.
type Input struct {
	OwnerReferences []metav1.OwnerReference `json:"ownerReferences"`
	Class           string                  `json:"class,omitempty"`  // the class annotation
	Labels          map[string]string       `json:"labels,omitempty"` // those in inputLabels
	Before          Placement               `json:"before"`
	// SpreadKeys are the topology keys of the Pod's own constraints. Their selectors are not compared,
	// because the API server merges matchLabelKeys into them after mutation.
	SpreadKeys []string `json:"spreadKeys,omitempty"`
}

// Placement holds the fields that decide on which nodes a Pod can run.
type Placement struct {
	NodeSelector map[string]string    `json:"nodeSelector,omitempty"`
	NodeAffinity *corev1.NodeAffinity `json:"nodeAffinity,omitempty"`
	Tolerations  []corev1.Toleration  `json:"tolerations,omitempty"`
}

// Reason says why a Pod has no published decision. Such a Pod cannot be created while the admission server is down.
type Reason string

// The reasons.
//
//reference:table outage
const (
	// NoOwner means that the Pod has no owner.
	NoOwner Reason = "NoOwner"

	// BinaryAffinity means that the Pods use binary affinity.
	BinaryAffinity Reason = "BinaryAffinity"

	// NodeName means that the Pods set `spec.nodeName`.
	NodeName Reason = "NodeName"

	// Gated means that the Pods have scheduling gates.
	Gated Reason = "Gated"

	// Exempt means that the Pods rely on an exemption.
	Exempt Reason = "Exempt"

	// Denied means that the server would deny a copy of the running Pods.
	Denied Reason = "Denied"

	// OwnerUnreadable means that the leader could not read the Pods' owners.
	OwnerUnreadable Reason = "OwnerUnreadable"

	// OverLimit means that the decisions exceed a limit. See docs/reference/limits.md#fail-static.
	OverLimit Reason = "OverLimit"

	// NotPublished means that the leader has not published a current decision yet.
	NotPublished Reason = "NotPublished"
)

// Lookup returns "" if the sample has a decision, or else the reason why it has none. A sample is an existing Pod
// that stands for the next Pod of the same owner.
func (s *Spec) Lookup(sample *Sample) Reason {
	for _, decision := range s.Owners[sample.Owner] {
		if decision.ID == sample.ID {
			return ""
		}
	}
	if reason := s.Skipped[sample.ID]; reason != "" {
		return reason
	}
	if s.Full {
		return OverLimit
	}
	return NotPublished
}

// List returns the published specs by namespace. An empty namespace selects all. Like the chart's
// admission policies, it ignores an object that is being deleted.
func List(ctx context.Context, reader client.Reader, namespace string) (map[string]*Spec, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(Kind.GroupVersion().WithKind(Kind.Kind + "List"))
	if err := reader.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list AffinityReplays: %w", err)
	}

	specs := map[string]*Spec{}
	for i := range list.Items {
		item := &list.Items[i]
		if item.GetDeletionTimestamp() != nil {
			continue
		}
		spec, err := Decode(item)
		if err != nil {
			return nil, err
		}
		specs[item.GetNamespace()] = spec
	}
	return specs, nil
}

// Decode returns the spec of an AffinityReplay in the inline or the compact format, with all decisions in Owners.
func Decode(object *unstructured.Unstructured) (*Spec, error) {
	var decoded struct {
		Spec Spec `json:"spec"`
	}
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &decoded)
	if err == nil && decoded.Spec.Compact != nil {
		decoded.Spec.Owners, err = decoded.Spec.Compact.expand()
	}
	if err == nil {
		err = decoded.Spec.validate()
	}
	if err != nil {
		return nil, fmt.Errorf("read the AffinityReplay of namespace %s: %w", object.GetNamespace(), err)
	}
	return &decoded.Spec, nil
}

func (s *Spec) validate() error {
	for owner, decisions := range s.Owners {
		for i, decision := range decisions {
			if decision == nil || len(decision.OwnerReferences) == 0 {
				return fmt.Errorf("spec.owners[%s][%d] has no ownerReferences", owner, i)
			}
		}
	}
	return nil
}
