package webhook

import (
	"context"
	"net/http"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file decides, outside deny mode, on a Pod that the server could not evaluate.
//
// The chart registers each path twice: once to fail closed, for the Pods that need a verdict, and once to fail open. The
// server cannot see which entry has called it. If it responds with an HTTP error, the API server applies the right one.

// podFailurePolicy returns the failurePolicy of a path for Pods. It applies otherwise where Pods do not wait for the server.
//
// A Pod that cannot be decoded is denied in every mode, because its author could use that to skip every check.
func podFailurePolicy(config *Config, otherwise failurePolicy) failurePolicy {
	return func(f *failure, request *requestSummary) failureAction {
		switch {
		case f.isCausedByObject():
			return failClosed
		case config.mayWait(request.Namespace):
			return deferToCluster
		}
		return otherwise(f, request)
	}
}

// failClosedForBinaryAffinity is a failurePolicy that denies only a Pod with the binary affinity annotation, because
// that Pod asked for the check.
func failClosedForBinaryAffinity(_ *failure, request *requestSummary) failureAction {
	isAnnotated, annotationsWereRead := request.binaryAffinity()
	switch {
	case isAnnotated:
		return failClosed
	case annotationsWereRead:
		return failOpen
	}
	return deferToCluster
}

// actionAfterFailedRead says what happens to a Pod that a verdict admits although a read has failed. In standard mode,
// a marked Pod must not be admitted unvalidated. An unmarked one has passed the chart's admission policy, so the server
// may need it. For any other verdict, the result is failOpen.
func actionAfterFailedRead(ctx context.Context, config *Config, mode review.Mode, req *request[review.Pod], v *review.Verdict) failureAction {
	if !v.Reason.IsFailedRead() || !v.Admits() || mode.Enforces() || !config.mayWait(req.Namespace) {
		return failOpen
	}
	pod, old := req.objects()
	if isMarked := review.IsMarked(pod) || old != nil && review.IsMarked(old); !isMarked {
		return failOpen
	}

	namespaceMode, isModeKnown := config.Reviewer.CachedMode(ctx, req.Namespace)
	switch {
	case isModeKnown && namespaceMode != policy.Standard:
		return failOpen
	case !isModeKnown || mayBeFromVelero(pod): // the API server knows the namespace's labels, and whether an admin sent the Pod
		return deferToCluster
	}
	return failClosed
}

// mayBeFromVelero reports whether a Pod has a sign by which the chart's template isFromVelero knows the Pods of Velero.
func mayBeFromVelero(pod *review.Pod) bool {
	_, isRestored := pod.Metadata.Labels[affinityclass.RestoreLabel]
	return isRestored || slices.ContainsFunc(pod.Metadata.OwnerReferences, func(owner metav1.OwnerReference) bool {
		return strings.HasPrefix(owner.APIVersion, "velero.io/")
	})
}

// denyForFailedRead turns a verdict that admits a Pod despite a failed read into a denial.
func denyForFailedRead(v review.Verdict) review.Verdict {
	v.Warnings = nil
	return v.Deny(&verdict.Denial{
		Kind: review.Unknown, Reason: v.Reason, Code: http.StatusServiceUnavailable,
		Problem: "its owners, its class or its node could not be read", Fixes: verdict.Retry(), Err: v.Facts.Err,
	})
}
