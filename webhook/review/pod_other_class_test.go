package review_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

func TestConflict_NamesTheOwnerAndOffersASatisfiedClass(t *testing.T) {
	const (
		onSpare  = "nodeSelector: {pool: spare}, tolerations: [{key: spare, operator: Exists}]"
		conflict = `its nodeSelector pool=spare conflicts with class "general" (pool=general)`
		override = "; or set the annotation affinity.cozystack.io/class=spare "
	)
	// under gives the Pod owners of these kinds, starting with the direct one. The last names the class general.
	under := func(kinds ...string) func(*defaultCase) {
		return func(c *defaultCase) {
			var owners []*lineage.Object
			for i := range kinds {
				owner := object(schema.ParseGroupKind(kinds[len(kinds)-1-i]), "top", owners...)
				if i == 0 {
					owner.Annotations = classAnnotation("general")
				}
				c.cached[owner.Kind+"/top"], owners = owner, []*lineage.Object{owner}
			}
			c.req.Pod.Metadata.OwnerReferences = podOwnedBy(owners[0]).Pod.Metadata.OwnerReferences
			c.req.Pod.Metadata.OwnerReferences[0].APIVersion = owners[0].WithVersion("v1").GroupVersion().String()
		}
	}
	ofDeployment := func(c *defaultCase) { c.deployment.Annotations = classAnnotation("general") }
	withTwin := func(change func(*defaultCase)) func(*defaultCase) {
		return func(c *defaultCase) {
			change(c)
			c.classes = c.classes.With(classFromJSON(t, "twin", `{"nodeSelector":{"pool":"spare"}}`))
		}
	}

	for name, tt := range map[string]struct {
		spec     string
		change   func(*defaultCase)
		has, end string // of the message
	}{
		"a Spark executor":        {onSpare, under("Pod"), conflict + ", which Pod top names; ", override + "on this Pod"},
		"an operator's Pod":       {onSpare, under("Site.example.com"), ", which Site top names; ", override + "in the Pod template that has the constraint"},
		"an operator's workload":  {onSpare, under("ReplicaSet.apps", "Site.example.com"), ", which Site top names; ", "that has the constraint"},
		"the Job of a Deployment": {onSpare, under("Job.batch", "Deployment.apps"), ", which Deployment top names; ", "that has the constraint"},
		"a Deployment":            {onSpare, ofDeployment, conflict + "; ", override + "on Deployment web"},
		"a Job":                   {onSpare, under("Job.batch"), conflict + "; ", override + "on Job top"},
		"a CronJob":               {onSpare, under("Job.batch", "CronJob.batch"), conflict + "; ", override + "on CronJob top"},
		"its own template": {onSpare, func(c *defaultCase) { c.req.Pod.Metadata.Annotations = classAnnotation("general") },
			conflict + "; ", override + "in spec.template"},

		"a choice for an executor":  {onSpare, withTwin(under("Pod")), "; or set the annotation", "of your choice (spare, twin) on this Pod"},
		"a choice for a Deployment": {onSpare, withTwin(ofDeployment), "; or choose a class (spare, twin)", "of Deployment web"},

		"no class has its nodes": {"nodeSelector: {pool: other}", under("Pod"), "which Pod top names", " spec.nodeSelector"},
		"the other class is not allowed": {onSpare, func(c *defaultCase) { under("Pod")(c); c.allow("general") },
			conflict, " spec.nodeSelector"},
		"the class of a release": {onSpare, func(c *defaultCase) { c.inRelease("general") }, conflict + "; ", "through its Helm chart"},
		"a release has a class too": {onSpare, func(c *defaultCase) {
			ofDeployment(c)
			c.classes = c.classes.With(classFromJSON(t, "zone", `{"nodeSelector":{"zone":"a"}}`))
			c.inRelease("zone")
		}, conflict + "; ", "through its Helm chart"},

		// Without its selector, the Pod would stay Pending.
		"only the other class has its device": {`nodeSelector: {pool: gpu}, containers: [{resources: {limits: {nvidia.com/gpu: 1}}}]`, func(c *defaultCase) {
			under("Pod")(c)
			c.classes = c.classes.With(classFromJSON(t, "gpu", `{"nodeSelector":{"pool":"gpu"}}`))
		}, "", "which Pod top names; set the annotation affinity.cozystack.io/class=gpu on this Pod"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDefaultCase(t)
			c.setDefault(t, `{"nodeSelector":{"pool":"general"}}`)
			c.setSpec(t, tt.spec)
			tt.change(c)

			c.req.BeforeMutation = true
			v := c.reviewer().Pod(t.Context(), c.req)
			if v.Admits() || !strings.Contains(v.Message, tt.has) || !strings.HasSuffix(v.Message, tt.end) {
				t.Fatalf("got %s: %s", v.Kind, v.Message)
			}

			if _, named, offersClass := strings.Cut(v.Message, "affinity.cozystack.io/class="); offersClass {
				c.req.Pod.Metadata.Annotations = classAnnotation(strings.Fields(named)[0])
				if v := c.reviewer().Pod(t.Context(), c.req); !v.Admits() {
					t.Errorf("the Pod is denied in the offered class: %s", v.Message)
				}
			}
		})
	}
}
