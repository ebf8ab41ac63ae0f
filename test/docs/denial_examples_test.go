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
	"github.com/cozystack/affinityclass/test/harness/chains"
	"github.com/cozystack/affinityclass/webhook/review"
)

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
		review.FenceBroken: func() review.Verdict {
			return tenantReviewer().Pod(context.Background(), &review.Request{Namespace: "tenant-acme",
				Pod: review.Pod{Metadata: review.Metadata{Name: "web-1"}}})
		},
	}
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
