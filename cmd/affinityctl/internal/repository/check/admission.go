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

// evaluateResource evaluates the kinds that have their own admission rules: classes, exemptions,
// Namespaces, Tenants, HelmReleases and applications. It returns false if there is no verdict to report.
func (c *checker) evaluateResource(ctx context.Context, document *manifest.Document) (*review.Verdict, bool, error) {
	if broken, err := validateAgainstCRD(ctx, document); broken != nil || err != nil {
		return broken, broken != nil, err
	}
	var verdict review.Verdict
	switch document.Object.GroupKind {
	case state.Namespace:
		invalid := validateNamespace(document.Object)
		return invalid, invalid != nil, nil
	case state.AffinityClass:
		class, err := decodeTyped[*v1alpha1.AffinityClass](document)
		if err != nil {
			return nil, false, err
		}
		verdict = c.Reviewer().Class(ctx, &review.ClassRequest{Object: class})
	case state.Tenant:
		tenant, err := decodeTyped[*tenantv1.Tenant](document)
		if err != nil {
			return nil, false, err
		}
		verdict = c.Reviewer().Tenant(ctx, &review.TenantRequest{Namespace: document.Object.Namespace, Object: tenant})
	case lineage.HelmRelease:
		req, err := c.releaseRequest(document)
		if err != nil {
			return nil, false, err
		}
		verdict = c.Told(document.Object.Namespace, func(r *review.Reviewer) review.Verdict { return c.evaluateRelease(ctx, r, req) })
	default:
		if !IsApplication(document.Object.GroupKind) {
			return nil, false, nil
		}
		asked := &review.ApplicationRequest{Namespace: document.Object.Namespace, Object: &review.Application{}}
		if err := json.Unmarshal(document.JSON, asked.Object); err != nil {
			return nil, false, errorAt(document, fmt.Errorf("%s: %w", document.Object, err))
		}
		verdict = c.Told(document.Object.Namespace, func(r *review.Reviewer) review.Verdict { return r.Application(ctx, asked) })
	}
	return &verdict, true, nil
}

// ApplicationDefinition is the Cozystack kind that maps a kind of application to a chart.
var ApplicationDefinition = schema.GroupKind{Group: v1alpha1.GroupVersion.Group, Kind: "ApplicationDefinition"}

// IsApplication reports whether a kind is a Cozystack application, for which Cozystack creates a
// HelmRelease.
func IsApplication(kind schema.GroupKind) bool {
	return kind.Group == state.Tenant.Group && kind != state.Tenant
}

// releaseRequest returns the admission request for a HelmRelease, in the mode of its namespace.
func (c *checker) releaseRequest(document *manifest.Document) (*review.ReleaseRequest, error) {
	req := &review.ReleaseRequest{Namespace: document.Object.Namespace, Object: &review.HelmRelease{}}
	req.Mode, _ = c.Mode(req.Namespace)
	if err := json.Unmarshal(document.JSON, req.Object); err != nil {
		return nil, errorAt(document, fmt.Errorf("%s: %w", document.Object, err))
	}
	return req, nil
}

// evaluateRelease returns the verdict on a HelmRelease. In warn and audit mode the server admits a
// release that it cannot evaluate. Here that means that something is missing from the input, which
// must not be reported as a success, so the Unknown verdict of deny mode is returned instead.
func (c *checker) evaluateRelease(ctx context.Context, reviewer *review.Reviewer, req *review.ReleaseRequest) review.Verdict {
	verdict := reviewer.Release(ctx, req)
	if !verdict.Admits() && c.isExcluded(req.Namespace) {
		return notGoverned(&verdict)
	}
	if verdict.Kind != review.Warned || verdict.Facts.Err == nil {
		return verdict
	}
	enforced := *req
	enforced.Mode = policy.Deny
	if strict := reviewer.Release(ctx, &enforced); strict.Kind == review.Unknown {
		return strict
	}
	return verdict
}

// decodeTyped decodes a document of a kind that package state knows.
func decodeTyped[T client.Object](document *manifest.Document) (T, error) {
	object, _, err := state.Lookup(document.Object.GroupKind).Decode(document.JSON, document.Object.Namespace)
	typed, _ := object.(T)
	if err != nil {
		err = errorAt(document, fmt.Errorf("%s: %w", document.Object, err))
	}
	return typed, err
}

// maxReleaseDepth limits the nesting of releases. It equals the hop limit of lineage.Trace.
const maxReleaseDepth = 16

// mutateReleases applies the mutating webhook to every HelmRelease among the documents. It repeats
// until nothing changes, because a nested release inherits its class from its parent.
func (c *checker) mutateReleases(ctx context.Context, documents []manifest.Document) error {
	for range maxReleaseDepth {
		changed := false
		for i := range documents {
			if documents[i].Object.GroupKind != lineage.HelmRelease {
				continue
			}
			did, err := c.mutateRelease(ctx, &documents[i])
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

func (c *checker) mutateRelease(ctx context.Context, document *manifest.Document) (bool, error) {
	req, err := c.releaseRequest(document)
	if err != nil {
		return false, err
	}
	ops := c.Able(req.Namespace).CompleteRelease(ctx, req)
	if len(ops) == 0 {
		ops = c.markAwaitingValues(ctx, req)
	}
	if len(ops) == 0 {
		return false, nil
	}
	if document.JSON, err = audit.Patched(document.JSON, ops); err != nil {
		return false, errorAt(document, fmt.Errorf("complete %s: %w", document.Object, err))
	}
	completed, err := c.releaseRequest(document)
	if err != nil {
		return false, err
	}
	document.Object.Labels, document.Object.Annotations = completed.Object.Metadata.Labels, completed.Object.Metadata.Annotations
	object, err := decodeTyped[client.Object](document)
	if err == nil {
		err = c.state.Set(state.HelmRelease, object)
	}
	return true, err
}

// markAwaitingValues marks a release whose class may come from a spec.valuesFrom source that is not in
// the input. The server does the same for a release created before its source, so that its Pods are not
// treated as having no class.
func (c *checker) markAwaitingValues(ctx context.Context, req *review.ReleaseRequest) []review.PatchOp {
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
