package scan_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/policyreport"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage/cluster"
)

// twoTenants defines two tenants that may use the node "in" but not the node "out".
const twoTenants = `
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: c}, spec: {nodeSelector: {pool: c}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: e}, spec: {usernames: [jane], reason: r, podSelector: {matchLabels: {exempt: "yes"}}}}
---
{apiVersion: v1, kind: Node, metadata: {name: in, labels: {pool: c}}}
---
{apiVersion: v1, kind: Node, metadata: {name: out}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: a, namespace: tenant-root}, spec: {allowedAffinityClasses: [c]}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: b, namespace: tenant-root}, spec: {allowedAffinityClasses: [c]}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-a, labels: {affinity.cozystack.io/enforce: %s}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tenant-b, labels: {affinity.cozystack.io/enforce: deny}}}
`

func pod(namespace, node, metadata string) string {
	return fmt.Sprintf(`{"metadata":{"name":"p","namespace":%q%s},"spec":{"nodeName":%q}}`, namespace, metadata, node)
}

// newReplica returns a ServerScanner backed by a stand-in API server. The stand-in lists objects verbatim
// as the given resource in tenant-a, so they may be malformed. It also lists one tenant-b Pod that
// runs outside its allowed nodes. Any request other than a list calls other and fails.
func newReplica(t *testing.T, mode, resource, objects string, other func()) *scan.ServerScanner {
	t.Helper()
	s := state.New(state.Options{Whole: []schema.GroupKind{state.Node, state.Namespace}})
	if err := (files.Source{Stdin: strings.NewReader(fmt.Sprintf(twoTenants, mode))}).Each([]string{"-"}, files.NewLoader(s).Add); err != nil {
		t.Fatal(err)
	}
	lists := map[string]string{"tenant-a/" + resource: objects, "tenant-b/pods": pod("tenant-b", "out", ""), "v1/pods": objects + "," + pod("tenant-b", "out", "")}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("limit") {
			other()
			http.Error(w, "unavailable", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintf(w, `{"items":[%s]}`, lists[path.Base(path.Dir(r.URL.Path))+"/"+path.Base(r.URL.Path)])
	}))
	t.Cleanup(server.Close)
	config := &rest.Config{Host: server.URL}
	reader, err := cluster.New(cluster.Options{Config: config, Releases: s.Releases()})
	if err != nil {
		t.Fatal(err)
	}
	operator := schema.GroupVersion{Group: "clickhouse.altinity.com", Version: "v1"}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{operator})
	mapper.Add(operator.WithKind("ClickHouseInstallation"), meta.RESTScopeNamespace)
	return &scan.ServerScanner{State: s, Synced: func() bool { return true }, Mapper: mapper, Config: config, Lineage: reader}
}

func repeatJSON(count int, text string) string { return strings.Repeat(text+",", count-1) + text }

func podWithTolerations(tolerations int) string {
	return `{"metadata":{"name":"p","namespace":"tenant-a"},"spec":{"nodeSelector":{"pool":"c"},"tolerations":[` + repeatJSON(tolerations, "{}") + `]}}`
}

func deletedIn(in time.Duration) string {
	return `,"deletionGracePeriodSeconds":30,"deletionTimestamp":"` + time.Now().Add(in).Format(time.RFC3339) + `"`
}

const owned = `,"ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"s","uid":"u"}]`

func TestPolicyReports_TenantInputAffectsOnlyItsOwnReport(t *testing.T) {
	const exemptLabel, named = `,"labels":{"exempt":"yes"}`, `{"metadata":{"name":"x","namespace":"tenant-a"},`
	for _, tt := range []struct{ name, mode, resource, objects, want string }{
		{"a Pod that ends soon", "deny", "pods", pod("tenant-a", "out", deletedIn(time.Minute)), ""},
		{"a Pod long past its deletion time", "deny", "pods", pod("tenant-a", "out", deletedIn(-time.Hour)), "fail FenceBroken"},
		{"a Pod with a year of grace period", "deny", "pods", pod("tenant-a", "out", deletedIn(365*24*time.Hour)), "fail FenceBroken"},
		{"an owner that cannot be read, inside", "deny", "pods", pod("tenant-a", "in", owned), "error OwnerUnreadable"},
		{"an owner that cannot be read, outside", "deny", "pods", pod("tenant-a", "out", owned), "fail OwnerUnreadable"},
		{"exempt in warn", "warn", "pods", pod("tenant-a", "in", exemptLabel), ""},
		{"exempt in audit", "audit", "pods", pod("tenant-a", "in", exemptLabel), ""},
		{"exempt and outside", "deny", "pods", pod("tenant-a", "out", exemptLabel), "skip Exempt"},
		{"a duplicate key in a Pod", "deny", "pods", pod("tenant-a", "in", `,"x":{"\ufffd":"","\ufffd":""}`), "error Unread"},
		{"a duplicate key in a workload", "deny", "deployments", named + `"spec":{"template":{"x":{"\ufffd":"","\ufffd":""}}}}`, "error Unread"},
		{"a Pod with too many elements", "deny", "pods", podWithTolerations(20_000), "error Unread"},
		{"too many large Pods", "deny", "pods", repeatJSON(40, podWithTolerations(16_000)), "error Unread"},
		{"too many templates", "deny", "clickhouseinstallations", named + `"spec":{"templates":{"podTemplates":[` + repeatJSON(40_000, "{}") + `]}}}`, "error Unread"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := map[string]string{}
			err := newReplica(t, tt.mode, tt.resource, tt.objects, func() {}).PolicyReports(t.Context(), func(report *policyreport.Report, _ error) {
				for _, result := range report.Results {
					got[report.Metadata.Namespace] += fmt.Sprint(result.Result, " ", result.Rule)
				}
			})
			if err != nil || got["tenant-a"] != tt.want || got["tenant-b"] != "fail FenceBroken" {
				t.Errorf("got %.200q, want %q for tenant-a: %v", got, tt.want, err)
			}
		})
	}
}

const nodeJoinsClass = `{"metadata":{"name":"out","labels":{"pool":"c"}}}`

func TestPredictChange_OversizedNamespaceDoesNotHideOthers(t *testing.T) {
	lines, err := newReplica(t, "deny", "pods", repeatJSON(40, podWithTolerations(16_000)), func() {}).PredictChange(t.Context(), state.Node, []byte(nodeJoinsClass), false)
	for _, want := range []string{"1 could not be evaluated", "Pod p in namespace tenant-b would no longer be outside the class", "namespace tenant-a was only partly evaluated"} {
		if !strings.Contains(strings.Join(lines, "\n"), want) {
			t.Errorf("%q does not contain %q: %v", lines, want, err)
		}
	}
}

func TestPredictChange_ReturnsContextError(t *testing.T) {
	ctx, end := context.WithCancel(t.Context())
	defer end()
	if lines, err := newReplica(t, "deny", "pods", pod("tenant-a", "in", owned), end).PredictChange(ctx, state.Node, []byte(nodeJoinsClass), false); !errors.Is(err, context.Canceled) {
		t.Errorf("%q: %v", lines, err)
	}
}

// A release in tenant-b deploys into tenant-a. Its parent release must not be revealed to the users
// of tenant-a.
func TestPolicyReports_OmitReleasesOfOtherNamespaces(t *testing.T) {
	const releases = `
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: treasure, namespace: tenant-b}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: part, namespace: tenant-b, labels: {helm.toolkit.fluxcd.io/name: treasure}}, spec: {targetNamespace: tenant-a}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: own, namespace: tenant-a}}
`
	of := func(namespace, name string) string {
		return pod("tenant-a", "out", fmt.Sprintf(`,"labels":{"helm.toolkit.fluxcd.io/namespace":%q,"helm.toolkit.fluxcd.io/name":%q}`, namespace, name))
	}
	r := newReplica(t, "deny", "pods", of("tenant-b", "part")+","+of("tenant-a", "own"), func() {})
	if err := (files.Source{Stdin: strings.NewReader(releases)}).Each([]string{"-"}, files.NewLoader(r.State).Add); err != nil {
		t.Fatal(err)
	}
	var results string
	err := r.PolicyReports(t.Context(), func(report *policyreport.Report, _ error) {
		if report.Metadata.Namespace == "tenant-a" {
			results = fmt.Sprint(report.Results)
		}
	})
	if err != nil || strings.Count(results, "FenceBroken") != 2 || !strings.Contains(results, "release:tenant-a/own") || strings.Contains(results, "treasure") {
		t.Errorf("tenant-a results: %s: %v", results, err)
	}
}

// Warn and audit mode admit a Pod whose class does not exist. The verdict has no violations, but
// deny mode would reject the Pod, so the report must list it.
func TestPolicyReports_ListPodsAdmittedDespiteMissingClass(t *testing.T) {
	const release = `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease,
  metadata: {name: web, namespace: tenant-a, labels: {apps.cozystack.io/affinity-class: missing}}, spec: {values: {affinityClass: missing}}}`
	for _, mode := range []string{"warn", "audit"} {
		t.Run(mode, func(t *testing.T) {
			r := newReplica(t, mode, "pods", pod("tenant-a", "", `,"labels":{"helm.toolkit.fluxcd.io/name":"web"}`), func() {})
			if err := (files.Source{Stdin: strings.NewReader(release)}).Each([]string{"-"}, files.NewLoader(r.State).Add); err != nil {
				t.Fatal(err)
			}
			var got string
			err := r.PolicyReports(t.Context(), func(report *policyreport.Report, _ error) {
				for _, result := range report.Results {
					if report.Metadata.Namespace == "tenant-a" && result.Resources[0].Kind == "Pod" {
						got += fmt.Sprint(result.Result, " ", result.Rule)
					}
				}
			})
			if want := "warn ClassNotFound"; err != nil || got != want {
				t.Errorf("got %q, want %q: %v", got, want, err)
			}
		})
	}
}
