package review_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The API server validates a class against its CRD, so the review has nothing to reject.
func TestClass_WriteIsAllowed(t *testing.T) {
	for name, req := range map[string]*review.ClassRequest{
		"a creation": {Object: class("dc1", "dc1")},
		"a change":   {Object: class("dc1", "dc1"), Old: class("dc1", "dc2")},
	} {
		got := review.New(nil, nil, review.Options{}).Class(context.Background(), req)
		if got.Kind != review.Allowed || got.Reason != review.ClassWellFormed {
			t.Errorf("%s: %s %s: %s", name, got.Kind, got.Reason, got.Message)
		}
	}
}

func TestClass_WarnsAboutItsNodes(t *testing.T) {
	spot := fromYAML[corev1.Node](t, "{metadata: {labels: {pool: spot}}, spec: {taints: [{key: spot, effect: NoSchedule}]}}")
	gpu := fromYAML[corev1.Node](t, "{metadata: {labels: {pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}}")
	reviewer := review.New(nil, nil, review.Options{Nodes: func() []*corev1.Node { return []*corev1.Node{&spot, &gpu} }})
	for spec, want := range map[string]string{
		"nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]": "their taints are gpu:NoSchedule, spot:NoSchedule",

		"nodeSelector: {pool: spot}": "add a toleration for spot:NoSchedule to spec.tolerations",
		"nodeSelector: {pool: spot}, tolerations: [{key: spot, operator: Exists}]": "",
		"nodeSelector: {pool: batch}, scalesFromZero: true":                        "",
	} {
		class := fromYAML[review.AffinityClass](t, "{metadata: {name: cheap}, spec: {"+spec+"}}")
		v := reviewer.Class(t.Context(), &review.ClassRequest{Object: &class})
		if got := strings.Join(v.Warnings, "\n"); !v.Admits() || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %s with %q, want %q", spec, v.Kind, got, want)
		}
	}
}

func TestClass_WarnsAboutEdit(t *testing.T) {
	var nodes []*corev1.Node
	for _, name := range []string{"a", "b", "c"} {
		nodes = append(nodes, new(fromYAML[corev1.Node](t, "{metadata: {name: node-"+name+", labels: {pool: "+name+"}}}")))
	}
	reviewer := review.New(nil, nil, review.Options{Nodes: func() []*corev1.Node { return nodes }})
	pools := func(list string) string {
		return "nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [" + list + "]}]}]"
	}
	const reserved = ", tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}"

	for name, tt := range map[string]struct {
		old, edited string
		want        []string // a part of each warning
	}{
		"the description":        {pools("a") + reserved, pools("a") + reserved + ", description: fast", nil},
		"other nodes":            {"nodeSelector: {pool: a}", pools("b, c"), []string{"join: 2, that leave: 1; only new Pods"}},
		"a wider reservation":    {pools("a") + reserved, pools("a, b") + reserved, []string{"affinityctl impact", "its fixes for Pending Pods"}},
		"a narrower reservation": {pools("a, b") + reserved, pools("a") + reserved, []string{"join: 0, that leave: 1", "nodes that it no longer reserves: node-b"}},
		"no reservation":         {pools("a, b") + reserved, pools("a, b"), []string{"nodes that it no longer reserves: node-a, node-b"}},
	} {
		old := fromYAML[review.AffinityClass](t, "{metadata: {name: fast}, spec: {"+tt.old+"}}")
		edited := fromYAML[review.AffinityClass](t, "{metadata: {name: fast}, spec: {"+tt.edited+"}}")
		v := reviewer.Class(t.Context(), &review.ClassRequest{Object: &edited, Old: &old})
		if !v.Admits() || !slices.EqualFunc(v.Warnings, tt.want, strings.Contains) {
			t.Errorf("%s: got %s with %q, want %q", name, v.Kind, v.Warnings, tt.want)
		}
	}
}

func TestClass_WarnsAboutAReservationWhoseNodesAreToCome(t *testing.T) {
	reviewer := review.New(nil, nil, review.Options{Nodes: daemonSetNodes})
	for pool, want := range map[string]bool{"r": false, "new": true} {
		spec := `{"scalesFromZero":true,"nodeSelector":{"pool":"` + pool + `"},"tolerations":[{"key":"r","operator":"Exists"}]`
		reserved := classFromJSON(t, "pool", spec+`,"exclusive":{"taints":[{"key":"r","effect":"NoSchedule"}]}}`)
		for _, old := range []*review.AffinityClass{nil, classFromJSON(t, "pool", spec+"}")} {
			v := reviewer.Class(t.Context(), &review.ClassRequest{Object: reserved, Old: old})
			if strings.Contains(strings.Join(v.Warnings, ""), "restart or exempt any DaemonSet") != want {
				t.Errorf("pool %s, as an update: %t: got the warnings %q", pool, old != nil, v.Warnings)
			}
		}
	}
}

func TestClass_WarnsAboutMissingNamespace(t *testing.T) {
	for name, tt := range map[string]struct {
		listed  []string
		readErr error
		want    string // the end of the only warning
	}{
		"all exist":      {listed: []string{"ml"}},
		"a prefix":       {listed: []string{"preview-*"}},
		"two are absent": {listed: []string{"lab", "ml", "shpo"}, want: "its nodes: lab, shpo; create each namespace, or remove it from spec.exclusive.namespaces"},
		"unreadable":     {listed: []string{"ml"}, readErr: errors.New("timeout"), want: "exist; run: affinityctl status"},
		"none is listed": {readErr: errors.New("timeout")},
	} {
		t.Run(name, func(t *testing.T) {
			gpu := class("gpu", "dc1")
			gpu.Spec.Tolerations = []v1alpha1.Toleration{{Key: "gpu", Operator: "Exists"}}
			gpu.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: "NoSchedule"}}, Namespaces: tt.listed}
			namespaces := func(context.Context) ([]string, error) { return []string{"ml", "shop"}, tt.readErr }

			v := review.New(nil, nil, review.Options{Namespaces: namespaces}).Class(t.Context(), &review.ClassRequest{Object: gpu})
			got := strings.Join(v.Warnings, "\n")
			if !v.Admits() || (got == "") != (tt.want == "") || !strings.HasSuffix(got, tt.want) {
				t.Errorf("got %s with the warnings %q, want %q", v.Kind, v.Warnings, tt.want)
			}
		})
	}
}

func TestClass_WarnsWhereADefaultDoesNotApply(t *testing.T) {
	marked := func(name, value string, year int) *review.AffinityClass {
		c := class(name, name)
		c.Annotations, c.CreationTimestamp = map[string]string{policy.IsDefaultClassAnnotation: value}, metav1.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)
		return c
	}
	general, reserved := marked("general", "true", 2021), marked("general", "true", 2021)
	reserved.Spec.Tolerations = []v1alpha1.Toleration{{Key: "gpu", Operator: "Exists"}}
	reserved.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: "NoSchedule"}}, Namespaces: []string{"ml"}}
	uninjected := policy.New().WithNamespace("shop", policy.Namespace{Mode: policy.Warn}).
		WithNamespace("own", policy.Namespace{Mode: policy.Warn, DefaultClass: "general"})
	older, newer := marked("older", "true", 2020), marked("newer", "true", 2022)

	for name, tt := range map[string]struct {
		request review.ClassRequest
		stored  *policy.Snapshot
		want    string // the end of the only warning
	}{
		"the only default":           {review.ClassRequest{Object: general}, policy.New(), ""},
		"marked false":               {review.ClassRequest{Object: marked("general", "false", 2021)}, uninjected, ""},
		"marked with another value":  {review.ClassRequest{Object: marked("general", "yes", 2021)}, uninjected, `unless its value is "true"`},
		"reserved nodes":             {review.ClassRequest{Object: reserved}, uninjected, "only in the namespaces that may use them"},
		"no injection":               {review.ClassRequest{Object: general}, uninjected, "where injection is off: shop"},
		"a newer default":            {review.ClassRequest{Object: general}, uninjected.With(newer), "newer, applies; remove the annotation " + policy.IsDefaultClassAnnotation + " from general"},
		"deleted, with an older one": {review.ClassRequest{Old: general}, policy.New(general, older), "will get class older"},
	} {
		v := review.New(nil, &world{classes: tt.stored}, review.Options{Referrers: noReferrers{}}).Class(t.Context(), &tt.request)
		if !v.Admits() || len(v.Warnings) != min(len(tt.want), 1) || !strings.HasSuffix(strings.Join(v.Warnings, ""), tt.want) {
			t.Errorf("%s: got %s with the warnings %q, want %q", name, v.Kind, v.Warnings, tt.want)
		}
	}
}

// noReferrers reports every class as unused.
type noReferrers struct{}

func (noReferrers) Referrers(context.Context, string, int) ([]string, int, error) { return nil, 0, nil }

func TestClass_DeletionWarnsThatReservationEnds(t *testing.T) {
	c := newDefaultCase(t)
	c.options.Referrers = noReferrers{}
	old := classFromJSON(t, "gpu", `{"nodeSelector":{"pool":"gpu"},"exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}]}}`)

	v := c.reviewer().Class(t.Context(), &review.ClassRequest{Old: old})
	if !v.Admits() || !slices.EqualFunc(v.Warnings, []string{"its reservation ends"}, strings.Contains) {
		t.Errorf("got %s with the warnings %q", v.Kind, v.Warnings)
	}
}

func TestClass_DefaultWarnsOfUntaintedOtherPlatform(t *testing.T) {
	const amd64, arm64 = `{"nodeSelector":{"kubernetes.io/arch":"amd64"}`, "kubernetes.io/arch: arm64"
	for name, tt := range map[string]struct{ class, label, taint, want string }{
		"architecture":        {class: amd64, label: arm64, want: "kubernetes.io/arch=arm64"},
		"operating system":    {class: `{"nodeSelector":{"pool":"general"}`, label: "kubernetes.io/os: windows", want: "kubernetes.io/os=windows"},
		"scaled to zero":      {class: `{"nodeSelector":{"kubernetes.io/arch":"amd64","pool":"none"},"scalesFromZero":true`, label: arm64, want: "with kubernetes.io/arch=arm64;"},
		"cordoned":            {class: amd64, label: arm64, taint: corev1.TaintNodeUnschedulable, want: "arm64"},
		"tolerated taint":     {class: amd64 + `,"tolerations":[{"key":"arm","operator":"Exists"}]`, label: arm64, taint: "arm", want: "arm64"},
		"tainted":             {class: amd64, label: arm64, taint: "arm"},
		"the class has both":  {class: `{"nodeSelector":{"kubernetes.io/os":"linux"}`, label: arm64 + ", kubernetes.io/os: linux"},
		"an unlabelled other": {class: amd64},
	} {
		own := fromYAML[corev1.Node](t, "metadata: {labels: {pool: general, kubernetes.io/arch: amd64, kubernetes.io/os: linux}}")
		other := fromYAML[corev1.Node](t, "metadata: {labels: {"+tt.label+"}}")
		if tt.taint != "" {
			other.Spec.Taints = []corev1.Taint{{Key: tt.taint, Effect: corev1.TaintEffectNoSchedule}}
		}
		c := newDefaultCase(t)
		c.options.Nodes = func() []*corev1.Node { return []*corev1.Node{&own, &other} }
		class := classFromJSON(t, "general", tt.class+"}")
		class.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}

		got := strings.Join(c.reviewer().Class(t.Context(), &review.ClassRequest{Object: class}).Warnings, "\n")
		if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%s: got the warnings %q, want %q", name, got, tt.want)
		}
		if got != "" && !strings.Contains(got, "check the effect") {
			t.Errorf("%s: the warning advises a taint without a check: %q", name, got)
		}
	}
}
