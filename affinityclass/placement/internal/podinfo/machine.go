package podinfo

import (
	"cmp"
	"fmt"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/json"
)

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
		return nil, fmt.Errorf("read Machine: %s %s is another kind", m.APIVersion, m.Kind)
	}
	if m.Metadata.Namespace == "" {
		m.Metadata.Namespace = metav1.NamespaceDefault
	}
	return &m, nil
}

func (m *MachineObject) cpus() *resource.Quantity {
	if m.Spec.Resources.VCPUs != nil {
		return m.Spec.Resources.VCPUs
	}
	return m.Spec.Resources.CPU
}

// Requests returns the Machine's cpu and memory requests.
func (m *MachineObject) Requests() []ResourceAmount {
	var requests []ResourceAmount
	if q := m.cpus(); q != nil && !q.IsZero() {
		requests = append(requests, ResourceAmount{ResourceOf("cpu"), q.MilliValue()})
	}
	if q := m.Spec.Resources.Memory; q != nil && !q.IsZero() {
		requests = append(requests, ResourceAmount{ResourceOf("memory"), q.Value()})
	}
	return requests
}

// Pinned returns the number of whole CPUs that the Machine uses exclusively.
func (m *MachineObject) Pinned() int64 {
	if q := m.cpus(); q != nil && (m.Spec.CPUPinning || m.Spec.Resources.Pinned) {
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
