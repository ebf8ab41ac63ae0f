package check

import (
	"context"
	"fmt"
	"maps"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ofAdmission judges what has rules of its own; false for any other kind.
func (c *checker) ofAdmission(ctx context.Context, document *manifest.Document) (*review.Verdict, bool, error) {
	if broken, err := form(ctx, document); broken != nil || err != nil {
		return broken, broken != nil, err
	}
	var verdict review.Verdict
	switch document.Object.GroupKind {
	case state.AffinityClass:
		class, err := read[*v1alpha1.AffinityClass](document)
		if err != nil {
			return nil, false, err
		}
		verdict = c.Reviewer().Class(ctx, &review.ClassRequest{Object: class})
	case state.Tenant:
		tenant, err := read[*tenantv1.Tenant](document)
		if err != nil {
			return nil, false, err
		}
		verdict = c.Reviewer().Tenant(ctx, &review.TenantRequest{Namespace: document.Object.Namespace, Object: tenant})
	case lineage.HelmRelease:
		req, err := releaseRequest(document)
		if err != nil {
			return nil, false, err
		}
		verdict = c.Told(document.Object.Namespace, func(r *review.Reviewer) review.Verdict { return r.Release(ctx, req) })
	default:
		if !IsApplication(document.Object.GroupKind) {
			return nil, false, nil
		}
		asked := &review.ApplicationRequest{Namespace: document.Object.Namespace, Object: &review.Application{}}
		if err := json.Unmarshal(document.JSON, asked.Object); err != nil {
			return nil, false, at(document, fmt.Errorf("%s: %w", document.Object, err))
		}
		verdict = c.Told(document.Object.Namespace, func(r *review.Reviewer) review.Verdict { return r.Application(ctx, asked) })
	}
	return &verdict, true, nil
}

// ApplicationDefinition is the kind by which Cozystack says of which chart the releases of a
// kind of application are.
var ApplicationDefinition = schema.GroupKind{Group: v1alpha1.GroupVersion.Group, Kind: "ApplicationDefinition"}

// IsApplication says whether a kind is one of the platform's applications, of which it
// makes releases.
func IsApplication(kind schema.GroupKind) bool {
	return kind.Group == state.Tenant.Group && kind != state.Tenant
}

func releaseRequest(document *manifest.Document) (*review.ReleaseRequest, error) {
	req := &review.ReleaseRequest{Namespace: document.Object.Namespace, Object: &review.HelmRelease{}}
	if err := json.Unmarshal(document.JSON, req.Object); err != nil {
		return nil, at(document, fmt.Errorf("%s: %w", document.Object, err))
	}
	return req, nil
}

// read is the object of a document whose kind a State reads.
func read[T client.Object](document *manifest.Document) (T, error) {
	object, _, err := state.Lookup(document.Object.GroupKind).Decode(document.JSON, document.Object.Namespace)
	typed, _ := object.(T)
	if err != nil {
		err = at(document, fmt.Errorf("%s: %w", document.Object, err))
	}
	return typed, err
}

// deepest is how many releases may stand above one another: a walk goes no further.
const deepest = 16

// complete gives every release of the documents what the server would give it, those
// that are part of another one after it.
func (c *checker) complete(ctx context.Context, documents []manifest.Document) error {
	for range deepest {
		changed := false
		for i := range documents {
			if documents[i].Object.GroupKind != lineage.HelmRelease {
				continue
			}
			did, err := c.completeOne(ctx, &documents[i])
			if err != nil {
				return err
			}
			changed = changed || did
		}
		if !changed {
			break
		}
	}
	return nil
}

func (c *checker) completeOne(ctx context.Context, document *manifest.Document) (bool, error) {
	req, err := releaseRequest(document)
	if err != nil {
		return false, err
	}
	ops := c.Able(req.Namespace).CompleteRelease(ctx, req)
	if len(ops) == 0 {
		ops = c.awaited(ctx, req)
	}
	if len(ops) == 0 {
		return false, nil
	}
	if document.JSON, err = audit.Patched(document.JSON, ops); err != nil {
		return false, at(document, fmt.Errorf("complete %s: %w", document.Object, err))
	}
	completed, err := releaseRequest(document)
	if err != nil {
		return false, err
	}
	document.Object.Labels, document.Object.Annotations = completed.Object.Metadata.Labels, completed.Object.Metadata.Annotations
	object, err := read[client.Object](document)
	if err == nil {
		err = c.state.Set(state.HelmRelease, object)
	}
	return true, err
}

// awaited marks a release that may name its class in what was not given, as the server marks one
// that comes before what it takes its values from: its Pods are not those of a release without a
// class.
func (c *checker) awaited(ctx context.Context, req *review.ReleaseRequest) []review.PatchOp {
	marked := maps.Clone(req.Object.Metadata.Annotations)
	if known := policy.ReadDerived(req.Object.Metadata.Labels, marked); known.Class != "" || known.Awaited() {
		return nil
	}
	if _, err := c.Able(req.Namespace).Taken(ctx, req); err == nil {
		return nil
	}
	if marked == nil {
		marked = map[string]string{}
	}
	marked[policy.SourceAnnotation] = string(policy.Taken)
	return []review.PatchOp{{Op: "add", Path: "/metadata/annotations", Value: marked}}
}
