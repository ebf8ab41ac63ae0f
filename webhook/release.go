package webhook

import (
	"context"
	"errors"
	"net/http"

	"github.com/go-json-experiment/json"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	releases      = resource{Group: "helm.toolkit.fluxcd.io", Version: "v2", Resource: "helmreleases"}
	errNotRelease = errors.New("only helmreleases are judged here, on CREATE and UPDATE")
)

// MutateRelease is MutateReleaseInMode for deny mode.
func MutateRelease(config Config) http.Handler { return MutateReleaseInMode(config, policy.Deny) }

// MutateReleaseInMode returns a handler that patches a HelmRelease with its derived class. If it
// cannot evaluate a request, it denies it in deny mode and admits it unchanged, with a warning, in
// warn and audit mode.
func MutateReleaseInMode(config Config, mode review.Mode) http.Handler {
	return newHandler(&config, unlessDeny(mode, alwaysFailOpen), judging(func(ctx context.Context, req *request[review.HelmRelease]) (response, error) {
		asked, err := releaseRequest(req, mode)
		if err != nil {
			return response{}, err
		}
		return patched(&config, req.UID, config.Reviewer.CompleteRelease(ctx, asked)), nil
	}))
}

// ValidateRelease is ValidateReleaseInMode for deny mode.
func ValidateRelease(config Config) http.Handler { return ValidateReleaseInMode(config, policy.Deny) }

// ValidateReleaseInMode returns a handler that validates the class of a HelmRelease. If it cannot
// evaluate a request, it denies it in deny mode and admits it with a warning in warn and audit mode.
func ValidateReleaseInMode(config Config, mode review.Mode) http.Handler {
	return newHandler(&config, unlessDeny(mode, alwaysFailOpen), judging(telling(&config, releases.Resource, func(ctx context.Context, req *request[review.HelmRelease]) (review.Verdict, error) {
		asked, err := releaseRequest(req, mode)
		if err != nil {
			return review.Verdict{}, err
		}
		return config.Reviewer.Release(ctx, asked), nil
	})))
}

// RefuseTouch refuses whatever it is asked. The API server asks here about what the server's own
// account sends of a release beyond a touch, which the server never does.
func RefuseTouch(config Config) http.Handler {
	return newHandler(&config, nil, judging(func(_ context.Context, req *request[struct{}]) (response, error) {
		config.Log.Info("WARNING: the server's account sent more of a release than a touch", "uid", req.UID, "namespace", req.Namespace)
		return refuse(req.UID, http.StatusForbidden, metav1.StatusReasonForbidden,
			"the affinity webhook changes of a HelmRelease only the annotation by which it is derived anew"), nil
	}))
}

func releaseRequest(req *request[review.HelmRelease], mode review.Mode) (*review.ReleaseRequest, error) {
	if !req.of(releases) || !req.stores() {
		return nil, errNotRelease
	}
	object, old := req.objects()
	return &review.ReleaseRequest{Namespace: req.Namespace, Object: object, Old: old, DryRun: req.DryRun, Mode: mode}, nil
}

// patched is an answer that lets the object pass with a patch.
func patched(config *Config, uid types.UID, ops []review.PatchOp) response {
	answer := response{UID: uid, Allowed: true}
	if len(ops) == 0 {
		return answer
	}
	patch, err := json.Marshal(ops, json.Deterministic(true))
	if err != nil {
		config.Log.Error(err, "patch not made", "uid", uid)
		return answer
	}
	answer.Patch, answer.PatchType = patch, "JSONPatch"
	return answer
}
