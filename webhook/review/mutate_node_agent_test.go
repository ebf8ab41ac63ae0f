package review_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

func (c *daemonSetCase) wantNodeAgent(when string, want bool) {
	c.t.Helper()
	if got := c.request(c.stored).Pod.MayBeNodeAgent(); got != want {
		c.t.Errorf("%s, it is a node agent: %t, want %t", when, got, want)
	}
}

func TestNodeAgent_NeedsAWriterWithClusterWidePermissions(t *testing.T) {
	for traits, want := range map[string]struct {
		nodes          string
		isAgent, warns bool
	}{
		"standard agent admin":            {"abcr", true, false},
		"standard agent admin restricted": {"abcr", true, false},
		"standard agent team":             {"abc", false, true},
		"standard agent team restricted":  {"ab", false, true},
		"standard agent team everywhere":  {"abc", false, true},
		"standard agent team selects=a":   {"a", false, false},
		"standard agent team operator":    {"a", false, false},
		"standard agent team exempt":      {"abcr", false, false},
		"standard agent team uninjected":  {"abcr", false, true}, // its Pods are denied on r
		"deny agent team":                 {"abc", false, true},
		"audit agent team":                {"abc", false, true},
	} {
		t.Run(traits, func(t *testing.T) {
			c := newDaemonSetCase(t).with(traits)
			warnings := c.sync()
			c.wantNodes("after its creation", want.nodes)
			c.wantNodeAgent("after its creation", want.isAgent)
			if strings.Contains(warnings, "it is no node agent") != want.warns {
				t.Errorf("got the warnings %q, want one: %t", warnings, want.warns)
			}

			before := toJSON(t, c.stored)
			if warnings := c.sync(); warnings != "" || toJSON(t, c.stored) != before {
				t.Errorf("an unchanged sync warns %q, and turns\n%s into\n%s", warnings, before, toJSON(t, c.stored))
			}
		})
	}
}

func TestNodeAgent_OtherDaemonSetsAreNotAnnotated(t *testing.T) {
	c := newDaemonSetCase(t).with("standard team")
	c.sync()
	if value, found := c.stored.Spec.Template.Annotations[affinityclass.NodeAgentAnnotation]; found {
		t.Errorf("a DaemonSet without host access has the annotation %q", value)
	}

	c.with("agent").sync()
	c.wantNodes("with a new hostPath volume", "abc")
	c.wantNodeAgent("with a new hostPath volume", false)
}

func TestNodeAgent_TeamEditsAnAdminsAgent(t *testing.T) {
	for name, tt := range map[string]struct {
		edit        func(*daemonSetCase)
		changesPods bool
	}{
		"an unchanged sync": {func(*daemonSetCase) {}, false},
		"a restart":         {func(c *daemonSetCase) { c.manifest.Spec.Template.Annotations = map[string]string{"restartedAt": "now"} }, false},
		"another image":     {func(c *daemonSetCase) { c.manifest.Spec.Template.Spec.Containers[0].Image = "other" }, true},
		"a class":           {func(c *daemonSetCase) { c.with("named") }, true},
		"a selector":        {func(c *daemonSetCase) { c.with("selects=a") }, true},
		"a toleration that its own record lists": {func(c *daemonSetCase) {
			template := &c.manifest.Spec.Template
			template.Spec.Tolerations = append(template.Spec.Tolerations, corev1.Toleration{Key: "r", Operator: corev1.TolerationOpExists})
			template.Annotations = map[string]string{affinityclass.InjectedAnnotation: `{"tolerations":[{"key":"r","operator":"Exists"}]}`}
		}, true},
	} {
		// The server checks the Pods of a node agent in deny mode, unless only a chart value selects that mode.
		for namespace, checksEdits := range map[string]bool{
			"standard": false, "standard restricted": false, "deny restricted": false, "deny unlabelled": false, "deny unlabelled restricted": true,
		} {
			t.Run(name+", "+namespace, func(t *testing.T) {
				c := newDaemonSetCase(t).with(namespace + " agent admin")
				c.sync()
				tt.edit(c.with("team"))
				c.sync()
				c.wantNodeAgent("after the edit", !checksEdits || !tt.changesPods)
			})
		}
	}
}

func TestNodeAgent_OnlyAnAdminRemovesTheAnnotation(t *testing.T) {
	c := newDaemonSetCase(t).with("standard agent team")
	c.sync()
	c.manifest = *c.stored.DeepCopy()

	c.with("admin").manifest.Spec.Template.Annotations["restartedAt"] = "now"
	c.sync()
	c.wantNodes("after an admin's restart", "abc")

	delete(c.manifest.Spec.Template.Annotations, affinityclass.NodeAgentAnnotation)
	c.with("team").sync()
	c.wantNodes("after the team has removed the annotation", "abc")
	c.wantNodeAgent("after the team has removed the annotation", false)

	c.manifest.Spec.Template.Annotations[affinityclass.NodeAgentAnnotation] = "true"
	c.sync()
	c.wantNodeAgent("after the team has changed the annotation", false)

	delete(c.manifest.Spec.Template.Annotations, affinityclass.NodeAgentAnnotation)
	c.with("admin").sync()
	c.wantNodes("after an admin has removed the annotation", "abcr")
}

func TestNodeAgent_RollbackToAnAnnotatedRevision(t *testing.T) {
	for writer, want := range map[string]string{"team": "abcr", "admin": "abc"} {
		c := newDaemonSetCase(t).with("standard agent team")
		c.sync()
		annotated := c.stored.DeepCopy()
		c.with("admin").sync()
		c.wantNodes("without the annotation", "abcr")

		c.with(writer).manifest = *annotated
		c.sync()
		c.wantNodes("after the rollback by the "+writer, want)
		c.wantNodeAgent("after the rollback by the "+writer, writer == "team")
	}
}

func TestNodeAgent_FailedAccessReviewDecidesNothing(t *testing.T) {
	unavailable := errors.New("etcd is unavailable")
	c := newDaemonSetCase(t).with("standard agent")
	c.mayWriteNodeAgents = func(context.Context, string, review.Creator) (bool, error) { return false, unavailable }

	_, err := c.reviewer().MutateTemplate(t.Context(), c.owner.Namespace, "apps", []byte(toJSON(t, c.manifest)), nil, time.Time{})
	if !errors.Is(err, unavailable) {
		t.Errorf("got the error %v, want that of the review", err)
	}
}

func TestNodeAgent_JobsAreNotAnnotated(t *testing.T) {
	const job = `{"kind": "Job", "metadata": {"name": "scan"}, "spec": {"template": {"spec": {"hostNetwork": true}}}}`
	c := newDaemonSetCase(t).with("standard team")
	mutation, err := c.reviewer().MutateTemplate(t.Context(), c.owner.Namespace, "batch", []byte(job), nil, time.Time{})
	if err != nil || len(mutation.Patch) > 0 {
		t.Errorf("got the patch %v and the error %v", mutation.Patch, err)
	}
}
