package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestExportVAP_Namespaces(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	config := cluster.Kubeconfig(t, "shop")
	for _, tt := range []struct {
		args, want, not string
	}{
		{"-A", "  tenant-acme: topology.kubernetes.io/zone=dc1\n", "Not bound"},
		{"-n shop", "  shop: topology.kubernetes.io/zone=dc1\n", "tenant-acme"},
		{"-n shop", "validationActions:\n  - Warn\n", "- Deny\n"},
		{"-n shop", "parameterNotFoundAction: Allow\n", "parameterNotFoundAction: Deny\n"},
		{"-n tenant-acme", "parameterNotFoundAction: Deny\n", "parameterNotFoundAction: Allow\n"},
		{"-n free", "data: {}\n", "PolicyBinding"},
	} {
		code, out, errs := clitest.Invoke(t, "", append([]string{"export", "vap", "--kubeconfig", config}, strings.Fields(tt.args)...)...)
		if code != 0 || errs != "" || !strings.Contains(out, tt.want) || strings.Contains(out, tt.not) {
			t.Errorf("%s: exit code %d, stderr %q; want %q and not %q in\n%s", tt.args, code, errs, tt.want, tt.not, out)
		}
	}
	cluster.Forbid("helmreleases")
	if code, out, _ := clitest.Invoke(t, "", "export", "vap", "--kubeconfig", config); code != 4 || out != "" {
		t.Errorf("without the releases: exit code %d, %s", code, out)
	}
}

func TestExportVAP_NamespaceAnnotationsAndExclusiveClasses(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	cluster.Add(t, []byte(`{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"reserved"},
		"spec":{"nodeSelector":{"pool":"r"},"exclusive":{"taints":[{"key":"reserved","effect":"NoSchedule"}]}}}`))
	const namespace = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":%q,"labels":{"affinity.cozystack.io/enforce":"deny","affinity.cozystack.io/inject":"%t"},"annotations":{%s}}}`
	cluster.Add(t, fmt.Appendf(nil, namespace, "injected", true, ""))
	cluster.Add(t, fmt.Appendf(nil, namespace, "granted", false, `"affinity.cozystack.io/allowed-classes":"reserved"`))
	code, out, errs := clitest.Invoke(t, "", "export", "vap", "-A", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
	for _, want := range []string{"  injected: ;reserved\n", "  granted: pool=r\n", "  shop: topology.kubernetes.io/zone=dc1;reserved\n", "- injected\n"} {
		if code != 0 || !strings.Contains(out, want) {
			t.Errorf("exit code %d, stderr %q; want %q in\n%s", code, errs, want, out)
		}
	}
}

// Pods that get their class by injection lack the selector until the mutating webhook has run, so a
// policy that requires it would deny them whenever the server is down.
func TestExportVAP_UsesPublishedDeliveries(t *testing.T) {
	t.Parallel()
	for form, want := range map[delivery.Form]string{delivery.Scheduling: "  shop: zone=dc1\n", delivery.Pod: "Not bound: shop"} {
		published := clitest.DefaultInstallationSettings()
		published.Delivery.Deliveries = []delivery.ForChart{{Chart: "app", Delivery: delivery.Delivery{Form: form}}}
		cluster := clitest.ServeWithStorage(t, clitest.TwoZones(clitest.DenyingWithoutInjection, "", clitest.Release("dc1", "", clitest.Ready)))
		cluster.Add(t, []byte(clitest.SettingsConfigMap(t, published)))
		if code, out, errs := clitest.Invoke(t, "", "export", "vap", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 0 || !strings.Contains(out, want) {
			t.Errorf("delivery %s: exit code %d, stderr %q; want %q in\n%s", form, code, errs, want, out)
		}
	}
}

func TestExportVAP_OnlyWarnsInStandardMode(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	cluster.Add(t, []byte(`{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"team","annotations":{"affinity.cozystack.io/allowed-classes":"dc1"}}}`))

	code, out, errs := clitest.Invoke(t, "", "export", "vap", "--platform-all=standard", "--kubeconfig", cluster.Kubeconfig(t, "team"))
	if code != 0 || !strings.Contains(out, "- team\n") || !strings.Contains(out, "validationActions:\n  - Warn\n") {
		t.Errorf("exit code %d, stderr %q; want a binding that warns in\n%s", code, errs, out)
	}
}
