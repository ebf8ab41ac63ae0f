package policy

import "k8s.io/apimachinery/pkg/util/validation"

// This file reads the name of the AffinityClass that a HelmRelease specifies.

// ClassLabel holds the class that applies.
//
// Outside tenant namespaces, another tool may set this label on a release that names no class. The server then
// enforces that class, but does not deliver it to the chart. On a Pod, the label is informational and is never used as
// evidence.
//
// Type: label. On: HelmRelease, Pod. Set by: server.
//
//reference:table pod-keys
const ClassLabel = "apps.cozystack.io/affinity-class"

// ClassName returns the value of ClassLabel, or false if the label is missing or empty.
func ClassName(labels map[string]string) (string, bool) {
	name := labels[ClassLabel]
	return name, name != ""
}

// MalformedName explains why name is not a valid AffinityClass name (a DNS label of at most 63
// characters). It returns "" for a valid name.
func MalformedName(name string) string {
	name = name[:min(len(name), validation.DNS1123LabelMaxLength+1)] // validation takes half a second per MiB
	if errs := validation.IsDNS1123Label(name); len(errs) > 0 {
		return errs[0]
	}
	return ""
}
