package webhook_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// payroll is every source of names in a cluster. Each name contains "payroll", which no request does.
type payroll struct{}

func (payroll) PredictChange(context.Context, schema.GroupKind, []byte, bool) ([]string, error) {
	return []string{"Pod salaries in namespace payroll would be outside the class"}, nil
}

func (payroll) Referrers(context.Context, string, int) ([]string, int, error) {
	return []string{"Namespace payroll"}, 7, nil
}

func (payroll) Subtenants(_ context.Context, namespace string, _ int) ([]string, int, error) {
	if namespace != "tenant-a-parent" {
		return nil, 0, nil
	}
	return []string{"payroll"}, 1, nil
}

func (payroll) Releases(namespaces []string) []*lineage.Object {
	return []*lineage.Object{{
		GroupKind: lineage.HelmRelease, Namespace: namespaces[0], Name: "payroll",
		Labels: map[string]string{policy.ClassLabel: "dc1"}, Release: &lineage.Release{},
	}}
}

func (payroll) Values(context.Context, string, review.ValuesReference) ([]byte, error) {
	return []byte("payroll"), nil
}

func (payroll) Bound(context.Context, string, string) (*corev1.PersistentVolume, error) {
	onNode := corev1.NodeSelectorRequirement{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{"payroll-node"}}
	required := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{onNode}}}}
	return &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "payroll-disk"},
		Spec:       corev1.PersistentVolumeSpec{NodeAffinity: &corev1.VolumeNodeAffinity{Required: required}},
	}, nil
}

func (payroll) PodsWithClaims(context.Context, string) ([]*corev1.Pod, error) { return nil, nil }

func (payroll) nodes() []*corev1.Node {
	labels := map[string]string{corev1.LabelHostname: "payroll-node", "zone": "dc2"}
	return []*corev1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "payroll-node", Labels: labels}}}
}

// newPayrollServer returns a server whose sources are all payroll.
func newPayrollServer() *server {
	policies := policy.New(objects.Class("dc1", map[string]string{"zone": "dc1"})).
		WithNamespace("payroll", policy.Namespace{Mode: policy.Warn}).
		WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a"}).
		WithTenant(policy.Tenant{Namespace: "tenant-a", Name: "parent"}).
		WithTenant(policy.Tenant{Namespace: "tenant-a-parent", Name: "payroll", Default: "dc1"})

	s, cluster := newServer(releaseInDC1), payroll{}
	s.config.Access, s.config.Volumes = &fakeAccess{}, cluster
	s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policies}, review.Options{
		Inject: true, Referrers: cluster, Subtenants: cluster, Releases: cluster, Values: cluster, Nodes: cluster.nodes,
	})
	return s
}

// claimedByAdmin returns an AdmissionReview whose user may list the cluster.
func claimedByAdmin(group, version, resource, rest string) string {
	return admissionReview(group, version, resource, rest+`,"userInfo":{"username":"admin"}`)
}

func podWithClaim(rest string) string {
	return claimedByAdmin("", "v1", "pods", `"CREATE","object":{"metadata":{"name":"a","annotations":{"affinity.cozystack.io/class":"dc1"}},`+
		`"spec":{"volumes":[{"persistentVolumeClaim":{"claimName":"data"}}]}}`+rest)
}

func TestHandlers_OnlyAuthenticatedCallersGetNames(t *testing.T) {
	const (
		open       = `{"metadata":{"name":"gpu"},"spec":{"nodeSelector":{"zone":"dc2"}}}`
		reserved   = `{"metadata":{"name":"gpu"},"spec":{"nodeSelector":{"zone":"dc2"},"exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}]}}}`
		theDefault = `{"metadata":{"name":"gpu","annotations":{"` + policy.IsDefaultClassAnnotation + `":"true"}},"spec":{"nodeSelector":{"zone":"dc2"}}}`
		narrowing  = `"UPDATE","oldObject":{"metadata":{"name":"parent"}},"object":{"metadata":{"name":"parent"},"spec":{"allowedAffinityClasses":[]}}`
	)
	class := func(rest string) string { return claimedByAdmin("cozystack.io", "v1alpha1", "affinityclasses", rest) }
	tenant := func(rest string) string { return claimedByAdmin("apps.cozystack.io", "v1alpha1", "tenants", rest) }
	previewImpact := func(config webhook.Config) http.Handler { return webhook.PreviewImpact(config, payroll{}) }
	release := claimedByAdmin("helm.toolkit.fluxcd.io", "v2", "helmreleases", `"CREATE","object":{"metadata":{"name":"web"},`+
		`"spec":{"valuesFrom":[{"kind":"ConfigMap","name":"hosts","valuesKey":"any","targetPath":"affinityClass"}]}}`)

	for name, tt := range map[string]struct {
		handler func(webhook.Config) http.Handler
		body    string
		instead string // a part of the response without names
	}{
		"the impact of a change":     {previewImpact, class(`"CREATE","dryRun":true,"object":` + open), "affinityctl impact -f FILE): the server shows it only if"},
		"the deletion of a class":    {webhook.ValidateClass, class(`"DELETE","oldObject":` + open), "7 (for names, run affinityctl classes gpu -o wide)"},
		"the end of a reservation":   {webhook.ValidateClass, class(`"UPDATE","oldObject":` + reserved + `,"object":` + open), "reserves: 1 (for names, run affinityctl impact -f FILE"},
		"a default class":            {webhook.ValidateClass, class(`"CREATE","object":` + theDefault), "is off: 1 (for names, run affinityctl status)"},
		"children that lose a class": {webhook.ValidateTenant, tenant(narrowing), "lose them: 1 (for names, run affinityctl tenants)"},
		"releases that lose a class": {webhook.ValidateTenant, tenant(narrowing), "denied: 2 (for names, run affinityctl workloads)"},
		"the deletion of a parent":   {webhook.ValidateTenant, tenant(`"DELETE","oldObject":{"metadata":{"name":"parent"}}`), "tenants: 1 (for names, run affinityctl tenants)"},
		"the deletion of a Tenant":   {webhook.ValidateTenant, tenant(`"DELETE","oldObject":{"metadata":{"name":"leaf"}}`), "1 (for names, run affinityctl workloads -n tenant-a-leaf)"},
		"a local volume":             {inMode(webhook.MutatePod, policy.Deny), podWithClaim(""), "1 (for names, run affinityctl audit -n tenant-a)"},
		"a volume in a dry run":      {inMode(webhook.MutatePod, policy.Deny), podWithClaim(`,"dryRun":true`), "1 (for names, run affinityctl impact -f FILE)"},
		"any key of a ConfigMap":     {inMode(webhook.ValidateRelease, policy.Deny), release, "it is not the name of a known AffinityClass"},
	} {
		t.Run(name, func(t *testing.T) {
			config := newPayrollServer().config
			named := post(t, tt.handler(config), tt.body)
			if !strings.Contains(named.Body.String(), "payroll") {
				t.Errorf("an authenticated caller got no name: %s", named.Body)
			}

			config.IsAuthenticated = func(*http.Request) bool { return false }
			counted := post(t, tt.handler(config), tt.body)
			if text := counted.Body.String(); strings.Contains(text, "payroll") || !strings.Contains(text, tt.instead) {
				t.Errorf("another caller got %s, want %q and no name", text, tt.instead)
			}
			if a, b := decodeResponse(t, named), decodeResponse(t, counted); a.Allowed != b.Allowed {
				t.Errorf("admitted with authentication: %t, without: %t", a.Allowed, b.Allowed)
			}
		})
	}
}

func TestPreview_IgnoresTheUserOfAnUnauthenticatedCaller(t *testing.T) {
	s, access, _ := newPreviewServer()
	s.config.IsAuthenticated = nil

	got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), asUser("admin", asDryRun(compliantPod()))))
	want := []string{previewWithCounts, "preview: best node: score 300 (TaintToleration 300)", "preview: for node names and reasons, run affinityctl preview -f FILE"}
	if !slices.Equal(got.Warnings, want) || len(access.asked) > 0 {
		t.Errorf("got %q after access checks for %v, want %q and no check", got.Warnings, access.asked, want)
	}
}

func TestVolumeWarnings_EventKeepsNames(t *testing.T) {
	s := newPayrollServer()
	s.config.IsAuthenticated = nil

	post(t, webhook.MutatePod(s.config, policy.Deny), podWithClaim(""))
	if events := strings.Join(s.recorder.messages, "\n"); !strings.Contains(events, "claim data is bound to volume payroll-disk") {
		t.Errorf("got the Events %q, want one that names the volume", events)
	}
}

// Only a targetPath can read an arbitrary key, so a misspelled class in a values document is still quoted.
func TestValidateRelease_QuotesTheClassOfAValuesDocument(t *testing.T) {
	config := configWith(restrictedPolicy(), releaseInDC1, review.Options{Values: valuesDocument("affinityClass: dc9")})
	config.IsAuthenticated = nil
	body := admissionReview("helm.toolkit.fluxcd.io", "v2", "helmreleases",
		`"CREATE","object":{"metadata":{"name":"web"},"spec":{"valuesFrom":[{"kind":"ConfigMap","name":"values"}]}}`)

	got := decodeResponse(t, post(t, webhook.ValidateRelease(config, policy.Deny), body))
	if got.Allowed || !strings.Contains(got.Result.Message, `"dc9"`) {
		t.Errorf("got %+v, want a denial that quotes the class", got)
	}
}

type valuesDocument string

func (d valuesDocument) Values(context.Context, string, review.ValuesReference) ([]byte, error) {
	return []byte(d), nil
}
