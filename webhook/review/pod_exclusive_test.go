package review_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

func classFromJSON(t testing.TB, name, spec string) *v1alpha1.AffinityClass {
	t.Helper()
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if err := json.Unmarshal([]byte(spec), &class.Spec); err != nil {
		t.Fatal(err)
	}
	return class
}

// exclusiveCase is a Pod in a cluster whose class gpu is exclusive. Node g1 is in that class.
type exclusiveCase struct {
	*injectionCase
	gpu     *v1alpha1.AffinityClass
	readErr error
}

func newExclusiveCase(t *testing.T) *exclusiveCase {
	c := &exclusiveCase{injectionCase: newInjectionCase(t)}
	c.gpu = classFromJSON(t, "gpu", `{"nodeSelector":{"gpu":"true"},"tolerations":[{"key":"gpu","operator":"Exists"}],
		"enforcementAction":"Audit","exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}]}}`)
	c.classes = c.classes.With(c.gpu)
	return c
}

// list makes the class gpu list a namespace.
func (c *exclusiveCase) list(namespace string) {
	c.gpu.Spec.Exclusive.Namespaces = []string{namespace}
	c.classes = c.classes.With(c.gpu)
}

func (c *exclusiveCase) reviewer() *review.Reviewer {
	c.injectionCase.reviewer()
	nodes := map[string]*corev1.Node{
		"g1": {ObjectMeta: metav1.ObjectMeta{Name: "g1", Labels: map[string]string{"gpu": "true"}}},
		"c1": {ObjectMeta: metav1.ObjectMeta{Name: "c1"}},
	}
	return review.New(review.RecordReads(c.begin), c.world, review.Options{Deployers: c.world, State: review.NotAsked{},
		Nodes: func() []*corev1.Node { return []*corev1.Node{nodes["g1"]} },
		ReadNode: func(_ context.Context, _, name string) (*corev1.Node, error) {
			if c.readErr != nil {
				return nil, c.readErr
			}
			return nodes[name], nil
		}})
}

func (c *exclusiveCase) tolerateAll() {
	c.req.Pod.Spec.Tolerations = []corev1.Toleration{{Operator: "Exists"}}
}

func (c *exclusiveCase) allow(classes string) {
	c.namespace.Restricted, c.namespace.AllowedClasses = true, classes
}

// inChildTenant moves the Pod to a child Tenant that lists only gpu, and has it as its default.
func (c *exclusiveCase) inChildTenant(parentAllows []string) {
	c.req.Namespace, c.req.Pod.Metadata.OwnerReferences = "tenant-acme-lab", nil
	c.classes = c.classes.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: parentAllows}).
		WithTenant(policy.Tenant{Namespace: "tenant-acme", Name: "lab", Allowed: []string{"gpu"}, Default: "gpu"})
}

func TestExclusive_Create(t *testing.T) {
	inDC1 := map[string]string{"zone": "dc1", "disk": "ssd"}
	for name, tt := range map[string]struct {
		change func(*exclusiveCase)
		kind   review.Kind
		reason review.Reason
	}{
		"no toleration": {func(*exclusiveCase) {}, review.NotGoverned, review.NoRelease},
		"wildcard":      {(*exclusiveCase).tolerateAll, review.NotGoverned, review.NoRelease}, // injection excludes the nodes
		"wildcard without injection": {func(c *exclusiveCase) {
			c.tolerateAll()
			c.namespace.Inject = false
		}, review.Denied, review.ClassReserved},
		"provably avoids": {func(c *exclusiveCase) {
			c.tolerateAll()
			c.req.Pod.Spec.NodeSelector = map[string]string{"gpu": "false"}
		}, review.NotGoverned, review.NoRelease},
		"an overlapping class is allowed": {func(c *exclusiveCase) {
			c.tolerateAll()
			c.allow("dc1")
			c.req.Pod.Spec.NodeSelector = inDC1
		}, review.Allowed, review.FenceKept},
		"an overlapping class is allowed, without injection": {func(c *exclusiveCase) {
			c.tolerateAll()
			c.allow("dc1")
			c.namespace.Inject = false
			c.req.Pod.Spec.NodeSelector = inDC1
		}, review.Denied, review.ClassReserved},
		"naming the class":                {func(c *exclusiveCase) { c.deployment.Annotations = classAnnotation("gpu") }, review.Denied, review.ClassReserved},
		"granted":                         {func(c *exclusiveCase) { c.allow("dc1,gpu"); c.deployment.Annotations = classAnnotation("gpu") }, review.Allowed, review.ContractKept},
		"granted by its top-level Tenant": {func(c *exclusiveCase) { c.inChildTenant([]string{"dc1", "gpu"}) }, review.Allowed, review.ContractKept},
		"listed only by a child Tenant":   {func(c *exclusiveCase) { c.inChildTenant(nil) }, review.Denied, review.ClassReserved},
		"warn mode":                       {func(c *exclusiveCase) { c.tolerateAll(); c.req.Mode = policy.Warn }, review.Warned, review.ClassReserved},
		"exempt": {func(c *exclusiveCase) {
			c.tolerateAll()
			exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "agents"}}
			exemption.Spec.Usernames, c.req.Creator.Username = []string{"agent"}, "agent"
			c.classes = c.classes.WithExemption(exemption)
		}, review.Allowed, review.Exempt},
		"listed, and names the class": {func(c *exclusiveCase) {
			c.list(c.req.Namespace)
			c.deployment.Annotations = classAnnotation("gpu")
		}, review.Allowed, review.ContractKept},
		"listed, and pinned to a reserved node": {func(c *exclusiveCase) {
			c.list(c.req.Namespace)
			c.req.Pod.Spec.NodeName = "g1"
		}, review.NotGoverned, review.NoRelease},
		"listed, but the allow-list lacks the class": {func(c *exclusiveCase) {
			c.list(c.req.Namespace)
			c.allow("dc1")
			c.deployment.Annotations = classAnnotation("gpu")
		}, review.Denied, review.FenceBroken},
		"listed, and pinned outside the allowed nodes": {func(c *exclusiveCase) {
			c.list(c.req.Namespace)
			c.allow("dc1")
			c.req.Pod.Spec.NodeName = "g1"
		}, review.Denied, review.FenceBroken},
		"listed, and inside the allowed nodes": {func(c *exclusiveCase) {
			c.list(c.req.Namespace)
			c.allow("dc1")
			c.tolerateAll()
			c.req.Pod.Spec.NodeSelector = inDC1
		}, review.Allowed, review.FenceKept},
		"the parent Tenant is listed": {func(c *exclusiveCase) {
			c.list("tenant-acme")
			c.inChildTenant(nil)
		}, review.Denied, review.ClassReserved},
		"missing owner": {func(c *exclusiveCase) {
			c.tolerateAll()
			c.req.Pod.Metadata.OwnerReferences[0].Name = "gone"
		}, review.Warned, review.OwnerBroken},
		"missing owner, without injection": {func(c *exclusiveCase) {
			c.tolerateAll()
			c.namespace.Inject = false
			c.req.Pod.Metadata.OwnerReferences[0].Name = "gone"
		}, review.Denied, review.OwnerBroken},
		"no longer exclusive": {func(c *exclusiveCase) {
			c.tolerateAll()
			c.classes = c.classes.With(classFromJSON(t, "gpu", `{"nodeSelector":{"gpu":"true"}}`))
		}, review.NotGoverned, review.NoRelease},
		"reserved node":   {func(c *exclusiveCase) { c.req.Pod.Spec.NodeName = "g1" }, review.Denied, review.ClassReserved},
		"another node":    {func(c *exclusiveCase) { c.req.Pod.Spec.NodeName = "c1" }, review.NotGoverned, review.NoRelease},
		"future node":     {func(c *exclusiveCase) { c.req.Pod.Spec.NodeName = "g2" }, review.Denied, review.ClassReserved},
		"unreadable node": {func(c *exclusiveCase) { c.req.Pod.Spec.NodeName, c.readErr = "g2", errors.New("timeout") }, review.Unknown, review.ClassUnreadable},
		"unreadable node that the selector avoids": {func(c *exclusiveCase) {
			c.req.Pod.Spec.NodeName, c.req.Pod.Spec.NodeSelector, c.readErr = "g1", map[string]string{"gpu": "false"}, errors.New("timeout")
		}, review.Unknown, review.ClassUnreadable},
		"mirror Pod on a future node": {func(c *exclusiveCase) {
			c.req.Pod.Spec.NodeName, c.req.Pod.Spec.NodeSelector = "g2", map[string]string{"gpu": "false"}
			c.req.Pod.Metadata.Annotations = map[string]string{lineage.AnnotationMirrorPod: "x"}
		}, review.Denied, review.ClassReserved},
		"a node's mirror Pod, where only reservations apply": {func(c *exclusiveCase) {
			c.asMirrorPod()
			c.req.Pod.Spec.NodeName, c.req.ReservedNodesOnly = "g1", true
		}, review.NotGoverned, review.MirrorPod},
		"wildcard on another node": {func(c *exclusiveCase) { c.tolerateAll(); c.req.Pod.Spec.NodeName = "c1" }, review.NotGoverned, review.NoRelease},
		"exempt by the class of its release, where only reservations apply": {func(c *exclusiveCase) {
			c.inRelease("dc1")
			exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "agents"}}
			exemption.Spec.PodSelector = &v1alpha1.PodSelector{MatchLabels: map[string]string{policy.ClassLabel: "dc1"}}
			exemption.Spec.Usernames, c.req.Creator.Username = []string{"agent"}, "agent"
			c.classes = c.classes.WithExemption(exemption)
			c.req.Pod.Spec.NodeName, c.req.ReservedNodesOnly = "g1", true
		}, review.Allowed, review.Exempt},
	} {
		t.Run(name, func(t *testing.T) {
			c := newExclusiveCase(t)
			tt.change(c)
			r := c.reviewer()
			c.req.Pod = r.Mutate(t.Context(), c.req, nil).Pod
			got, recording := r.Record(t.Context(), c.req, nil)
			if got.Kind != tt.kind || got.Reason != tt.reason {
				t.Fatalf("got %s %s (%s), want %s %s", got.Kind, got.Reason, got.Message, tt.kind, tt.reason)
			}
			if recording != nil {
				if replayed := recording.Replay(t.Context(), c.classes, review.Options{}); replayed.Message != got.Message {
					t.Errorf("the replay gives %q, want %q", replayed.Message, got.Message)
				}
			}
		})
	}
}

func TestExclusive_ListedNamespaceNeedNotBeGoverned(t *testing.T) {
	for listed, want := range map[string]bool{"lab": true, "other": false} {
		c := newExclusiveCase(t)
		c.list(listed)
		c.tolerateAll()
		reviewer := c.reviewer()

		c.req.Namespace, c.req.ReservedNodesOnly = "lab", true // the policy has no settings for this namespace
		if got := reviewer.Pod(t.Context(), c.req); got.Admits() != want {
			t.Errorf("the class lists %s: got %s %s: %s", listed, got.Kind, got.Reason, got.Message)
		}
	}
}

func TestExclusive_CheckOfReservedNodesDeniesNoOtherViolation(t *testing.T) {
	c := newExclusiveCase(t)
	c.deployment.Annotations, c.req.ReservedNodesOnly = classAnnotation("dc1"), true
	if got := c.reviewer().Pod(t.Context(), c.req); !got.Admits() {
		t.Errorf("got %s %s: %s", got.Kind, got.Reason, got.Message)
	}
}

// slowOwners are owners whose reads last as long as they may.
type slowOwners struct{ allowed *time.Duration }

func (s slowOwners) Get(ctx context.Context, _ lineage.Ref) (*lineage.Object, error) {
	deadline, _ := ctx.Deadline()
	*s.allowed += time.Until(deadline)
	return nil, context.DeadlineExceeded
}

func (s slowOwners) Live() lineage.Getter { return s }

// This check fails open, so a Pod whose owners use up the time of the request would reach the reserved nodes.
func TestExclusive_SlowOwnersLeaveTimeForTheDenial(t *testing.T) {
	c := newExclusiveCase(t)
	c.tolerateAll()
	c.req.ReservedNodesOnly, c.liveClasses = true, c.classes
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()

	var allowed time.Duration
	got := review.New(func(string) review.Reads { return slowOwners{&allowed} }, c.world, review.Options{}).Pod(ctx, c.req)
	if got.Reason != review.ClassReserved || allowed > time.Second {
		t.Errorf("got %s, and the owners could take %s", got.Reason, allowed)
	}
}

// The class's own list is the narrower grant, but it is of no use if the allowed classes have no node of the class.
func TestExclusive_AdviceNamesTheListToChange(t *testing.T) {
	const (
		grant = "if it should use the pool, add tenant-acme-lab to spec.exclusive.namespaces of gpu"
		allow = "decide whether to add gpu to spec.allowedAffinityClasses of its Tenants"
	)
	for name, tt := range map[string]struct {
		parentAllows, childAllows []string
		want                      string
	}{
		"not restricted":                        {nil, nil, grant},
		"allowed by the child alone":            {nil, []string{"gpu"}, grant},
		"an allowed class has a reserved node":  {[]string{"any"}, nil, grant},
		"no allowed class has one":              {[]string{"large"}, nil, allow},
		"no allowed class of the child has one": {nil, []string{"large"}, allow + ", and tenant-acme-lab to the class's spec.exclusive.namespaces"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newExclusiveCase(t)
			c.req.Namespace, c.req.Pod.Metadata.OwnerReferences = "tenant-acme-lab", nil
			c.classes = c.classes.
				With(classFromJSON(t, "any", `{"nodeSelectorTerms":[{"matchExpressions":[{"key":"gpu","operator":"Exists"}]}]}`)).
				With(classFromJSON(t, "large", `{"nodeSelector":{"size":"large"}}`)).
				WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: tt.parentAllows}).
				WithTenant(policy.Tenant{Namespace: "tenant-acme", Name: "lab", Allowed: tt.childAllows})
			c.req.Pod.Spec.NodeSelector = map[string]string{"gpu": "true", "size": "large"}
			c.req.Pod.Spec.Tolerations = []corev1.Toleration{{Key: "gpu", Operator: "Exists"}}

			v := c.reviewer().Pod(t.Context(), c.req)
			if v.Reason != review.ClassReserved || !strings.HasSuffix(v.Message, "; or, as an admin, "+tt.want) {
				t.Errorf("got %s: %s\nwant the fix: %s", v.Reason, v.Message, tt.want)
			}
		})
	}
}

func TestMayUseClass_NeedsTheClassAndItsGrant(t *testing.T) {
	c := newExclusiveCase(t)
	for class, want := range map[string]bool{"dc1": true, "gpu": false, "gone": false} {
		if got := review.MayUseClass(c.classes, "shop", class, nil); got != want {
			t.Errorf("class %s: got %t, want %t", class, got, want)
		}
	}
}

func TestExclusive_Update(t *testing.T) {
	gpu, spot := corev1.Toleration{Key: "gpu", Operator: "Exists"}, corev1.Toleration{Key: "spot", Operator: "Exists"}
	for name, tt := range map[string]struct {
		before, after []corev1.Toleration
		allowed       string
		admits        bool
	}{
		"adds the toleration":            {nil, []corev1.Toleration{gpu}, "dc1", false},
		"adds it with a grant":           {nil, []corev1.Toleration{gpu}, "gpu", true},
		"adds another to an earlier one": {[]corev1.Toleration{gpu}, []corev1.Toleration{gpu, spot}, "dc1", true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newExclusiveCase(t)
			c.allow(tt.allowed)
			old := c.req.Pod
			old.Spec.Tolerations, c.req.Pod.Spec.Tolerations = tt.before, tt.after
			if got := c.reviewer().Update(t.Context(), c.req, &old); got.Admits() != tt.admits {
				t.Errorf("got %s %s: %s", got.Kind, got.Reason, got.Message)
			}
		})
	}
}

// The stored Pod violates its class, and tolerates the reserved taint only where a case says so.
func TestUpdate_EvaluatesOnlyWhatChanges(t *testing.T) {
	type spec = review.Placement
	gpu, spot := corev1.Toleration{Key: "gpu", Operator: "Exists"}, corev1.Toleration{Key: "spot", Operator: "Exists"}
	tolerating := func(tolerations ...corev1.Toleration) spec { return spec{Tolerations: tolerations} }
	gated := func(count int) spec { return spec{SchedulingGates: make([]corev1.PodSchedulingGate, count)} }
	binary := func(value string) map[string]string { return map[string]string{binaryaffinity.Annotation: value} }

	for name, tt := range map[string]struct {
		before, after                 spec
		annotated, annotates          map[string]string
		reservedNodesOnly, grantIsNew bool
		want                          review.Reason
	}{
		"one of two gates is removed":                       {before: gated(2), after: gated(1), want: review.Unchanged},
		"the last gate is removed":                          {before: gated(1), want: review.ContractBroken},
		"the last gate, where only reservations apply":      {before: gated(1), reservedNodesOnly: true, want: review.NoClass},
		"another toleration, where only reservations apply": {before: tolerating(gpu), after: tolerating(gpu, spot), reservedNodesOnly: true, want: review.NoClass},
		"a toleration whose grant is not cached yet":        {after: tolerating(gpu), grantIsNew: true, want: review.Unchanged},
		"binary affinity becomes invalid":                   {annotated: binary(withWeb), annotates: binary("x"), want: review.BinaryMalformed},
		"empty binary affinity is added":                    {annotates: binary(""), want: review.BinaryMalformed},
		"invalid binary affinity at the last gate":          {before: gated(1), annotates: binary("x"), want: review.BinaryMalformed},
		"binary affinity and a harmless toleration":         {after: tolerating(spot), annotates: binary(withWeb), want: review.BinaryChanged},
	} {
		t.Run(name, func(t *testing.T) {
			c := newExclusiveCase(t)
			c.deployment.Annotations, c.req.ReservedNodesOnly = classAnnotation("dc1"), tt.reservedNodesOnly
			reviewer := c.reviewer()
			if tt.grantIsNew {
				c.gpu.Spec.Exclusive.Namespaces = []string{c.req.Namespace}
				c.liveClasses = c.classes.With(c.gpu)
			}

			old := c.req.Pod
			old.Spec.Placement, old.Metadata.Annotations = tt.before, tt.annotated
			c.req.Pod.Spec.Placement, c.req.Pod.Metadata.Annotations = tt.after, tt.annotates
			if got := reviewer.Update(t.Context(), c.req, &old); got.Reason != tt.want {
				t.Errorf("got %s %s, want %s: %s", got.Kind, got.Reason, tt.want, got.Message)
			}
		})
	}
}

// BenchmarkPod_ExclusiveClasses reviews a Pod of class dc1 among other classes. With a wildcard
// toleration, the Pod's node affinity must be proved to avoid each exclusive class.
func BenchmarkPod_ExclusiveClasses(b *testing.B) {
	for _, size := range [][2]int{{0, 0}, {0, 1000}, {1, 0}, {1, 1000}, {50, 0}} {
		for _, wildcard := range []bool{false, true} {
			b.Run(fmt.Sprintf("exclusive=%d/other=%d/wildcard=%t", size[0], size[1], wildcard), func(b *testing.B) {
				c := newInjectionCase(b)
				for i := range size[0] + size[1] {
					class := classFromJSON(b, fmt.Sprint("team-", i), fmt.Sprintf(`{"nodeSelector":{"team":"t%d"}}`, i))
					if i < size[0] {
						class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "team", Effect: "NoSchedule"}}}
					}
					c.classes = c.classes.With(class)
				}
				spec := `{"nodeSelector":{"zone":"dc1","disk":"ssd"},"tolerations":[{"key":"node.kubernetes.io/not-ready","operator":"Exists"}]}`
				if wildcard {
					spec = `{"nodeSelector":{"zone":"dc1","disk":"ssd"},"tolerations":[{"operator":"Exists"}],"affinity":{"nodeAffinity":{
						"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"team","operator":"DoesNotExist"}]}]}}}}`
				}
				if err := json.Unmarshal([]byte(spec), &c.req.Pod.Spec); err != nil {
					b.Fatal(err)
				}
				c.deployment.Annotations = classAnnotation("dc1")
				r := c.reviewer()
				for b.Loop() {
					if v := r.Pod(b.Context(), c.req); v.Kind != review.Allowed {
						b.Fatal(v.Message)
					}
				}
			})
		}
	}
}
