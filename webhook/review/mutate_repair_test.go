package review_test

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// patchNothing sends an empty patch for the stored DaemonSet.
func (c *daemonSetCase) patchNothing(manager string) {
	c.t.Helper()
	text := toJSON(c.t, c.stored)
	ctx := decoded.WithSender(c.t.Context(), decoded.Sender{FieldManager: manager})
	mutation, err := c.reviewer().MutateTemplate(ctx, c.owner.Namespace, "apps", []byte(text), []byte(text), time.Time{})
	if err != nil {
		c.t.Fatal(err)
	}
	c.stored = new(fromYAML[appsv1.DaemonSet](c.t, apply(c.t, text, mutation.Patch)))
}

func TestRepair_ReplacesInjectionOnlyWithoutPods(t *testing.T) {
	blocked := appsv1.DaemonSetStatus{DesiredNumberScheduled: 1}
	for name, tt := range map[string]struct {
		manager string
		status  appsv1.DaemonSetStatus
		want    string
	}{
		"no Pod":                  {review.RepairManager, blocked, "b"},
		"another field manager":   {"kubectl-patch", blocked, "a"},
		"a Pod":                   {review.RepairManager, appsv1.DaemonSetStatus{DesiredNumberScheduled: 1, CurrentNumberScheduled: 1}, "a"},
		"a Pod on another node":   {review.RepairManager, appsv1.DaemonSetStatus{DesiredNumberScheduled: 1, NumberMisscheduled: 1}, "a"},
		"no node that it selects": {review.RepairManager, appsv1.DaemonSetStatus{}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDaemonSetCase(t).with("deny")
			c.manifest.Annotations = classAnnotation("a")
			c.sync()

			c.policy = c.policy.With(classFromJSON(t, "a", `{"nodeSelector":{"pool":"b"}}`))
			c.stored.Status = tt.status
			c.patchNothing(tt.manager)
			c.wantNodes("after the patch", tt.want)
		})
	}
}

func TestRepair_GivesAllowedClassesInStandardMode(t *testing.T) {
	c := newDaemonSetCase(t).with("restricted")
	c.namespace.Mode, c.namespace.Unlabelled = policy.Standard, true
	c.stored = c.manifest.DeepCopy()

	c.patchNothing("kubectl-patch")
	c.wantNodes("after a user's patch", "abcr")
	c.patchNothing(review.RepairManager)
	c.wantNodes("after the leader's patch", "ab")
}

// Anyone can choose that field manager, also for a create.
func TestRepair_ManagerDoesNotAffectCreation(t *testing.T) {
	c := newDaemonSetCase(t).with("deny named")
	text := toJSON(t, c.manifest)
	ctx := decoded.WithSender(t.Context(), decoded.Sender{FieldManager: review.RepairManager})
	mutation, err := c.reviewer().MutateTemplate(ctx, c.owner.Namespace, "apps", []byte(text), nil, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	c.stored = new(fromYAML[appsv1.DaemonSet](t, apply(t, text, mutation.Patch)))
	c.wantNodes("after the creation", "b")
}
