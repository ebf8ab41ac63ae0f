package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
)

func TestImpact_WarnsAboutNewFindingsOfChecks(t *testing.T) {
	t.Parallel()
	const cluster = `AffinityClass/a: {spec: {nodeSelector: {pool: a}}}, AffinityClass/b: {spec: {nodeSelector: {pool: a}}},
  Node/a-1: {metadata: {labels: {pool: a, kubernetes.io/arch: amd64}}},
  Namespace/shop: {metadata: {labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'}}}`
	marks := func(class, value string) string {
		return "AffinityClass/" + class + ": {metadata: {annotations: {affinity.cozystack.io/is-default-class: '" + value + "'}}}"
	}
	allows := func(classes string) string {
		return "Namespace/shop: {metadata: {annotations: {affinity.cozystack.io/allowed-classes: '" + classes + "'}}}"
	}

	for reason, tt := range map[string]struct{ before, change string }{
		"NotEnforced":            {"", "Namespace/lab: {metadata: {labels: {affinity.cozystack.io/inject: 'true'}}}"},
		"ClassNotFound":          {allows("a,b"), allows("a,b,planned")},
		"DefaultIgnored":         {"", marks("a", "yes")},
		"SeveralDefaults":        {marks("a", "true"), marks("b", "true")},
		"OtherPlatformUntainted": {"Node/arm-1: {metadata: {labels: {kubernetes.io/arch: arm64}}}", marks("a", "true")},
		"DefaultNotInjected":     {"Namespace/lab: {metadata: {labels: {affinity.cozystack.io/inject: 'false'}}}", marks("a", "true")},
	} {
		t.Run(reason, func(t *testing.T) {
			if reason == "NotEnforced" { // it needs a namespace that is not governed
				clitest.AssumeLabelledOnly(t)
			}
			before, change := withPatch(parsePatch(t, cluster), parsePatch(t, tt.before)), parsePatch(t, tt.change)

			// "stuck" selects the other warnings.
			got, report := impactOfPatches(t, before, change, "--fail-on", "stuck")
			if got != regression.PassesWithWarnings || strings.Count(report, "Warning after") != 1 || !strings.Contains(report, "("+reason+")") {
				t.Errorf("want a pass with only this warning:\n%s", report)
			}

			unrelated := parsePatch(t, "AffinityClass/b: {spec: {description: edited}}")
			if _, report := impactOfPatches(t, withPatch(before, change), unrelated); strings.Contains(report, "Warning after") {
				t.Errorf("the warning is repeated for a later change:\n%s", report)
			}
		})
	}
}
