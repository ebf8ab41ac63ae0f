package webhook_test

import (
	"fmt"
	"strings"
)

// largeField describes a request in which one list or map has very many elements.
type largeField struct {
	name, path string
	review     string           // with %s in place of the elements
	element    func(int) string // the shortest valid element at an index
	place      string           // the field that the error names; empty if the path does not decode it
}

// repeated returns the same element at every index.
func repeated(text string) func(int) string { return func(int) string { return text } }

func mapEntry(i int) string { return fmt.Sprintf(`"%x":""`, i) }

const (
	requiredTerms  = `"requiredDuringSchedulingIgnoredDuringExecution"`
	preferredTerms = `"preferredDuringSchedulingIgnoredDuringExecution"`
)

// largePodFields returns the lists and maps of a Pod, for each path that handles Pods.
func largePodFields() []largeField {
	node := `,"affinity":{"nodeAffinity":{` + requiredTerms + `:{"nodeSelectorTerms":[`
	const nodeTerms = "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms"
	both := []largeField{
		{"owners", "", podWith(`,"ownerReferences":[%s]`, ""), repeated("{}"), "metadata.ownerReferences"},
		{"labels", "", podWith(`,"labels":{%s}`, ""), mapEntry, "metadata.labels"},
		{"annotations", "", podWith(`,"annotations":{%s}`, ""), mapEntry, "metadata.annotations"},
		{"names in a skipped field", "", podWith("", `,"overhead":{%s}`), mapEntry, "spec.overhead"},
		{"weighted terms", "", podWith("", `,"affinity":{"podAffinity":{`+preferredTerms+`:[%s]}}`), repeated("{}"),
			"spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution"},
		{"terms with selectors", "", podWith("", `,"affinity":{"podAntiAffinity":{`+requiredTerms+`:[%s]}}`), repeated(`{"labelSelector":{},"namespaceSelector":{}}`),
			"spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"},
		{"groups of the user", "", strings.Replace(podWith("", ""), `"username":"jane"`, `"groups":[%s]`, 1), repeated(`""`), "userInfo.groups"},
		{"containers", "", podWith("", `,"containers":[%s]`), repeated("{}"), ""},
		{"environment", "", podWith("", `,"containers":[{"env":[%s]}]`), repeated("{}"), ""},
	}
	validated := []largeField{
		{"tolerations", "", podWith("", `,"tolerations":[%s]`), repeated("{}"), "spec.tolerations"},
		{"gates", "", podWith("", `,"schedulingGates":[%s]`), repeated("{}"), "spec.schedulingGates"},
		{"node selector terms", "", podWith("", node+`%s]}}}`), repeated("{}"), nodeTerms},
		{"expressions", "", podWith("", node+`{},{"matchExpressions":[%s]}]}}}`), repeated("{}"), nodeTerms},
		{"values", "", podWith("", node+`{"matchExpressions":[{"values":[%s]}]}]}}}`), repeated(`""`), nodeTerms},
		{"node selector", "", strings.Replace(podWith("", ""), `"zone":"dc1"`, "%s", 1), mapEntry, "spec.nodeSelector"},
	}
	var all []largeField
	for _, m := range append(both, validated...) {
		m.path = "/validate-pod"
		all = append(all, m)
	}
	for _, m := range both {
		m.path = "/mutate-pod"
		all = append(all, m)
	}
	for _, m := range validated[:5] {
		m.path, m.place = "/mutate-pod", "" // only /validate-pod decodes these
		all = append(all, m)
	}
	return append(all,
		largeField{"tolerations of the old object", "/validate-pod", admissionReview("", "v1", "pods", `"UPDATE","object":{},"oldObject":{"spec":{"tolerations":[%s]}}`), repeated("{}"), "oldObject.spec.tolerations"},
		largeField{"containers of a dry run", "/validate-pod", asDryRun(podWith("", `,"containers":[%s]`)), repeated("{}"), ""},
		largeField{"extra attributes of the user of a dry run", "/validate-pod", asDryRun(strings.Replace(podWith("", ""), `"username":"jane"`, `"extra":{"a":[%s]}`, 1)), repeated(`""`), ""},
	)
}

func largeOtherFields() []largeField {
	deployment := func(spec string) string {
		return admissionReview("apps", "v1", "deployments", `"CREATE","object":{"kind":"Deployment","metadata":{"name":"a"},"spec":{`+spec+`}}`)
	}
	release := func(metadata, rest string) string {
		return admissionReview("helm.toolkit.fluxcd.io", "v2", "helmreleases", `"CREATE","object":{"metadata":{"name":"a"`+metadata+`}`+rest+`}`)
	}
	class := func(metadata, spec string) string {
		return admissionReview("cozystack.io", "v1alpha1", "affinityclasses", `"CREATE","object":{"metadata":{"name":"a"`+metadata+`},"spec":{`+spec+`}}`)
	}
	tenant := admissionReview("apps.cozystack.io", "v1alpha1", "tenants", `"CREATE","object":{"metadata":{"name":"b"},"spec":{"allowedAffinityClasses":[%s]}}`)
	application := func(object string) string {
		return admissionReview("apps.cozystack.io", "v1alpha1", "buckets", `"CREATE","object":{`+object+`}`)
	}
	return []largeField{
		{"tolerations of a template", "/validate-workload", deployment(`"template":{"spec":{"tolerations":[%s]}}`), repeated("{}"), "spec.template.spec.tolerations"},
		{"names next to a template", "/validate-workload", deployment(`%s,"template":{"spec":{}}`), mapEntry, "spec"},
		{"containers of a template", "/validate-workload", asDryRun(deployment(`"template":{"spec":{"containers":[%s]}}`)), repeated("{}"), ""},
		{"values", "/mutate-helmrelease", release("", `,"spec":{"values":{%s}}`), mapEntry, "spec.values"},
		{"lists in values", "/mutate-helmrelease", release("", `,"spec":{"values":{"a":[%s]}}`), repeated("{}"), ""},
		{"conditions", "/mutate-helmrelease", release("", `,"status":{"conditions":[%s]}`), repeated("{}"), "status.conditions"},
		{"a list for a class", "/validate-helmrelease", release("", `,"spec":{"values":{"affinityClass":[%s]}}`), repeated("{}"), ""},
		{"a list for _scheduling", "/mutate-helmrelease", release("", `,"spec":{"values":{"_scheduling":[%s]}}`), repeated("{}"), ""},
		{"owners of a release", "/validate-helmrelease", release(`,"ownerReferences":[%s]`, ""), repeated("{}"), "metadata.ownerReferences"},
		{"labels of an application", "/validate-application", application(`"metadata":{"labels":{%s}}`), mapEntry, "metadata.labels"},
		{"classes of an application", "/validate-application", application(`"spec":{"affinityClass":[%s]}`), repeated("{}"), ""},
		{"classes of a Tenant", "/validate-tenant", tenant, repeated(`""`), "spec.allowedAffinityClasses"},
		{"terms of a class", "/validate-affinityclass", class("", `"nodeSelectorTerms":[%s]`), repeated("{}"), "spec.nodeSelectorTerms"},
		{"tolerations of a class", "/validate-affinityclass", class("", `"tolerations":[%s]`), repeated("{}"), "spec.tolerations"},
		{"node selector of a class", "/validate-affinityclass", class("", `"nodeSelector":{%s}`), mapEntry, "spec.nodeSelector"},
		{"managed fields of a class", "/validate-affinityclass", class(`,"managedFields":[%s]`, ""), repeated("{}"), "metadata.managedFields"},
	}
}
