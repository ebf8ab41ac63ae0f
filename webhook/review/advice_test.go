package review_test

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestTenant_DefaultNotInOwnList(t *testing.T) {
	w := tenantWorld()
	tenant := &review.Tenant{}
	tenant.Name, tenant.Spec.AllowedAffinityClasses, tenant.Spec.DefaultAffinityClass = "acme", []string{"dc1", "dc2"}, "dc3"
	v := review.New(w.begin, w, review.Options{}).Tenant(t.Context(), &review.TenantRequest{Namespace: "tenant-root", Object: tenant})
	const want = `AffinityClass "dc3" (spec.defaultAffinityClass) is not in the Tenant's own list, spec.allowedAffinityClasses: dc1, dc2; name another default; or, as an admin, add it to that list`
	if v.Reason != review.ClassNotAllowed || !strings.Contains(v.Message, want) {
		t.Errorf("%s: %s", v.Reason, v.Message)
	}
}

func TestTenant_ClassesMustExistAndBeAllowedByItsParent(t *testing.T) {
	for class, want := range map[string]review.Reason{"dc1": review.TenantSound, "dc3": review.ClassNotAllowed, "dc9": review.ClassNotFound} {
		var listing, defaulting review.Tenant
		listing.Spec.AllowedAffinityClasses, defaulting.Spec.DefaultAffinityClass = []string{class}, class
		for _, tenant := range []*review.Tenant{&listing, &defaulting} {
			tenant.Name = "lab"
			w := tenantWorld()
			v := review.New(w.begin, w, review.Options{}).Tenant(t.Context(), &review.TenantRequest{Namespace: atHome, Object: tenant})
			if v.Reason != want {
				t.Errorf("%+v: got %s, want %s: %s", tenant.Spec, v.Reason, want, v.Message)
			}
		}
	}
}

func TestEventMessage_StatesOutcome(t *testing.T) {
	for mode, want := range map[policy.Mode]string{
		policy.Deny: "Pod shop/", policy.Warn: "admitted with a warning: Pod shop/", policy.Audit: "admitted and audited: Pod shop/",
	} {
		w, req := shop()
		req.Mode, req.Pod.Spec.NodeSelector = mode, nil
		if v := evaluatePod(w, req); !strings.HasPrefix(v.EventMessage(), want) {
			t.Errorf("%s: %s", mode, v.EventMessage())
		}
	}
}

func TestNeighbours_DenialIgnoresAuditMode(t *testing.T) {
	w, req := shop()
	req.Pod.Metadata.Annotations = map[string]string{binaryaffinity.Annotation: `{"require_with_tag":["db"]}`}
	completed := review.Terms(req)
	if len(completed) == 0 {
		t.Fatal("the value has no terms")
	}
	req.Template = &review.Template{Owner: object(replicaSet, "web-7c"), Path: "spec.template"} // the terms are added to its Pods
	v := review.New(w.begin, w, review.Options{State: placed{oneNode()}}).Pod(t.Context(), req)
	if v.Reason != review.RequireUnsatisfied || v.Facts.Action != "Deny" {
		t.Errorf("%s with action %q: %s", v.Reason, v.Facts.Action, v.Message)
	}
}

// placed is a State with a fixed snapshot.
type placed struct{ *placement.Snapshot }

func (p placed) Read(f func(*placement.Snapshot)) bool { f(p.Snapshot); return true }

func (p placed) Live(context.Context, string) (*placement.Snapshot, error) {
	return p.Snapshot, nil
}

func oneNode() *placement.Snapshot {
	s := placement.NewSnapshot()
	s.SetNode(node("a", "dc1"))
	return s
}

func node(name, zone string) *corev1.Node {
	n := &corev1.Node{}
	n.Name, n.Labels = name, map[string]string{"zone": zone, "disk": "ssd", "kubernetes.io/hostname": name}
	return n
}

func TestTemplate_WarnsAboutFirstOfGroup(t *testing.T) {
	w, req := shop()
	req.Template = &review.Template{Owner: w.cached["ReplicaSet/web-7c"], Path: "spec.template"}
	req.Pod.Metadata.Annotations = map[string]string{binaryaffinity.Annotation: `{"require_with_tag":["web"]}`}
	for _, alone := range []bool{false, true} {
		if alone {
			req.Pod.Metadata.Labels = map[string]string{binaryaffinity.TagPrefix + "web": "true"}
		}
		v := review.New(w.begin, w, review.Options{State: placed{oneNode()}}).Template(t.Context(), req)
		if warned := strings.Contains(strings.Join(v.Warnings, "\n"), "it requires its own tag web"); warned != alone {
			t.Errorf("bears its own tag %v: %q", alone, v.Warnings)
		}
	}
}

func TestClass_WarnsIfNoNodeMatches(t *testing.T) {
	w := tenantWorld()
	reviewer := review.New(w.begin, w, review.Options{Nodes: func() []*corev1.Node { return []*corev1.Node{node("a", "dc1")} }})
	for zone, warned := range map[string]bool{"dc1": false, "dc9": true} {
		v := reviewer.Class(t.Context(), &review.ClassRequest{Object: simple(zone)})
		if !v.Admits() || (len(v.Warnings) == 1 && strings.Contains(v.Warnings[0], "has no nodes, so its Pods stay Pending; set scalesFromZero")) != warned {
			t.Errorf("%s: %s %q", zone, v.Kind, v.Warnings)
		}
	}
}

type releasesOf []*lineage.Object

func (r releasesOf) Releases([]string) []*lineage.Object { return r }

type noSubtenants struct{}

func (noSubtenants) Subtenants(context.Context, string, int) ([]string, int, error) {
	return nil, 0, nil
}

func TestTenant_DeletionWarnsAboutReleases(t *testing.T) {
	w := tenantWorld()
	old := &review.Tenant{}
	old.Name = "acme"
	for _, used := range []bool{false, true} {
		options := review.Options{Subtenants: noSubtenants{}, Releases: releasesOf{}}
		if used {
			options.Releases = releasesOf{release("web", "dc1")}
		}
		v := review.New(w.begin, w, options).Tenant(t.Context(), &review.TenantRequest{Namespace: "tenant-root", Old: old})
		if !v.Admits() || (len(v.Warnings) == 1 && strings.Contains(v.Warnings[0], "it is in use")) != used {
			t.Errorf("used %v: %s %q", used, v.Kind, v.Warnings)
		}
	}
}

func TestBinary_RefuseWeights(t *testing.T) {
	w, req := shop()
	req.Pod.Metadata.Annotations = map[string]string{binaryaffinity.Annotation: `{"db":5}`}
	req.Template = &review.Template{Owner: w.cached["ReplicaSet/web-7c"], Path: "spec.template"}
	if v := evaluatePod(w, req); !v.Admits() || v.Facts.Weighted == nil || len(v.Warnings) != 1 {
		t.Errorf("%s: %q", v.Reason, v.Warnings)
	}
	v := review.New(w.begin, w, review.Options{Binary: policy.Binary{RefuseWeights: true}}).Pod(t.Context(), req)
	if v.Reason != review.BinaryMalformed || v.Code != 400 || !strings.Contains(v.Message, `weights are not allowed in this cluster; write {"prefer_with_tag":["db"]}`) {
		t.Errorf("%s %d: %s", v.Reason, v.Code, v.Message)
	}

	asks(t, req, `{"prefer_with_tag":["db"]}`)
	if v := review.New(w.begin, w, review.Options{Binary: policy.Binary{RefuseWeights: true}}).Pod(t.Context(), req); !v.Admits() {
		t.Errorf("a value without weights is denied: %s", v.Message)
	}
}
