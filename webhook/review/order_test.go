package review_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// widening matches the text of a fix that widens access, so that a fix with the wrong kind is found too.
var widening = regexp.MustCompile(`to spec.exclusive.namespaces|whether to add|add a class to|\ballow (a class|it)|add it (there|to that list)|create an AffinityExemption|opt the namespace out`)

// checkOrder checks that the first fix of a verdict widens no access, and that the message names a grant or an
// exemption after it. It returns the kind of that second way, or "".
func checkOrder(t *testing.T, v review.Verdict) fix.Kind {
	t.Helper()
	first := firstFix(v)
	if fix.Widens(first) || widening.MatchString(first.Line()) {
		t.Errorf("the first fix widens access: %s", v.Message)
		return ""
	}

	at := slices.IndexFunc(v.Fixes, func(f fix.Fix) bool {
		return f.Kind == fix.GrantClass || f.Kind == fix.AllowClass || f.Kind == fix.Exempt
	})
	if at < 0 {
		return ""
	}
	second := v.Fixes[at]
	if _, rest, _ := strings.Cut(v.Message, first.Line()+"; or"); !strings.HasSuffix(rest, second.Line()) {
		t.Errorf("the message does not end with both ways: %s", v.Message)
	}
	if v.Repeated > 0 && !strings.Contains(strings.Join(v.Warnings, "\n"), second.Line()) {
		t.Errorf("the warnings lack the second way: %q", v.Warnings)
	}
	return second.Kind
}

func TestOrder_NoDenialStartsByWideningAccess(t *testing.T) {
	const toleration = "tolerations: [{key: gpu, operator: Exists}]"
	namespaces := map[string]policy.Namespace{
		"open":                {},
		"default":             {DefaultClass: "dc1"},
		"reserved default":    {DefaultClass: "gpu"},
		"restricted":          {AllowedClasses: "dc1"},
		"restricted to arm":   {AllowedClasses: "arm"},
		"restricted, default": {AllowedClasses: "dc1,dc2", DefaultClass: "dc1"},
	}
	specs := []string{
		"",
		"nodeSelector: {zone: dc2}",
		"nodeSelector: {arch: x86}",
		"nodeSelector: {pool: gpu}, " + toleration,
		"containers: [{resources: {limits: {nvidia.com/gpu: 1}}}], " + toleration,
		"volumes: [{persistentVolumeClaim: {claimName: data}}], " + toleration,
		"hostNetwork: true, tolerations: [{operator: Exists}]",
		"hostNetwork: true, nodeName: n4",
	}

	seen := sets.New[fix.Kind]()
	for name, namespace := range namespaces {
		for _, namespace.Inject = range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, inject=%t", name, namespace.Inject), func(t *testing.T) {
				reviewer := adviceReviewer(t, namespace, review.Options{})
				for _, kind := range []string{"apps/Deployment", "apps/DaemonSet", "batch/Job"} {
					for _, class := range []string{"", "dc1", "europe", "gpu"} {
						for _, spec := range specs {
							seen.Insert(checkOrder(t, reviewer.Pod(t.Context(), templateRequest(t, kind, class, spec))))
						}
					}
				}
			})
		}
	}

	if !seen.HasAll(fix.GrantClass, fix.AllowClass, fix.Exempt) {
		t.Errorf("the denials offer only %q", sets.List(seen))
	}
}

// templateRequest returns the request for a workload in the namespace shop. kind has the form group/Kind.
func templateRequest(t *testing.T, kind, class, spec string) *review.Request {
	t.Helper()
	group, kind, _ := strings.Cut(kind, "/")
	object, err := yaml.YAMLToJSON(fmt.Appendf(nil, "{kind: %s, metadata: {name: web, uid: u, annotations: {%s: %q}}, spec: {template: {spec: {%s}}}}",
		kind, policy.ClassAnnotation, class, spec))
	req, decodeErr := review.NewTemplate("shop", group, object)
	if err = cmp.Or(err, decodeErr); err != nil {
		t.Fatal(err)
	}
	req.BeforeMutation = true
	return req
}

func TestOrder_ReleaseAndTenantDenialsNameTheGrantSecond(t *testing.T) {
	_, reserved := admit(t, reservedWorld(t, "ml"), elsewhere, "", releaseInGPU(""))
	if got := checkOrder(t, reserved); got != fix.GrantClass {
		t.Errorf("a release in a reserved class is offered %q: %s", got, reserved.Message)
	}

	_, unlisted := admit(t, reservedWorld(t, "ml"), atHome, "", releaseInGPU(""))
	if got := checkOrder(t, unlisted); got != fix.AllowClass {
		t.Errorf("a release in an unlisted class is offered %q: %s", got, unlisted.Message)
	}

	w, tenant := tenantWorld(), &review.Tenant{}
	tenant.Name, tenant.Spec.DefaultAffinityClass = "lab", "dc3"
	v := review.New(w.begin, w, review.Options{}).Tenant(t.Context(), &review.TenantRequest{Namespace: atHome, Object: tenant})
	if got := checkOrder(t, v); got != fix.AllowClass {
		t.Errorf("a Tenant with an unlisted default is offered %q: %s", got, v.Message)
	}
}
