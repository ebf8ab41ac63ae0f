package podinfo

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/json"
)

// This file reads the scheduling constraints of a Kairon Machine (a virtual machine).

// MachineObject holds the fields of a Kairon Machine (kairon.zyvor.dev/v1alpha1) that affect
// placement.
type MachineObject struct {
	APIVersion string            `json:"apiVersion"`
	Kind       string            `json:"kind"`
	Metadata   metav1.ObjectMeta `json:"metadata"`
	Spec       MachineSpec       `json:"spec"`
}

// MachineSpec holds the fields of a Machine's spec that affect placement.
type MachineSpec struct {
	NodeName   string `json:"nodeName"`
	Priority   int64  `json:"priority"`
	PowerState string `json:"powerState"`
	CPUPinning bool   `json:"cpuPinning"`
	Resources  struct {
		CPU    *resource.Quantity `json:"cpu"`
		VCPUs  *resource.Quantity `json:"vcpus"`
		Memory *resource.Quantity `json:"memory"`
		Pinned bool               `json:"cpuPinning"`
	} `json:"resources"`
	Placement machinePlacement `json:"placement"`
	Claims    []struct {
		Name              string `json:"name"`
		ResourceClaimName string `json:"resourceClaimName"`
	} `json:"deviceClaims"`
}

type machinePlacement struct {
	Architecture string            `json:"architecture"`
	NodeSelector map[string]string `json:"nodeSelector"`
	Affinity     []machineTerm     `json:"affinity"`
	AntiAffinity []machineTerm     `json:"antiAffinity"`
	Preferred    []machineTerm     `json:"preferredAffinity"`
	Avoided      []machineTerm     `json:"preferredAntiAffinity"`
	Tolerations  []v1.Toleration   `json:"tolerations"`
	Spread       []machineTerm     `json:"topologySpreadConstraints"`
}

// machineTerm is a Machine's affinity term or spread constraint. Its selector is a plain map.
type machineTerm struct {
	Weight            int64                            `json:"weight"`
	LabelSelector     map[string]string                `json:"labelSelector"`
	TopologyKey       string                           `json:"topologyKey"`
	MaxSkew           int64                            `json:"maxSkew"`
	WhenUnsatisfiable v1.UnsatisfiableConstraintAction `json:"whenUnsatisfiable"`
}

// ReadMachine decodes a Machine from JSON.
func ReadMachine(object []byte) (*MachineObject, error) {
	var m MachineObject
	if err := json.UnmarshalCaseSensitivePreserveInts(object, &m); err != nil {
		return nil, fmt.Errorf("read Machine: %w", err)
	}
	if m.Kind != "Machine" || !strings.HasPrefix(m.APIVersion, "kairon.zyvor.dev/") {
		return nil, fmt.Errorf("read Machine: %s %s is not a Kairon Machine", m.APIVersion, m.Kind)
	}
	m.Metadata.Namespace = cmp.Or(m.Metadata.Namespace, metav1.NamespaceDefault)
	return &m, nil
}

func (m *MachineObject) cpus() *resource.Quantity {
	return cmp.Or(m.Spec.Resources.VCPUs, m.Spec.Resources.CPU)
}

// Requests returns the Machine's cpu and memory requests.
func (m *MachineObject) Requests() []ResourceAmount {
	var requests []ResourceAmount
	if q := m.cpus(); q != nil && !q.IsZero() {
		requests = append(requests, ResourceAmount{ResourceOf("cpu"), AmountOf("cpu", *q)})
	}
	if q := m.Spec.Resources.Memory; q != nil && !q.IsZero() {
		requests = append(requests, ResourceAmount{ResourceOf("memory"), AmountOf("memory", *q)})
	}
	return requests
}

// Stopped reports whether the Machine is powered off. A paused Machine keeps its resources.
func (m *MachineObject) Stopped() bool {
	return m.Spec.PowerState == "Stopped" || m.Spec.PowerState == "Halted"
}

// Pinned returns the number of whole CPUs that the Machine uses exclusively.
func (m *MachineObject) Pinned() int64 {
	isPinned := m.Spec.CPUPinning || m.Spec.Resources.Pinned // cpuPinning is accepted in spec and in spec.resources
	if q := m.cpus(); q != nil && isPinned {
		return q.Value()
	}
	return 0
}

func (m *MachineObject) claims() []DeviceClaim {
	var claims []DeviceClaim
	for _, claim := range m.Spec.Claims {
		name := cmp.Or(claim.ResourceClaimName, claim.Name)
		claims = append(claims, DeviceClaim{NamespacedName: types.NamespacedName{Namespace: m.Metadata.Namespace, Name: name}})
	}
	return claims
}

// toPodInfo builds the PodInfo of a Machine. A term without a topologyKey is an error, so that a
// hard constraint is never silently ignored.
func (m *MachineObject) toPodInfo() (*PodInfo, error) {
	p := &m.Spec.Placement
	r := &PodInfo{
		Object:       Ref{m.APIVersion, m.Kind, m.Metadata.Namespace, m.Metadata.Name},
		UID:          m.Metadata.UID,
		Kind:         Machine,
		Labels:       m.Metadata.Labels,
		NodeName:     m.Spec.NodeName,
		Architecture: p.Architecture,
		NodeSelector: p.NodeSelector,
		NodeAffinity: nodeaffinity.NewRequiredNodeAffinity(p.NodeSelector, nil),
		Tolerations:  p.Tolerations,
		Requests:     m.Requests(),
		Pinned:       m.Pinned(),
		Priority:     m.Spec.Priority,
		Claims:       m.claims(),
		Stopped:      m.Stopped(),
	}

	r.RequiredAffinity = toTerms(p.Affinity, 0)
	r.RequiredAntiAffinity = toTerms(p.AntiAffinity, 0)
	r.Preferred = append(toTerms(p.Preferred, 1), toTerms(p.Avoided, -1)...)
	for _, t := range p.Spread {
		r.Spread = append(r.Spread, SpreadConstraint{
			Key:      t.TopologyKey,
			Selector: labels.SelectorFromSet(t.LabelSelector),
			MaxSkew:  t.MaxSkew,
			Hard:     t.WhenUnsatisfiable == v1.DoNotSchedule,
		})
	}
	return r, m.validateTopologyKeys()
}

// validateTopologyKeys returns an error for the first term that has no topologyKey.
func (m *MachineObject) validateTopologyKeys() error {
	p := &m.Spec.Placement
	for _, field := range []struct {
		name  string
		terms []machineTerm
	}{
		{"affinity", p.Affinity},
		{"antiAffinity", p.AntiAffinity},
		{"preferredAffinity", p.Preferred},
		{"preferredAntiAffinity", p.Avoided},
		{"topologySpreadConstraints", p.Spread},
	} {
		for i, t := range field.terms {
			if t.TopologyKey == "" {
				return fmt.Errorf("read Machine %s/%s: spec.placement.%s[%d].topologyKey: required", m.Metadata.Namespace, m.Metadata.Name, field.name, i)
			}
		}
	}
	return nil
}

// maxWeight caps a Machine's weights, which have no limit of their own, so that the sum of a
// thousand cannot overflow.
const maxWeight = int64(1) << 52

// toTerms converts a Machine's terms, which match all namespaces. sign multiplies their weights: it is 0
// for required terms, 1 for preferred affinity and -1 for preferred anti-affinity.
func toTerms(raw []machineTerm, sign int64) []*Term {
	var terms []*Term
	for _, t := range raw {
		selector := labels.SelectorFromSet(t.LabelSelector)
		terms = append(terms, &Term{
			TopologyKey:       t.TopologyKey,
			Selector:          selector,
			NamespaceSelector: labels.Everything(),
			Text:              formatSelector(selector) + " on " + t.TopologyKey,
			Weight:            sign * max(min(t.Weight, maxWeight), -maxWeight),
		})
	}
	return terms
}

// machineSet holds the fields of a Kairon MachineSet that affect placement. The template's labels
// are next to its spec, not under metadata.
type machineSet struct {
	APIVersion string            `json:"apiVersion"`
	Metadata   metav1.ObjectMeta `json:"metadata"`
	Spec       struct {
		Replicas *int `json:"replicas"`
		Template struct {
			Labels map[string]string `json:"labels"`
			Spec   MachineSpec       `json:"spec"`
		} `json:"template"`
	} `json:"spec"`
}

// machineSetLabel is the label that names a Machine's MachineSet.
const machineSetLabel = "kairon.zyvor.dev/machineset"

// fromMachineSet builds one PodInfo for each Machine of a MachineSet.
func fromMachineSet(object []byte, copies Copies) ([]*PodInfo, error) {
	var set machineSet
	if err := json.UnmarshalCaseSensitivePreserveInts(object, &set); err != nil {
		return nil, fmt.Errorf("read MachineSet: %w", err)
	}

	count := 1
	if replicas := cmp.Or(copies.Replicas, set.Spec.Replicas); replicas != nil {
		count = max(*replicas, 0)
	}
	if err := copies.Bound(count); err != nil {
		return nil, fmt.Errorf("MachineSet %s: %w", set.Metadata.Name, err)
	}

	labels := map[string]string{machineSetLabel: set.Metadata.Name}
	maps.Copy(labels, set.Spec.Template.Labels)

	all := make([]*PodInfo, 0, count)
	for i := range count {
		m := &MachineObject{APIVersion: set.APIVersion, Kind: "Machine", Spec: set.Spec.Template.Spec}
		m.Metadata.Namespace = cmp.Or(set.Metadata.Namespace, metav1.NamespaceDefault)
		m.Metadata.Name = set.Metadata.Name + "-" + strconv.Itoa(i)
		m.Metadata.Labels = labels

		r, err := m.toPodInfo()
		if err != nil {
			return nil, err
		}
		r.Generated = true
		all = append(all, r)
	}
	return all, nil
}
