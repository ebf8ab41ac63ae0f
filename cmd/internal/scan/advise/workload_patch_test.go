package advise

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// A patch counts as tried only if the trial has applied all of it.
func TestWorkloadPatch_AppliesWholePatchOrNothing(t *testing.T) {
	const (
		template = "spec.template"
		class    = `"metadata":{"annotations":{"affinity.cozystack.io/class":"dc1"}}`
		selector = `"spec":{"nodeSelector":{"zone":"a"}}`
	)
	for name, tt := range map[string]struct {
		patch, template string
		want            string // the class and the zone of the Pod; empty if the patch cannot be tried
	}{
		"class of the workload":     {`{` + class + `}`, template, "dc1/"},
		"selector of the template":  {`{"spec":{"template":{` + selector + `}}}`, template, "/a"},
		"both":                      {`{` + class + `,"spec":{"template":{` + selector + `}}}`, template, "dc1/a"},
		"a Pod":                     {`{` + class + `,` + selector + `}`, "", "dc1/a"},
		"a CronJob":                 {`{"spec":{"jobTemplate":{"spec":{"template":{` + selector + `}}}}}`, "spec.jobTemplate.spec.template", "/a"},
		"another annotation":        {`{"metadata":{"annotations":{"a":"b"}}}`, template, ""},
		"a label":                   {`{"metadata":{"labels":{"a":"b"}}}`, template, ""},
		"a field beside a template": {`{"spec":{"replicas":2,"template":{` + selector + `}}}`, template, ""},
		"another field of the Pod":  {`{"spec":{"template":{"spec":{"priorityClassName":"high"}}}}`, template, ""},
		"a label of the Pod":        {`{"spec":{"template":{"metadata":{"labels":{"a":"b"}}}}}`, template, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var got string
			patch, understood := splitPatch(tt.patch, tt.template)
			if pod, applies := patch.applyTo(&corev1.Pod{}); understood && applies {
				got = pod.Annotations[policy.ClassAnnotation] + "/" + pod.Spec.NodeSelector["zone"]
			}
			if got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
