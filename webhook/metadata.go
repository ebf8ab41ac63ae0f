package webhook

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	exemptionResource = resource{Group: "cozystack.io", Version: "v1alpha1", Resource: "affinityexemptions"}
	errNotWrite       = errors.New("this path handles only CREATE and UPDATE")
)

// anyObject holds the fields that objects of all kinds have. Spec and Status are declared only so that the decoder
// skips them quickly.
type anyObject struct {
	Kind     string          `json:"kind"`
	Metadata review.Metadata `json:"metadata"`
	Spec     bounded.Unread  `json:"spec"`
	Status   bounded.Unread  `json:"status"`
}

// ValidateMetadata returns a handler that warns about the labels and annotations of any object that
// have no effect, about the class that an operator's resource names, and about an AffinityExemption that
// is wider than it seems. It never denies a request.
func ValidateMetadata(config Config) http.Handler {
	return newHandler(&config, alwaysFailOpen, newEndpoint(func(ctx context.Context, req *request[anyObject]) (response, error) {
		if !req.isCreateOrUpdate() {
			return response{}, errNotWrite
		}

		meta := &req.Object.Metadata
		object := &lineage.Object{
			GroupKind: schema.GroupKind{Group: req.Resource.Group, Kind: req.Object.Kind},
			Namespace: req.Namespace, Name: meta.Name, UID: meta.UID,
			Labels: meta.Labels, Annotations: meta.Annotations, Owners: meta.OwnerReferences,
		}
		mistakes := review.KeyMistakes(object)
		if req.isFor(exemptionResource) {
			exemption, err := decodeRequest[v1alpha1.AffinityExemption](req.body)
			if err != nil {
				return response{}, err
			}
			mistakes = append(mistakes, review.ExemptionMistakes(meta.Name, exemption.Object.Spec, time.Now())...)
		}

		resp := response{UID: req.UID, Allowed: true}
		for _, mistake := range mistakes {
			resp.Warnings = append(resp.Warnings, mistake.Warning())
		}
		if namesNewClass(req) {
			verdict := config.Reviewer.Resource(ctx, object)
			resp.Warnings = slices.Concat(resp.Warnings, verdict.Warnings, warnAboutResourceVolumes(ctx, &config, req, object, verdict.Facts))
		}
		return resp, nil
	}))
}

// namesNewClass reports whether a write sets or changes the class annotation of an operator's resource. Other
// handlers validate the classes of HelmReleases and applications.
func namesNewClass(req *request[anyObject]) bool {
	group := req.Resource.Group
	isClusterScoped := req.Namespace == ""
	hasOwnHandler := group == releaseResource.Group || group == applicationGroup
	if isClusterScoped || hasOwnHandler {
		return false
	}

	object, old := req.objects()
	class := object.Metadata.Annotations[policy.ClassAnnotation]
	isNew := old == nil || old.Metadata.Annotations[policy.ClassAnnotation] != class
	return class != "" && isNew
}
