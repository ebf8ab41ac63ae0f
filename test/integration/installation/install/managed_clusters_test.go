package install

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These tests imitate what AKS and GKE Autopilot document. Neither is run.

func TestAKS_AnnotationEndsUpgradeConflicts(t *testing.T) {
	const (
		provider = "--set=certificates.provider=helm"
		disabled = "admissions.enforcer/disabled"
		annotate = `--set-json=webhookAnnotations={"` + disabled + `":"true"}`
	)
	runEnforcer := func() {
		configuration := get(t, configurationName, &admissionv1.ValidatingWebhookConfiguration{})
		if configuration.Annotations[disabled] == "true" {
			return
		}
		for _, webhook := range configuration.Webhooks {
			webhook.NamespaceSelector.MatchExpressions = append(webhook.NamespaceSelector.MatchExpressions,
				metav1.LabelSelectorRequirement{Key: "kubernetes.azure.com/managedby", Operator: metav1.LabelSelectorOpNotIn, Values: []string{"aks"}})
		}
		objects.Must(t, cluster.Client.Update(t.Context(), configuration, client.FieldOwner("admissionsenforcer")))
	}
	u := newInstaller(t)
	u.install(currentChart, provider)
	runEnforcer()
	if _, err := u.try("", "helm", "upgrade", platform.Server, currentChart, provider); err == nil || !strings.Contains(err.Error(), "admissionsenforcer") {
		t.Fatalf("got %v, want a conflict with the enforcer", err)
	}
	u.upgrade(provider, annotate, "--force-conflicts")
	runEnforcer()
	u.upgrade(provider, annotate)
	for _, name := range []string{configurationName, "0-" + platform.Server + "-release-touch"} {
		if get(t, name, &admissionv1.MutatingWebhookConfiguration{}).Annotations[disabled] != "true" {
			t.Errorf("MutatingWebhookConfiguration %s lacks the annotation", name)
		}
	}
}

// No server runs in this test, so a write fails if it depends on a webhook.
func TestAKS_ItsNamespacesDoNotDependOnTheServer(t *testing.T) {
	u := newInstaller(t)
	u.install(currentChart, "--set=certificates.provider=helm,platformNamespaces.labelKey=platform.example.org/tenant")
	u.createEventually(restrictedNamespaces)
	harness.Holds(t, "a governed namespace depends on the server", func() bool {
		err := cluster.Client.Create(t.Context(), podInZone("by-label", "dc1", nil), client.DryRunAll)
		return err != nil && strings.Contains(err.Error(), "failed calling webhook")
	})
	u.createEventually("---\n{apiVersion: v1, kind: Namespace, metadata: {name: gatekeeper-system}}")
	for _, namespace := range []string{"gatekeeper-system", "kube-node-lease", "kube-system"} {
		u.kubectl("label", "namespace", namespace, "--overwrite", "kubernetes.azure.com/managedby=aks", "control-plane=true")
		for _, manifest := range []string{badPod, goodDeployment} {
			_, err := u.try(fmt.Sprintf(manifest, namespace), "kubectl", "create", "--filename=-", "--dry-run=server", "--namespace="+namespace)
			objects.Must(t, err)
		}
	}
}

func TestGKEAutopilot_ValueRemovesRejectedRules(t *testing.T) {
	rejected := func(values ...string) (found []string) {
		rendered, err := platform.RenderedChart(t.Context(), currentChart, append(values, "server.podLabels=false,platformNamespaces.labelKey=tenant"))
		objects.Must(t, err)
		var visit func(name string, value any)
		visit = func(name string, value any) {
			switch value := value.(type) {
			case []any:
				for _, element := range value {
					visit(name, element)
				}
			case map[string]any:
				if _, isRule := value["operations"]; isRule {
					for _, entry := range slices.Concat(value["apiGroups"].([]any), value["resources"].([]any)) {
						entry, _, _ := strings.Cut(entry.(string), "/")
						if slices.Contains([]string{"*", "nodes", "persistentvolumes", "certificatesigningrequests", "tokenreviews"}, entry) {
							found = append(found, name+": "+entry)
						}
					}
				}
				for _, field := range value {
					visit(name, field)
				}
			}
		}
		for _, object := range rendered {
			visit(describe(object), object.Object)
		}
		return found
	}
	if len(rejected()) == 0 {
		t.Error("the default chart has no rule that Autopilot rejects, so the value is not needed")
	}
	if found := rejected("gkeAutopilot=true"); len(found) > 0 {
		t.Errorf("Autopilot rejects these rules: %v", found)
	}
}
