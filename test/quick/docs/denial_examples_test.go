// This file triggers each denial reason once, for messages_test.go.

package docs_test

import (
	"context"
	"encoding/json"
	"errors"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review"
)

const zone = "topology.kubernetes.io/zone"

// fakePolicies serves one snapshot. Live reads return err.
type fakePolicies struct {
	snapshot *policy.Snapshot
	err      error
}

func (p fakePolicies) Current(context.Context, string) (*policy.Snapshot, error) {
	return p.snapshot, nil
}
func (p fakePolicies) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return p.snapshot, p.err
}

func exampleClasses() *policy.Snapshot {
	return policy.New(
		objects.Class("dc1", map[string]string{zone: "dc1"}),
		objects.Class("dc2", map[string]string{zone: "dc2"}),
		objects.Class("empty", nil),
	)
}

// podDenial describes a cluster in which a Pod of a release is denied.
type podDenial struct {
	class   string // class of the release web
	source  policy.Source
	diagram []string
	failing string // kind whose reads fail
	fails   error
	live    error // error of the live read
}

const deployedPod = "Pod shop/web-7c-x < ReplicaSet web-7c < Deployment web @ shop/web"

func podDenials() map[review.Reason]podDenial {
	chain := []string{deployedPod}
	forbidden := apierrors.NewForbidden(schema.GroupResource{Group: "cozystack.io", Resource: "affinityclasses"}, "dc1", nil)
	return map[review.Reason]podDenial{
		review.ContractBroken:  {class: "dc1", diagram: chain},
		review.ClassInvalid:    {class: "empty", diagram: chain},
		review.ClassMalformed:  {class: "Dc_1", diagram: chain},
		review.ClassNotFound:   {class: "dc9", diagram: chain},
		review.ClassesConflict: {class: "dc1", diagram: []string{"Pod shop/web-7c-x <- ReplicaSet web-7c @ shop/web", "Pod shop/web-7c-x <- ReplicaSet db-5f @ shop/db"}},
		review.OwnerBroken:     {class: "dc1", diagram: chain, failing: "ReplicaSet", fails: lineage.ErrNotFound},
		review.OwnerForbidden:  {class: "dc1", diagram: chain, failing: "ReplicaSet", fails: lineage.ErrForbidden},
		review.OwnerUnreadable: {class: "dc1", diagram: chain, failing: "ReplicaSet", fails: chains.ErrTimeout},
		review.ClassAwaited:    {source: policy.FromValuesFrom, diagram: chain},
		review.ClassForbidden:  {class: "dc1", diagram: chain, live: forbidden},
		review.ClassUnreadable: {class: "dc1", diagram: chain, live: errors.New("timeout")},
	}
}

func (s podDenial) verdict() review.Verdict {
	world := chains.Draw(s.diagram...)
	for _, object := range world.Objects {
		if object.GroupKind == lineage.HelmRelease {
			name := map[string]string{"web": s.class, "db": "dc2"}[object.Name]
			object.Labels = map[string]string{policy.ClassLabel: name, lineage.LabelApplicationGroup: "apps.cozystack.io",
				lineage.LabelApplicationKind: "HTTPCache", lineage.LabelApplicationName: object.Name}
		}
		if object.GroupKind == lineage.HelmRelease && s.source != "" {
			object.Annotations = map[string]string{policy.SourceAnnotation: string(s.source)}
		}
		if object.Kind == s.failing {
			world.Fail(object, s.fails)
		}
	}
	request := &review.Request{Namespace: "shop", Pod: review.Pod{Metadata: review.Metadata{
		Name: "web-7c-x", GenerateName: "web-7c-", OwnerReferences: world.Start.Owners, Labels: world.Start.Labels}}}
	return review.New(review.Files(world), fakePolicies{exampleClasses(), s.live}, review.Options{}).Pod(context.Background(), request)
}

// otherDenials returns the examples that are not about a Pod of a release.
func otherDenials() map[review.Reason]func() review.Verdict {
	release := func(text string) func() review.Verdict {
		return func() review.Verdict {
			h := &review.HelmRelease{}
			if err := json.Unmarshal([]byte(text), h); err != nil {
				panic(err)
			}
			return tenantReviewer().Release(context.Background(), &review.ReleaseRequest{Namespace: "tenant-acme", Object: h})
		}
	}
	tenant := func(name string, allowed ...string) func() review.Verdict {
		return func() review.Verdict {
			t := &review.Tenant{}
			t.Name, t.Spec.AllowedAffinityClasses = name, allowed
			return tenantReviewer().Tenant(context.Background(), &review.TenantRequest{Namespace: "tenant-acme", Object: t})
		}
	}
	return map[review.Reason]func() review.Verdict{
		review.ClassNotAllowed: release(`{"metadata":{"name":"web"},"spec":{"values":{"affinityClass":"dc3"}}}`),
		review.ClassUnderived:  release(`{"metadata":{"name":"web"},"spec":{"values":{"affinityClass":"dc1"}}}`),
		review.ValuesUnreadable: func() review.Verdict {
			h := &review.HelmRelease{}
			if err := json.Unmarshal([]byte(`{"metadata":{"name":"web"},"spec":{"valuesFrom":[{"kind":"ConfigMap","name":"common"}]}}`), h); err != nil {
				panic(err)
			}
			return tenantReviewerWith(review.Options{Values: unreadableValues{}}).Release(context.Background(), &review.ReleaseRequest{Namespace: "tenant-acme", Object: h})
		},
		review.ClassOfParent: release(`{"metadata":{"name":"part","labels":{"helm.toolkit.fluxcd.io/name":"web"}},` +
			`"spec":{"values":{"affinityClass":"dc2"}}}`),
		review.TenantMalformed: tenant("web-shop"),
		review.TenantInUse: func() review.Verdict {
			t := &review.Tenant{}
			t.Name = "acme"
			return tenantReviewer().Tenant(context.Background(), &review.TenantRequest{Namespace: "tenant-root", Old: t})
		},
		review.ClassInUse: func() review.Verdict {
			class := &v1alpha1.AffinityClass{}
			class.Name = "dc1"
			return tenantReviewer().Class(context.Background(), &review.ClassRequest{Old: class})
		},
		review.BinaryMalformed:      untranslatedPod(`{"require_with_tags":["web"]}`),
		review.BinaryLost:           untranslatedPod(`{"require_with_tag":["web"]}`),
		review.RequireUnsatisfied:   firstPodOfGroup(nil),
		review.NeighboursForbidden:  firstPodOfGroup(apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "", nil)),
		review.NeighboursUnreadable: firstPodOfGroup(errors.New("timeout")),
		review.RuntimeClassUnread: func() review.Verdict {
			request := &review.Request{Namespace: "tenant-acme", BeforeMutation: true}
			request.Pod.Spec.RuntimeClassName = "kata"
			return tenantReviewer().Pod(context.Background(), request)
		},
		review.ClassReserved: func() review.Verdict {
			gpu := objects.Class("gpu", map[string]string{"gpu": "true"})
			gpu.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}}
			request := &review.Request{Namespace: "shop"}
			request.Pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
			return review.New(review.Files(nil), fakePolicies{policy.New(gpu), nil}, review.Options{}).Pod(context.Background(), request)
		},
		review.PolicyChanged: podMutatedBeforeEdit,
		review.FenceBroken: func() review.Verdict {
			return tenantReviewer().Pod(context.Background(), &review.Request{Namespace: "tenant-acme",
				Pod: review.Pod{Metadata: review.Metadata{Name: "web-1"}}})
		},
	}
}

// podMutatedBeforeEdit evaluates a Pod whose class was edited between the two webhooks.
func podMutatedBeforeEdit() review.Verdict {
	selecting := func(value string) *policy.Snapshot {
		return policy.New(objects.Class("near", map[string]string{zone: value})).WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Inject: true})
	}
	before, after := selecting("dc1"), selecting("dc2")

	request := &review.Request{Namespace: "shop", Mode: policy.Deny, UntrustedRecord: true}
	request.Pod.Metadata = review.Metadata{Name: "web-1", Annotations: map[string]string{policy.ClassAnnotation: "near"}}
	request.Pod = review.New(review.Files(nil), fakePolicies{before, nil}, review.Options{}).Mutate(context.Background(), request, nil).Pod
	request.UntrustedRecord = false

	options := review.Options{ReplacedPolicies: func() []*policy.Snapshot { return []*policy.Snapshot{before} }}
	return review.New(review.Files(nil), fakePolicies{after, nil}, options).Pod(context.Background(), request)
}

// unreadableValues fails every read of spec.valuesFrom.
type unreadableValues struct{}

func (unreadableValues) Values(context.Context, string, review.ValuesReference) ([]byte, error) {
	return nil, errors.New("timeout")
}

// untranslatedPod evaluates a Pod that has a binary affinity annotation but no affinity terms.
func untranslatedPod(value string) func() review.Verdict {
	return func() review.Verdict {
		return tenantReviewer().Pod(context.Background(), &review.Request{Namespace: "shop", Pod: review.Pod{Metadata: review.Metadata{
			Name: "web-1", Annotations: map[string]string{binaryaffinity.Annotation: value}}}})
	}
}

// tenantReviewer knows the tenant acme, which may use dc1 and dc2, and its release web in dc1.
func tenantReviewer() *review.Reviewer {
	return tenantReviewerWith(review.Options{Referrers: fakeReferrers{}, Subtenants: fakeReferrers{}})
}

func tenantReviewerWith(options review.Options) *review.Reviewer {
	s := exampleClasses().WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1", "dc2"}, Default: "dc1"})
	world := chains.Draw("Pod tenant-acme/p @ tenant-acme/web")
	for _, object := range world.Objects {
		object.Labels = map[string]string{policy.ClassLabel: "dc1"}
	}
	return review.New(review.Files(world), fakePolicies{s, nil}, options)
}

type fakeReferrers struct{}

func (fakeReferrers) Referrers(context.Context, string, int) ([]string, int, error) {
	return []string{"HelmRelease shop/web", "Tenant tenant-root/acme"}, 2, nil
}

func (fakeReferrers) Subtenants(context.Context, string, int) ([]string, int, error) {
	return []string{"web"}, 1, nil
}

// emptyCluster has one node and no Pods. Live reads return err.
type emptyCluster struct{ err error }

func (emptyCluster) Read(func(*placement.Snapshot)) bool { return false }

func (e emptyCluster) Live(context.Context, string) (*placement.Snapshot, error) {
	node := &corev1.Node{}
	node.Name, node.Labels = "n1", map[string]string{corev1.LabelHostname: "n1"}
	s := placement.NewSnapshot()
	s.SetNode(node)
	return s, e.err
}

// firstPodOfGroup evaluates a Pod that requires its own tag in an empty cluster.
func firstPodOfGroup(err error) func() review.Verdict {
	return func() review.Verdict {
		value := binaryaffinity.Value{RequireWith: []string{"web"}}
		pod := review.Pod{Metadata: review.Metadata{
			Name: "web-1", Annotations: map[string]string{binaryaffinity.Annotation: value.String()},
			Labels: map[string]string{binaryaffinity.TagPrefix + "web": ""},
		}}
		terms := binaryaffinity.Translate(value, nil).Append(nil)
		pod.Spec.Affinity = &affinityclass.Affinity{PodAffinity: terms.PodAffinity}
		return tenantReviewerWith(review.Options{State: emptyCluster{err}}).Pod(context.Background(), &review.Request{Namespace: "shop", Pod: pod})
	}
}
