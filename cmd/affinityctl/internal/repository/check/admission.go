package check

import (
	"context"
	"fmt"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file runs the admission webhooks on the objects that are not Pods. mutateReleases runs first, while the input
// is loaded, and gives each HelmRelease its class as the mutating webhook would. evaluateResource later returns the
// verdict of the validating webhook on each object.

// evaluateResource evaluates the kinds that have their own admission rules: classes, exemptions,
// Namespaces, Tenants, HelmReleases and applications. It returns nil if there is no verdict to report.
func (c *checker) evaluateResource(ctx context.Context, document *manifest.Document) (*review.Verdict, error) {
	malformed, err := ValidateAgainstCRD(ctx, document)
	if malformed != nil || err != nil {
		return malformed, err
	}

	namespace := document.Object.Namespace
	switch kind := document.Object.GroupKind; {
	case kind == state.Namespace:
		return validateNamespace(document.Object), nil

	case kind == state.AffinityClass:
		class, err := decodeTyped[*v1alpha1.AffinityClass](document)
		if err != nil {
			return nil, err
		}
		return new(c.Reviewer.Class(ctx, &review.ClassRequest{Object: class})), nil

	case kind == state.Tenant:
		tenant, err := decodeTyped[*tenantv1.Tenant](document)
		if err != nil {
			return nil, err
		}
		return new(c.Reviewer.Tenant(ctx, &review.TenantRequest{Namespace: namespace, Object: tenant})), nil

	case kind == lineage.HelmRelease:
		req, err := c.releaseRequest(document)
		if err != nil {
			return nil, err
		}
		// RunReview runs the review. If the namespace's Tenants could not be read, it turns a verdict that admits the
		// object into Unknown.
		return new(c.RunReview(namespace, func(r *review.Reviewer) review.Verdict { return askForValues(c.evaluateRelease(ctx, r, req)) })), nil

	case IsApplication(kind):
		req := &review.ApplicationRequest{Namespace: namespace, Object: &review.Application{}}
		if err := json.Unmarshal(document.JSON, req.Object); err != nil {
			return nil, document.WrapError(fmt.Errorf("%s: %w", document.Object, err))
		}
		return new(c.RunReview(namespace, func(r *review.Reviewer) review.Verdict { return r.Application(ctx, req) })), nil
	}
	return nil, nil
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
	req.Mode, _ = c.ModeOf(req.Namespace) // deny mode if the namespace is not governed
	if err := json.Unmarshal(document.JSON, req.Object); err != nil {
		return nil, document.WrapError(fmt.Errorf("%s: %w", document.Object, err))
	}
	return req, nil
}

// evaluateRelease returns the verdict on a HelmRelease. In warn and audit mode the server admits a
// release that it cannot evaluate. In a check, that means that something is missing from the input, which
// must not be reported as a success. So evaluateRelease returns the Unknown verdict of deny mode instead.
func (c *checker) evaluateRelease(ctx context.Context, reviewer *review.Reviewer, req *review.ReleaseRequest) review.Verdict {
	verdict := reviewer.Release(ctx, req)
	if !verdict.Admits() && c.isExcluded(req.Namespace) { // the API server would not call the webhook
		return notGoverned(&verdict)
	}
	wasAdmittedUnevaluated := verdict.Kind == review.Warned && verdict.Facts.Err != nil
	if !wasAdmittedUnevaluated {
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
		err = document.WrapError(fmt.Errorf("%s: %w", document.Object, err))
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
			mutated, err := c.mutateRelease(ctx, &documents[i])
			if err != nil {
				return err
			}
			changed = changed || mutated
		}
		if !changed {
			break
		}
	}
	return nil
}

// mutateRelease applies the mutating webhook to a HelmRelease, in the document and in the State. It reports
// whether the release changed.
func (c *checker) mutateRelease(ctx context.Context, document *manifest.Document) (bool, error) {
	req, err := c.releaseRequest(document)
	if err != nil {
		return false, err
	}

	// ReviewerFor returns the Reviewer for the namespace. CompleteRelease returns the patch of the mutating webhook.
	patch := c.ReviewerFor(req.Namespace).CompleteRelease(ctx, req)
	if len(patch) == 0 {
		patch = c.awaitValuesPatch(ctx, req)
	}
	if len(patch) == 0 {
		return false, nil
	}

	document.JSON, err = podrequest.Patched(document.JSON, patch)
	if err != nil {
		return false, document.WrapError(fmt.Errorf("complete %s: %w", document.Object, err))
	}

	// The owner index and the State must see the patched release too.
	patched, err := c.releaseRequest(document)
	if err != nil {
		return false, err
	}
	document.Object.Labels = patched.Object.Metadata.Labels
	document.Object.Annotations = patched.Object.Metadata.Annotations

	object, err := decodeTyped[client.Object](document)
	if err != nil {
		return true, err
	}
	return true, c.state.Set(state.HelmRelease, object)
}

// awaitValuesPatch returns a patch that marks a release whose class may come from a spec.valuesFrom source
// that is not in the input, or nil. The server does the same for a release created before its source, so
// that its Pods are not treated as having no class.
func (c *checker) awaitValuesPatch(ctx context.Context, req *review.ReleaseRequest) []review.PatchOp {
	annotations := req.Object.Metadata.Annotations
	derived := policy.ReadDerived(req.Object.Metadata.Labels, annotations)
	if derived.Class != "" || derived.Awaited() { // the release has its class, or is marked already
		return nil
	}
	// ClassFromValues looks for a class in the sources of spec.valuesFrom. Only its error matters here.
	if _, err := c.ReviewerFor(req.Namespace).ClassFromValues(ctx, req); err == nil {
		return nil // every source could be read
	}

	// The annotation says where the class of a release comes from, and policy.FromValuesFrom is the value "valuesFrom". On a
	// release without a class, it means that the class is not known yet; see policy.Derived.Awaited.
	annotations = labels.Merge(annotations, labels.Set{policy.SourceAnnotation: string(policy.FromValuesFrom)})
	return []review.PatchOp{{Op: "add", Path: "/metadata/annotations", Value: annotations}}
}
