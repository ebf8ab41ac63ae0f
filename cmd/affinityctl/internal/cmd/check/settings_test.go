package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

func TestCheck_DefaultsThenExportedSettingsThenFlags(t *testing.T) {
	t.Parallel()
	classes := clitest.Class("dc1", "nodeSelector: {zone: dc1}") + "\n---\n" +
		clitest.Class("gpu", "nodeSelector: {pool: gpu}, exclusive: {taints: [{key: gpu, effect: NoSchedule}]}")
	export := func(edit func(*settings.Settings)) string {
		published := clitest.DefaultInstallationSettings()
		edit(published)
		return clitest.SettingsConfigMap(t, published)
	}
	defaults := export(func(*settings.Settings) {})
	lenient := export(func(s *settings.Settings) { s.Platform.AllMode = policy.Warn })
	const shop = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, annotations: {affinity.cozystack.io/default-class: dc1}}}"
	const tenant = "{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: a, namespace: tenant-root}, spec: {allowedAffinityClasses: [dc1]}}"

	workload := func(kind, namespace, class, spec string) string {
		return fmt.Sprintf(`{apiVersion: apps/v1, kind: %s, metadata: {name: a, namespace: %s, annotations: {affinity.cozystack.io/class: %s}},
  spec: {template: {spec: {containers: [{name: a, image: a}], %s}}}}`, kind, namespace, class, spec)
	}
	plain, conflicting := workload("Deployment", "shop", "dc1", ""), workload("Deployment", "shop", "dc1", "nodeSelector: {zone: dc2}")
	agent := workload("DaemonSet", "shop", "dc1", "hostNetwork: true")
	const unlisted = "{apiVersion: example.org/v1, kind: Index, metadata: {name: a, namespace: shop, annotations: {affinity.cozystack.io/class: dc1}}}"

	for name, tt := range map[string]struct {
		input, context, flags, verdict string
		code                           int
		warning                        string // on standard error
	}{
		"the class is injected":        {input: plain, verdict: "Allowed"},
		"a conflict is denied":         {input: conflicting, verdict: "Denied", code: 1},
		"a provider's namespace":       {input: workload("Deployment", "gmp-system", "typo", ""), verdict: "NotGoverned"},
		"a tenant without a Namespace": {input: workload("Deployment", "tenant-a", "dc1", ""), context: tenant, verdict: "Allowed"},
		"an unlisted owner kind":       {input: unlisted, verdict: "Denied", code: 1},

		"exported settings": {input: conflicting, context: lenient, verdict: "Warned"},
		"a flag over them":  {input: conflicting, context: lenient, flags: "--platform-all=deny", verdict: "Denied", code: 1, warning: "overrides the server's value"},

		"--class alone":                   {input: plain, context: shop, flags: "--class dc1", verdict: "Denied", code: 1},
		"--class in a labelled namespace": {input: plain, context: strings.Replace(shop, "shop,", "shop, labels: {affinity.cozystack.io/enforce: deny},", 1), flags: "--class dc1", verdict: "Denied", code: 1},
		"--class with a mode":             {input: plain, flags: "--class dc1 --platform-all=warn", verdict: "Warned"},
		"--class with exported settings":  {input: plain, context: defaults, flags: "--class dc1", verdict: "Denied", code: 1},
		"--class for a node agent":        {input: agent, context: shop, flags: "--class dc1", verdict: "Denied", code: 1},
		"--class with --inject":           {input: plain, flags: "--class dc1 --inject", verdict: "Allowed"},
		"--class with --platform-inject":  {input: plain, flags: "--class dc1 --platform-inject", verdict: "Allowed"},
		"an empty --class":                {input: plain, flags: "--class=", verdict: "Allowed"},
	} {
		t.Run(name, func(t *testing.T) {
			args := append([]string{"check", "-f", "-", "--classes", clitest.WriteFile(t, classes+"\n---\n"+tt.context)}, strings.Fields(tt.flags)...)
			// No warning may call a namespace ungoverned, because the server governs them all.
			want := fmt.Sprintf(`.results[0].verdict == %q and all(.warnings[]?; test("not governed|no effect") | not)`, tt.verdict)

			errs := clitest.ExpectJSON(t, tt.input, tt.code, want, args...)

			if !strings.Contains(errs, tt.warning) || tt.warning == "" && errs != "" {
				t.Errorf("got the warning %q, want %q", errs, tt.warning)
			}
		})
	}
}

func TestCheck_ExportedDeliveriesApplyToCharts(t *testing.T) {
	published := clitest.DefaultInstallationSettings()
	published.Delivery.Deliveries = []delivery.ForChart{{Chart: "web", Delivery: delivery.Delivery{Form: delivery.PostRenderer}}}
	files := webChart("web", "1.0.0")
	files["web/templates/pod.yaml"] = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: [{name: a, image: a}]}}}}"
	files["classes.yaml"] = clitest.Class("dc1", "nodeSelector: {zone: dc1}") + "\n---\n" + clitest.SettingsConfigMap(t, published)
	files["config.yaml"] = "deliveries: []"
	t.Chdir(t.TempDir())
	files.write(t)
	args := []string{"check", "--chart", "web", "--classes", "classes.yaml", "--class", "dc1"}

	clitest.ExpectJSON(t, "", 0, `.results[-1].verdict == "Allowed"`, args...)
	clitest.ExpectJSON(t, "", 1, `.results[-1].verdict == "Denied"`, append(args, "--server-config", "config.yaml")...)
}

// Granting a reserved class to the chart's namespace must not put that namespace in deny mode.
func TestCheck_NodeAgentOfChartInReservedClass(t *testing.T) {
	reserved := func(name string) string {
		return clitest.Class(name, fmt.Sprintf("nodeSelector: {%[1]s: 'true'}, exclusive: {taints: [{key: %[1]s, effect: NoSchedule}]}", name))
	}
	files := webChart("web", "1.0.0")
	files["web/templates/pod.yaml"] = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: [{name: a, image: a}]}}}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent},
  spec: {template: {spec: {hostNetwork: true, nodeSelector: {gpu: 'false'}, tolerations: [{operator: Exists}], containers: [{name: a, image: a}]}}}}`
	files["classes.yaml"] = reserved("gpu") + "\n---\n" + reserved("tpu")
	t.Chdir(t.TempDir())
	files.write(t)

	clitest.ExpectJSON(t, "", 0, `any(.results[]; .object.kind == "Deployment" and .class == "gpu")`,
		"check", "--chart", "web", "--classes", "classes.yaml", "--class", "gpu", "--inject")
}
