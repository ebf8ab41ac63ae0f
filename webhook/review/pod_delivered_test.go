package review_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The release has changed from the class old to the class new, which select by different keys.
func TestMutate_PodOfThePreviousDeliveryKeepsThatClass(t *testing.T) {
	type selector = map[string]string
	onlyOld, onlyNew, both := selector{"pool": "old"}, selector{"capacity": "new"}, selector{"pool": "old", "capacity": "new"}
	const oldSpec = `{"nodeSelector":{"pool":"old"},"tolerations":[{"key":"old","operator":"Exists"}]`

	for name, tt := range map[string]struct {
		own, want selector
		change    func(*injectionCase, *lineage.Object)
	}{
		"the old selector": {own: onlyOld, want: onlyOld},
		"the new selector": {own: onlyNew, want: onlyNew},
		"both selectors":   {own: both, want: both},
		"no selector":      {want: onlyNew},
		"only the nested release has the delivery": {own: onlyOld, want: onlyOld, change: func(c *injectionCase, nested *lineage.Object) {
			nested.Labels = map[string]string{policy.ClassLabel: "new", lineage.LabelFluxName: "parent"}
			c.cached["HelmRelease/parent"] = release("parent", "new")
		}},
		"no class before": {own: onlyOld, want: both, change: func(_ *injectionCase, release *lineage.Object) {
			release.Annotations[policy.PreviousAnnotation] = policy.NoneBefore
		}},
		"the upgrade is complete": {own: onlyOld, want: both, change: func(_ *injectionCase, release *lineage.Object) { release.Release.Ready = true }},
		"nothing is delivered":    {own: onlyOld, want: both, change: func(_ *injectionCase, release *lineage.Object) { release.Release.Given = false }},
		"the old class is no longer allowed": {own: onlyOld, want: both, change: func(c *injectionCase, _ *lineage.Object) {
			c.namespace.Restricted, c.namespace.AllowedClasses = true, "new"
		}},
		"the old class is now reserved": {own: onlyOld, want: both, change: func(c *injectionCase, _ *lineage.Object) {
			c.classes = c.classes.With(classFromJSON(t, "old", oldSpec+`,"exclusive":{"taints":[{"key":"old","effect":"NoSchedule"}]}}`))
		}},
		"only the Pod's record names the old class": {own: onlyOld, want: both, change: func(c *injectionCase, release *lineage.Object) {
			release.Annotations = nil
			c.req.Pod.Metadata.Annotations = map[string]string{affinityclass.InjectedAnnotation: `{"classes":["old"],"sources":{"old":"release"}}`}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newInjectionCase(t)
			c.classes = policy.New(classFromJSON(t, "old", oldSpec+"}"), classFromJSON(t, "new", `{"nodeSelector":{"capacity":"new"}}`))
			release := c.inRelease("new")
			release.Annotations = map[string]string{policy.PreviousAnnotation: "old"}
			release.Release = &lineage.Release{Generation: 2, ObservedGeneration: 2, Given: true}
			c.req.Pod.Spec.NodeSelector = tt.own
			if tt.change != nil {
				tt.change(c, release)
			}

			pod, v := c.admit(t)
			if diff := cmp.Diff(tt.want, pod.Spec.NodeSelector); diff != "" || v.Kind != review.Allowed {
				t.Errorf("got %s %s, and this selector (-want +got):\n%s", v.Kind, v.Message, diff)
			}
			if keepsOld := cmp.Equal(tt.want, onlyOld); (len(pod.Spec.Tolerations) > 0) != keepsOld {
				t.Errorf("got the tolerations %v, want those of the old class: %t", pod.Spec.Tolerations, keepsOld)
			}
		})
	}
}

// A rollback writes the template of the previous class again. With both selectors, the DaemonSet would lose all its Pods.
func TestDaemonSet_TemplateOfThePreviousDeliveryKeepsThatClass(t *testing.T) {
	for _, traits := range []string{"release selects=a", "deny release selects=a"} {
		c := newDaemonSetCase(t).with(traits)
		c.policy = c.policy.With(classFromJSON(t, "new", `{"nodeSelector":{"capacity":"new"}}`))
		c.owner.Labels = map[string]string{policy.ClassLabel: "new"}
		c.owner.Annotations = map[string]string{policy.SourceAnnotation: string(policy.Explicit), policy.PreviousAnnotation: "a"}
		c.owner.Release = &lineage.Release{Class: "new", Generation: 2}

		// The stored template has both selectors, as release 0.16.0 wrote it.
		c.sync()
		c.wantNodes(traits+", without a delivery", "")
		c.owner.Release.Given = true
		c.sync()
		c.wantNodes(traits+", after an unchanged sync", "")

		c.restart()
		c.wantNodes(traits+", after a rollout", "a")
	}
}
