package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/webhook/review"
)

// checkText checks a stream of manifests without forcing a class.
func checkText(t testing.TB, text string) *check.Report {
	t.Helper()
	kinds := check.NewKinds(workload.Operators(), false)
	source := files.Source{Namespace: "shop", Stdin: strings.NewReader(text)}
	items, err := readItems(source, kinds, "-")
	if err != nil {
		t.Fatal(err)
	}
	report, err := check.Run(t.Context(), check.Input{Kinds: kinds, Items: items})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestRun_UnresolvedOwners(t *testing.T) {
	const (
		namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: %s}}}\n---\n"
		release   = "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, %s}, spec: {values: {%s}}}\n---\n"
		// With one ConfigMap in the input, any other is known not to exist.
		configMap = "{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}\n---\n"
		owner     = "ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: gone, uid: u}]"
		orphan    = "{apiVersion: v1, kind: Pod, metadata: {name: p, " + owner + "}}\n---\n"
	)
	// Without a workload of the release, its chart would be missing.
	const rendered = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: rendered, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {template: {spec: {containers: [{name: a}]}}}}\n---\n"
	ownedRelease := rendered + fmt.Sprintf(release, owner, "")
	for _, tt := range []struct {
		name, mode, objects string
		want                review.Kind // for the last object
	}{
		{"release with a missing owner in deny mode", "deny", configMap + ownedRelease, review.Denied},
		{"release with a missing owner in warn mode", "warn", configMap + ownedRelease, review.Warned},
		{"release whose owner's kind is not in the input", "warn", ownedRelease, review.Unknown},
		{"orphaned Pod where no release has a class", "deny", configMap + fmt.Sprintf(release, "", "") + orphan, review.Warned},
		{"orphaned Pod that might violate a class", "deny", class + "---\n" + configMap + fmt.Sprintf(release, "", "affinityClass: dc1") + orphan, review.Denied},
	} {
		t.Run(tt.name, func(t *testing.T) {
			results := checkText(t, fmt.Sprintf(namespace, tt.mode)+tt.objects).Results
			if got := results[len(results)-1]; got.Verdict != tt.want {
				t.Errorf("got %s (%s), want %s", got.Verdict, got.Message, tt.want)
			}
		})
	}
}

func TestRun_LaterObjectsGovernEarlierOnes(t *testing.T) {
	const (
		deployment = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {template: {}}}\n---\n"
		release    = "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web}, spec: {values: {affinityClass: dc1}}}\n---\n"
		namespace  = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: warn}}}"
		governed   = deployment + release + class + "---\n"
	)
	for _, tt := range []struct {
		name, text string
		want       review.Kind // for the Deployment
	}{
		{"a release and a class", governed, review.Denied},
		{"a namespace", governed + namespace, review.Warned},
		{"another namespace", governed + strings.Replace(namespace, "shop", "other", 1), review.Denied},
		{"a namespace in a List", governed + "{apiVersion: v1, kind: List, items: [" + namespace + "]}", review.Warned},
		{"an escaped kind", governed + strings.Replace(namespace, "kind: Namespace", `"k\x69nd": "N\x61mespace"`, 1), review.Warned},
		{"Windows line endings", strings.ReplaceAll(governed+namespace, "\n", "\r\n"), review.Warned},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := checkText(t, tt.text).Results[0]; got.Verdict != tt.want {
				t.Errorf("got %s (%s), want %s", got.Verdict, got.Message, tt.want)
			}
		})
	}
}
