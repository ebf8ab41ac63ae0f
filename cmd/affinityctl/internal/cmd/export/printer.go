package export

import (
	_ "embed"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file prints the manifests of the exported ValidatingAdmissionPolicy.

// staticPolicy is the spec of the ValidatingAdmissionPolicy.
//
//go:embed policy.yaml
var staticPolicy []byte

// staticName is the name of the policy and its ConfigMap, and the prefix of the bindings' names.
const staticName = "affinity-static"

const vapHeader = `# Admits a Pod if its nodeSelector satisfies the classes of all applications in its namespace.
# Export it again whenever classes, releases, Tenants or namespace settings change.
# It denies some Pods that the webhook might admit: those that satisfy their class through node
# affinity, are covered by an AffinityExemption, have a class annotation, a binary affinity value or
# a nodeName, tolerate the taint key of reserved nodes that their namespace may not use, or
# have labels that name a HelmRelease in another namespace. It does not check a Pod's owners, so it
# does not enforce a class that an owner names. It injects nothing. For a namespace in standard
# mode, it only warns; label the namespace affinity.cozystack.io/enforce=deny to deny there.
`

type object = map[string]any

// writeVAP prints a ValidatingAdmissionPolicy, its parameter ConfigMap in paramNamespace, and one
// binding for each mode in use. Namespaces without a common selector are listed in comments. Those
// of restricted tenants are still bound to their allowed classes.
// Otherwise a tenant could escape the policy by adding one release.
//
// The values of static.Selectors and static.Fallbacks are entries of the ConfigMap. writeVAP adds the
// entries of Fallbacks to Selectors in place.
func writeVAP(w io.Writer, paramNamespace string, static review.Static, modeOf func(namespace string) policy.Mode) error {
	maps.Copy(static.Selectors, static.Fallbacks)
	namespacesByMode := map[policy.Mode][]string{}
	for _, namespace := range slices.Sorted(maps.Keys(static.Selectors)) {
		namespacesByMode[modeOf(namespace)] = append(namespacesByMode[modeOf(namespace)], namespace)
	}

	text := vapHeader
	for _, namespace := range slices.Sorted(maps.Keys(static.Without)) {
		whyNoSelector := output.Line(static.Without[namespace])
		text += fmt.Sprintf("# %s: %s: %s\n", describeFallback(static.Fallbacks[namespace]), namespace, whyNoSelector)
	}

	policySpec := object{}
	if err := yaml.Unmarshal(staticPolicy, &policySpec); err != nil {
		return err
	}
	objects := []object{
		{"apiVersion": "v1", "kind": "ConfigMap", "metadata": object{"name": staticName, "namespace": paramNamespace}, "data": static.Selectors},
		newAdmissionObject("ValidatingAdmissionPolicy", staticName, policySpec),
	}
	for _, mode := range policy.Modes() {
		if len(namespacesByMode[mode]) > 0 {
			objects = append(objects, newBinding(mode, paramNamespace, namespacesByMode[mode]))
		}
	}

	for _, each := range objects {
		written, err := yaml.Marshal(each)
		if err != nil {
			return err
		}
		text += "---\n" + string(written)
	}
	_, err := io.WriteString(w, text)
	return err
}

// describeFallback describes how the policy treats a namespace without a common selector. entry is the
// namespace's value in the parameter ConfigMap, in the form "selectors;reserved taint keys";
// see review.StaticParameter. Only the selectors limit the Pods to classes. An entry without selectors still keeps
// them from tolerating the taints of exclusive classes.
func describeFallback(entry string) string {
	selectors, _, _ := strings.Cut(entry, ";")
	switch {
	case entry == "":
		return "Not bound"
	case selectors == "":
		return "Kept only off reserved nodes"
	case selectors == review.NoSelector:
		return "Every Pod is denied"
	default:
		return "Limited only to its default or allowed classes"
	}
}

// newBinding returns the binding that applies the policy to the namespaces of one mode.
func newBinding(mode policy.Mode, paramNamespace string, namespaces []string) object {
	action := strings.ToUpper(string(mode[:1])) + string(mode[1:]) // Deny, Warn or Audit

	// If the ConfigMap is missing, "Deny" rejects the Pod whatever the validation actions are.
	withoutParams := "Allow"
	if mode == policy.Deny {
		withoutParams = "Deny"
	}

	return newAdmissionObject("ValidatingAdmissionPolicyBinding", staticName+"-"+string(mode), object{
		"policyName": staticName, "validationActions": []string{action},
		"paramRef": object{"name": staticName, "namespace": paramNamespace, "parameterNotFoundAction": withoutParams},
		"matchResources": object{"namespaceSelector": object{"matchExpressions": []object{
			{"key": "kubernetes.io/metadata.name", "operator": "In", "values": namespaces},
		}}},
	})
}

func newAdmissionObject(kind, name string, spec object) object {
	return object{"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": object{"name": name}, "spec": spec}
}
