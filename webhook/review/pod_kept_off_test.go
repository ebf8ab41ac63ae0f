package review_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

const (
	toleratesGPU = "tolerations: [{key: gpu, operator: Exists}], "
	requestsGPU  = "containers: [{resources: {limits: {nvidia.com/gpu: 1}}}], "
)

func TestKeptOff_WarnsIfOnlyReservedNodesSuitThePod(t *testing.T) {
	const claim = "volumes: [{persistentVolumeClaim: {claimName: data}}]"
	volumeIn := func(pool string) func(*defaultCase) {
		return func(c *defaultCase) {
			c.options.Storage = fixed.NewStorage(t, fixed.BoundClaim("data", "pool", pool)...)
		}
	}
	names := func(spec string) func(*defaultCase) {
		return func(c *defaultCase) {
			c.classes = c.classes.With(classFromJSON(t, "named", spec))
			c.deployment.Annotations = classAnnotation("named")
		}
	}

	for name, tt := range map[string]struct {
		spec   string
		change func(*defaultCase)
		warns  bool
	}{
		"other nodes suit it":      {},
		"no node suits it":         {spec: "nodeSelector: {disk: none}"},
		"device":                   {spec: requestsGPU, warns: true},
		"host name":                {spec: "nodeSelector: {kubernetes.io/hostname: gpu}", warns: true},
		"volume":                   {spec: claim, change: volumeIn("gpu"), warns: true},
		"volume elsewhere":         {spec: claim, change: volumeIn("general")},
		"named class":              {spec: requestsGPU, change: names(`{"nodeSelector":{"zone":"a"}}`), warns: true},
		"class that scales":        {spec: requestsGPU, change: names(`{"nodeSelector":{"zone":"a"},"scalesFromZero":true}`)},
		"its class does not exist": {change: func(c *defaultCase) { c.deployment.Annotations = classAnnotation("typo") }},
		"the reserved pool is scaled to zero": {
			spec: requestsGPU, warns: true,
			change: func(c *defaultCase) { c.options.Nodes = func() []*corev1.Node { return poolNodes()[:2] } },
		},
		"another reservation comes first": {
			spec: requestsGPU, warns: true,
			change: func(c *defaultCase) {
				c.classes = c.classes.With(classFromJSON(t, "a", `{"nodeSelector":{"pool":"spare"},"exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}]}}`))
			},
		},
		"the exclusion puts it into the default": {
			spec: requestsGPU + "nodeSelector: {zone: a}", warns: true,
			change: func(c *defaultCase) {
				c.setDefault(t, `{"nodeSelectorTerms":[{"matchExpressions":[{"key":"pool","operator":"NotIn","values":["gpu"]}]}]}`)
			},
		},
		"its owner is missing": {
			spec: requestsGPU, warns: true,
			change: func(c *defaultCase) { c.req.Pod.Metadata.OwnerReferences[0].Name = "gone" },
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDefaultCase(t)
			c.warn()
			c.options.ReservedNodes = policy.Deny
			c.setSpec(t, toleratesGPU+tt.spec)
			if tt.change != nil {
				tt.change(c)
			}
			r := c.reviewer()

			predicted := *c.req
			predicted.BeforeMutation = true
			c.req.Pod = r.Mutate(t.Context(), c.req, nil).Pod
			if nodes := describePlacement(t, &c.req.Pod); strings.Contains(nodes, "gpu") {
				t.Errorf("its nodes are %q", nodes)
			}

			for source, v := range map[string]review.Verdict{"validation": r.Pod(t.Context(), c.req), "the prediction": r.Pod(t.Context(), &predicted)} {
				namesClass := v.Facts.KeptOff != nil && v.Facts.KeptOff.Class == "gpu"
				saysToDelete := strings.Contains(strings.Join(v.Warnings, " "), "delete the Pending Pods")
				if !v.Admits() || namesClass != tt.warns || saysToDelete != tt.warns {
					t.Errorf("%s gives %s, %+v and the warnings %q; want the warning: %t", source, v.Kind, v.Facts.KeptOff, v.Warnings, tt.warns)
				}
			}
		})
	}
}

func TestKeptOff_DoesNotAdviseDeletingThePodOfAJob(t *testing.T) {
	c := newDefaultCase(t)
	c.warn()
	c.options.ReservedNodes = policy.Deny
	c.setSpec(t, toleratesGPU+requestsGPU)
	c.req.BeforeMutation = true
	owner := &c.req.Pod.Metadata.OwnerReferences[0]
	owner.APIVersion, owner.Kind = "batch/v1", "Job"

	warnings := strings.Join(c.reviewer().Pod(t.Context(), c.req).Warnings, " ")
	if strings.Contains(warnings, "delete the") || !strings.Contains(warnings, "that helps only new Pods") {
		t.Errorf("got the warnings %q", warnings)
	}
}

// A Pod keeps its exclusion for life, so a grant that the cache has missed would leave it Pending.
func TestKeptOff_ReadsTheGrantLive(t *testing.T) {
	c := newDefaultCase(t)
	c.setSpec(t, toleratesGPU+requestsGPU)
	r := c.reviewer()
	c.liveClasses = c.classes.With(classFromJSON(t, "gpu",
		`{"nodeSelector":{"pool":"gpu","zone":"a"},"exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}],"namespaces":["`+c.req.Namespace+`"]}}`))

	pod := r.Mutate(t.Context(), c.req, nil).Pod
	if nodes := describePlacement(t, &pod); !strings.Contains(nodes, "gpu") {
		t.Errorf("its nodes are %q, want the granted one too", nodes)
	}
}

// The Pod may need its toleration for an open pool with the same taint.
func TestKeptOff_FixForAConflictKeepsTheToleration(t *testing.T) {
	c := newDefaultCase(t)
	c.classes = c.classes.With(classFromJSON(t, "zone-a", `{"nodeSelector":{"zone":"a"}}`))
	c.deployment.Annotations = classAnnotation("zone-a")
	c.setSpec(t, toleratesGPU+"nodeSelector: {zone: b}")
	c.req.BeforeMutation = true

	v := c.reviewer().Pod(t.Context(), c.req)
	if text := firstFix(v).Text; v.Reason != review.ContractBroken || !strings.Contains(text, "zone") || strings.Contains(text, "toleration") {
		t.Errorf("got %s: %s", v.Reason, v.Message)
	}
}

// Kubernetes forbids removing a toleration from an existing Pod.
func TestKeptOff_GatedPodWithoutExclusionIsRecreated(t *testing.T) {
	for _, reservedNodesOnly := range []bool{false, true} {
		c := newDefaultCase(t)
		c.setSpec(t, toleratesGPU+"schedulingGates: [{name: wait}]")
		gated := c.req.Pod
		c.req.Pod.Spec.SchedulingGates = nil
		c.req.ReservedNodesOnly = reservedNodesOnly

		v := c.reviewer().Update(t.Context(), c.req, &gated)
		if v.Reason != review.ClassReserved || firstFix(v).Kind != fix.Recreate {
			t.Errorf("reservedNodesOnly=%t: got %s: %s", reservedNodesOnly, v.Reason, v.Message)
		}
	}
}

func TestKeptOff_QueuedJobHasNoPodsToDelete(t *testing.T) {
	job := fromYAML[map[string]any](t, "{kind: Job, metadata: {name: train, labels: {kueue.x-k8s.io/queue-name: gpus}}, "+
		"spec: {suspend: true, template: {spec: {"+toleratesGPU+"nodeSelector: {kubernetes.io/hostname: gpu}}}}}")
	req, err := review.NewTemplate("shop", "batch", []byte(toJSON(t, job)))
	if err != nil {
		t.Fatal(err)
	}
	req.BeforeMutation = true

	v := newDefaultCase(t).reviewer().Pod(t.Context(), req)
	if v.Facts.KeptOff == nil || !strings.HasSuffix(v.Facts.KeptOff.Message, "create the Job again") {
		t.Errorf("got %s with the warnings %q", v.Kind, v.Warnings)
	}
}

// The template of a DaemonSet gets the tolerations of its class, but no exclusions.
func TestKeptOff_DaemonSetKeepsInjectedToleration(t *testing.T) {
	req := templateOf(t, "DaemonSet", toleratesGPU+"nodeSelector: {zone: a}")
	req.Pod.Metadata.Annotations = map[string]string{
		affinityclass.InjectedAnnotation: `{"classes":["zone-a"],"nodeSelector":{"zone":"a"},"tolerations":[{"key":"gpu","operator":"Exists"}]}`,
	}
	req.ReservedNodesOnly = true

	v := newDefaultCase(t).reviewer().Pod(t.Context(), req)
	if v.Reason != review.ClassReserved || firstFix(v).Kind != fix.AddConstraints {
		t.Errorf("got %s: %s", v.Reason, v.Message)
	}
}
