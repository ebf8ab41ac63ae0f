// Package policyreport defines the subset of the PolicyReport resource (wgpolicyk8s.io/v1alpha2)
// that this project writes. The Kubernetes policy working group publishes the CRD but no Go module.
//
// Package cmd/internal/scan fills in the reports, and package reconcile writes them to the cluster.
package policyreport

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GroupVersionKind identifies the PolicyReport resource.
var GroupVersionKind = schema.GroupVersionKind{Group: "wgpolicyk8s.io", Version: "v1alpha2", Kind: "PolicyReport"}

// Name is the object name, result source and field manager of the reports that the server writes.
const Name = "affinity-webhook"

// Report is the PolicyReport of one namespace.
type Report struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        Metadata `json:"metadata"`
	// Summary counts the results by outcome, such as "fail". It includes results that were left
	// out of Results to keep the object small.
	Summary map[string]int `json:"summary"`
	Results []Result       `json:"results"`
}

// Metadata names a report or the object that a result is about.
type Metadata struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
}

// Result is one finding about one object.
type Result struct {
	Source     string            `json:"source"`
	Policy     string            `json:"policy"` // the AffinityClass, or "affinity" if there is none
	Rule       string            `json:"rule"`   // the reason
	Result     string            `json:"result"` // fail, warn, error or skip
	Scored     bool              `json:"scored"`
	Message    string            `json:"message"`
	Resources  []Resource        `json:"resources"`
	Timestamp  Timestamp         `json:"timestamp"`
	Properties map[string]string `json:"properties,omitempty"`
}

// Resource identifies the object that a result is about.
type Resource struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        `json:",inline"`
}

// Timestamp is a time since the Unix epoch.
type Timestamp struct {
	Seconds int64 `json:"seconds"`
	Nanos   int32 `json:"nanos"`
}
