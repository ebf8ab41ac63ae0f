package review_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestTemplate_WarnsAboutMissingToleration(t *testing.T) {
	const tainted = `{"key":"pool","value":"a","effect":"NoSchedule"}`
	for name, tt := range map[string]struct {
		ofClass  string
		own      []corev1.Toleration
		inject   bool
		warnings int
	}{
		"missing":        {ofClass: tainted, warnings: 1},
		"injected":       {ofClass: tainted, inject: true},
		"its own":        {ofClass: tainted, own: []corev1.Toleration{{Key: "pool", Operator: corev1.TolerationOpExists}}},
		"preference":     {ofClass: `{"key":"pool","value":"a","effect":"PreferNoSchedule"}`},
		"node condition": {ofClass: `{"key":"node.kubernetes.io/unreachable","operator":"Exists","effect":"NoExecute","tolerationSeconds":30}`},
	} {
		c := newInjectionCase(t)
		c.classes = c.classes.With(classFromJSON(t, "pool", `{"nodeSelector":{"pool":"a"},"tolerations":[`+tt.ofClass+`]}`))
		c.namespace.Inject, c.deployment.Annotations = tt.inject, classAnnotation("pool")
		c.req.Template = &review.Template{Owner: c.deployment, Path: "spec.template"}
		c.req.Pod.Spec.NodeSelector, c.req.Pod.Spec.Tolerations = map[string]string{"pool": "a"}, tt.own
		if v := c.reviewer().Template(t.Context(), c.req); v.Reason != review.ContractKept || len(v.Warnings) != tt.warnings {
			t.Errorf("%s: got %s with warnings %q, want ContractKept with %d", name, v.Reason, v.Warnings, tt.warnings)
		}
	}
}

// Starting a list of allowed classes in a namespace would deny all of its Pods that have no class.
func TestExclusive_AdviceExtendsOnlyAnExistingList(t *testing.T) {
	for _, listed := range []bool{false, true} {
		c := newExclusiveCase(t)
		c.tolerateAll()
		c.req.Pod.Spec.NodeSelector = map[string]string{"zone": "dc1", "disk": "ssd"}
		if listed {
			c.allow("dc1")
		}
		v := c.reviewer().Pod(t.Context(), c.req)
		if v.Reason != review.ClassReserved || (v.Fixes[1].Kind == fix.AllowClass) != listed {
			t.Errorf("with a list: %t; got %s: %s", listed, v.Reason, v.Message)
		}
	}
}
