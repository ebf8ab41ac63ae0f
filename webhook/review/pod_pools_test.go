package review_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/pools"
	"github.com/cozystack/affinityclass/webhook/review"
)

const (
	toleratesPools = "tolerations: [{key: " + pools.Taint + ", operator: Exists}], "
	gated          = "schedulingGates: [{name: queue}], "
)

// newPoolsCase has one node in each of 112 pools. The pools that no class reserves are open.
func newPoolsCase(t *testing.T, classes ...*v1alpha1.AffinityClass) *defaultCase {
	var nodes []*corev1.Node
	for i := range 112 {
		nodes = append(nodes, pools.Node(fmt.Sprint("node-", i), i))
	}

	c := newDefaultCase(t)
	c.classes = policy.New(classes...)
	c.options.Nodes = func() []*corev1.Node { return nodes }
	c.options.ReservedNodes = policy.Deny
	return c
}

// admit mutates the Pod, and returns the verdicts of the ordinary review and of that for reserved nodes.
func (c *defaultCase) admit(t *testing.T) []review.Verdict {
	r := c.reviewer()
	c.req.Pod = r.Mutate(t.Context(), c.req, nil).Pod
	reservedOnly := *c.req
	reservedOnly.ReservedNodesOnly = true
	return []review.Verdict{r.Pod(t.Context(), c.req), r.Pod(t.Context(), &reservedOnly)}
}

// selectedPools returns the numbers of the pools that the Pod's constraints allow.
func (c *defaultCase) selectedPools() (numbers []int) {
	required := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: c.req.Pod.Spec.PodSpec()})
	for i, node := range c.options.Nodes() {
		if matches, _ := required.Match(node); matches {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

// classOfZones returns a class with one term for each zone.
func classOfZones(t *testing.T, zones int) *v1alpha1.AffinityClass {
	class := pools.Shape{{corev1.LabelTopologyZone}}.Classes(1)[0]
	class.Name, class.Spec.Exclusive = "zones", nil
	for i := 1; i < zones; i++ {
		term := fmt.Sprintf("matchExpressions: [{key: %s, operator: In, values: [zone-%d]}]", corev1.LabelTopologyZone, i)
		class.Spec.NodeSelectorTerms = append(class.Spec.NodeSelectorTerms, fromYAML[v1alpha1.NodeSelectorTerm](t, term))
	}
	return class
}

func TestPools_HundredDenyNoUnrelatedPod(t *testing.T) {
	open := []int{100, 101, 102, 103, 104, 105, 106, 107, 108, 109, 110, 111}
	for shapeName, shape := range pools.Shapes() {
		for name, tt := range map[string]struct {
			spec, class string
			want        []int
		}{
			"shared taint": {spec: toleratesPools, want: open},
			"every taint":  {spec: "tolerations: [{operator: Exists}], nodeSelector: {kubernetes.io/os: linux}", want: open},
			"one model":    {spec: toleratesPools + "nodeSelector: {model: model-0}", want: []int{100, 104, 108}},
			"open class":   {class: "zones", want: open},
			"its own pool": {class: "team-7", want: []int{7}},
			"pinned": {
				spec: toleratesPools + "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: " +
					"{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [node-100]}]}]}}}",
				want: []int{100},
			},
		} {
			t.Run(shapeName+"/"+name, func(t *testing.T) {
				c := newPoolsCase(t, append(shape.Classes(100), classOfZones(t, 3), classFromJSON(t, "open", `{"nodeSelector":{"pool":"open","team":"none"}}`))...)
				c.setSpec(t, tt.spec)
				if tt.class != "" {
					c.allow(tt.class + ",open")
					c.deployment.Annotations = classAnnotation(tt.class)
				}

				for _, v := range c.admit(t) {
					if !v.Admits() || len(v.Warnings) > 0 {
						t.Errorf("got %s with the warnings %q: %s", v.Kind, v.Warnings, v.Message)
					}
				}
				if got := c.selectedPools(); !slices.Equal(got, tt.want) {
					t.Errorf("it selects the pools %v, want %v", got, tt.want)
				}
				if again := c.reviewer().Mutate(t.Context(), c.req, nil); len(again.Patch) > 0 {
					t.Error("the second call patches again")
				}
			})
		}
	}
}

// The last class of each case crosses a limit.
func TestPools_WarningAndDenialNameTheLimit(t *testing.T) {
	poolAndTeam := pools.Shape{{"pool", "team"}}
	numeric := pools.Shape{{"pool"}}.Classes(2)
	numeric[1].Spec.NodeSelectorTerms[0].MatchExpressions[0] = v1alpha1.NodeSelectorRequirement{Key: "gpus", Operator: "Gt", Values: []string{"4"}}

	for name, tt := range map[string]struct {
		classes      []*v1alpha1.AffinityClass
		class, limit string
	}{
		"two labels that differ": {classes: poolAndTeam.Classes(64), limit: "limit of 64 node affinity terms"},
		"a comparison":           {classes: numeric, limit: `"team-1" uses Gt or Lt`},
		"an open class":          {classes: append(poolAndTeam.Classes(32), classOfZones(t, 2)), class: "zones", limit: "limit of 64"},
		"a pool beside it":       {classes: slices.Insert(poolAndTeam.Classes(32), 0, classOfZones(t, 2)), class: "zones", limit: "limit of 64"},
		"many values":            {classes: slices.Insert(pools.Shape{{"pool"}}.Classes(498), 0, classOfZones(t, 16)), class: "zones", limit: "limit of 8000"},
	} {
		for count, exceeds := range map[int]bool{len(tt.classes) - 1: false, len(tt.classes): true} {
			t.Run(fmt.Sprint(name, "/", count), func(t *testing.T) {
				c := newPoolsCase(t, tt.classes[:count-1]...)
				applied := c.reviewer().Class(t.Context(), &review.ClassRequest{Object: tt.classes[count-1]})
				if strings.Contains(strings.Join(applied.Warnings, " "), tt.limit) != exceeds {
					t.Errorf("the class gets the warnings %q", applied.Warnings)
				}

				c.classes = c.classes.With(tt.classes[count-1])
				c.setSpec(t, toleratesPools)
				if slices.Contains(c.classes.Names(), tt.class) {
					c.deployment.Annotations = classAnnotation(tt.class)
				}
				for _, v := range c.admit(t) {
					if v.Admits() == exceeds || strings.Contains(v.Message, tt.limit) != exceeds {
						t.Errorf("got %s: %s", v.Kind, v.Message)
					}
				}
			})
		}
	}
}

func TestPools_GatedPodTakesOpenPoolLater(t *testing.T) {
	const reserves = `"exclusive":{"taints":[{"key":"other","effect":"NoSchedule"}]}}`
	c := newPoolsCase(t, append(pools.Shape{{"pool", "model"}}.Classes(100),
		classFromJSON(t, "large", `{"nodeSelectorTerms":[{"matchExpressions":[{"key":"gpus","operator":"Gt","values":["4"]}]}],`+reserves),
		classFromJSON(t, "host", `{"nodeSelector":{"kubernetes.io/hostname":"one"},`+reserves))...)
	c.setSpec(t, gated)
	c.admit(t)
	stored := c.req.Pod
	if strings.Contains(toJSON(t, stored.Spec.Affinity), corev1.LabelHostname) {
		t.Error("its affinity names a host, so Karpenter would ignore it")
	}

	c.setSpec(t, toleratesPools+"nodeSelector: {model: model-0}")
	c.req.Pod.Spec.SchedulingGates = nil
	for _, c.req.ReservedNodesOnly = range []bool{false, true} {
		if v := c.reviewer().Update(t.Context(), c.req, &stored); !v.Admits() || len(v.Warnings) > 0 {
			t.Errorf("got %s with the warnings %q: %s", v.Kind, v.Warnings, v.Message)
		}
	}
	if got, want := c.selectedPools(), []int{100, 104, 108}; !slices.Equal(got, want) {
		t.Errorf("it selects the pools %v, want %v", got, want)
	}
}

func TestPools_LimitDoesNotAffectGatedPodThatDoesNotTolerateThem(t *testing.T) {
	gpu := classFromJSON(t, "gpu", `{"nodeSelector":{"pool":"pool-100"},"exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}]}}`)
	c := newPoolsCase(t, append(pools.Shape{{"pool", "team"}}.Classes(100), gpu)...)
	c.setSpec(t, gated+toleratesGPU)
	if v := c.admit(t)[0]; len(v.Warnings) > 0 || slices.Contains(c.selectedPools(), 100) {
		t.Errorf("got the warnings %q and the pools %v", v.Warnings, c.selectedPools())
	}
}

func TestPools_CachedExclusionFollowsAnEdit(t *testing.T) {
	c := newPoolsCase(t)
	c.setSpec(t, toleratesPools)
	for i, class := range (pools.Shape{{"pool"}}).Classes(2) {
		class.Name = "edited"
		c.classes = c.classes.With(class)
		c.admit(t)
		if got := c.selectedPools(); slices.Contains(got, i) || !slices.Contains(got, 1-i) {
			t.Errorf("with pool %d reserved, it selects %v", i, got)
		}
	}
}

// Anyone who creates a namespace may set its default class.
func TestNamespaceDefault_GrantsNothing(t *testing.T) {
	underTenant := func(allowed ...string) func(*defaultCase) {
		return func(c *defaultCase) { c.inTenantRelease(allowed...) }
	}
	for name, tt := range map[string]struct {
		class, closed string
		change        func(*defaultCase)
	}{
		"reserved":                     {"gpu", "gpu", func(*defaultCase) {}},
		"reserved, in warn mode":       {"gpu", "gpu", (*defaultCase).warn},
		"reserved, under a Tenant":     {"gpu", "gpu", underTenant()},
		"reserved, and not allowed":    {"gpu", "gpu", underTenant("spare")},
		"not allowed by its Tenant":    {"general", "general", underTenant("spare")},
		"not allowed in the namespace": {"general", "general", func(c *defaultCase) { c.allow("spare") }},
		"empty, under a Tenant":        {"", "general", underTenant("spare")},
		"missing, in warn mode":        {"typo", "gpu", (*defaultCase).warn},
	} {
		for _, spec := range []string{"", "nodeSelector: {pool: " + tt.closed + ", zone: a}", "nodeName: " + tt.closed} {
			c := newDefaultCase(t)
			c.options.ReservedNodes = policy.Deny
			c.namespace.DefaultClass, c.namespace.NoClusterDefault = tt.class, tt.class == ""
			c.setSpec(t, toleratesGPU+spec)
			tt.change(c)
			isAdmitted := c.admit(t)[0].Kind != review.Denied

			c.req.ReservedNodesOnly, c.req.Mode = true, policy.Deny
			isAdmitted = isAdmitted && c.reviewer().Pod(t.Context(), c.req).Kind != review.Denied
			if nodes := describePlacement(t, &c.req.Pod); isAdmitted && (spec != "" || strings.Contains(nodes, tt.closed)) {
				t.Errorf("%s: a Pod with %q is admitted for the nodes %q", name, spec, nodes)
			}
		}
	}
}
