package webhook

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/go-logr/logr"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Config is what the handlers work with.
type Config struct {
	Reviewer *review.Reviewer
	// Labels are the derived labels that are this server's to set on Pods.
	Labels   review.LabelSet
	Recorder Recorder
	Metrics  *Metrics
	Limits   Limits
	// Access decides how much of a preview a user is shown; nil: there are no previews.
	Access Access
	// Record, where it is set, is given a recording of each review of a Pod that can be answered
	// again; the Reviewer's reads are Overheard then. It must not block.
	Record func(*review.Recording)
	// Mark has each Pod that is created say that the server was asked of it: an admission
	// policy judges those that do not.
	Mark bool
	// Load is shared by all paths of a server; nil makes one for the path alone.
	Load *Load
	Log  logr.Logger
}

// Recorder hears of each verdict of a broken or unreadable contract, and apart from
// that of each that accepts a value with weights, unless it was a dry run, to make
// Events of it. It must not block: it is called within the
// review.
type Recorder interface {
	Record(verdict *review.Verdict)
	RecordWeights(verdict *review.Verdict)
}

var (
	pods       = resource{Version: "v1", Resource: "pods"}
	errNotAPod = errors.New("only pods are judged here, on CREATE and on an UPDATE of their scheduling gates or their binary value")
)

// ValidatePod answers with the verdict on the final Pod, in namespaces of the
// mode. The mode comes with the path, not from a read of the namespace: it is the
// one by which the API server selected this webhook, at this very moment.
func ValidatePod(config Config, mode review.Mode) http.Handler {
	return newHandler(&config, unlessDeny(mode, podFailurePolicy), previewing(&config, telling(&config, pods.Resource, func(ctx context.Context, req *request[review.Pod]) (review.Verdict, error) {
		if !req.of(pods) || req.Object == nil || req.Operation != opCreate && req.OldObject == nil {
			return review.Verdict{}, errNotAPod
		}
		asked := &review.Request{
			Namespace: req.Namespace, Pod: *req.Object, Creator: req.UserInfo, DryRun: req.DryRun, Mode: mode, Size: req.size,
			Now: req.Object.Metadata.NotBefore(time.Now()),
		}
		_, old := req.objects()
		switch {
		case req.Operation != opCreate && req.Operation != opUpdate:
			return review.Verdict{Kind: review.NotGoverned, Reason: review.Unchanged}, nil
		case config.Record == nil:
			return config.Reviewer.Judge(ctx, asked, old), nil
		}
		verdict, recording := config.Reviewer.Record(ctx, asked, old)
		if recording != nil {
			config.Record(recording)
		}
		return verdict, nil
	}), podDraft))
}

// podFailurePolicy applies in warn and audit namespaces. There, only a Pod with the binary
// affinity annotation fails closed, because it asked for that check. The chart registers the path
// twice, with failurePolicy Fail for those Pods and Ignore for all others, so the API server can
// decide when the server could not read the annotations.
func podFailurePolicy(request *requestSummary) failureAction {
	switch found, known := request.binaryAffinity(); {
	case found:
		return failClosed
	case known:
		return failOpen
	}
	return deferToCluster
}

// MutatePod is MutatePodInMode for deny mode.
func MutatePod(config Config) http.Handler { return MutatePodInMode(config, policy.Deny) }

// MutatePodInMode returns a handler that patches a new Pod with its derived labels and with the
// affinity terms of its binary affinity annotation. If it cannot evaluate a request, it denies it
// in deny mode and admits it unchanged, with a warning, in warn and audit mode.
func MutatePodInMode(config Config, mode review.Mode) http.Handler {
	return newHandler(&config, unlessDeny(mode, alwaysFailOpen), judging(func(ctx context.Context, req *request[review.Unfinished]) (response, error) {
		if !req.of(pods) || req.Object == nil || req.Operation != opCreate {
			return response{}, errNotAPod
		}
		asked := &review.Request{Namespace: req.Namespace, Pod: req.Object.Pod(), Creator: req.UserInfo, DryRun: req.DryRun, Mode: mode, Now: time.Now()}
		labels, warnings := config.Reviewer.DeriveLabels(ctx, asked, config.Labels)
		ops := append(review.Terms(asked), labels...)
		if config.Mark {
			ops = append(ops, review.Mark(asked)...)
		}
		answer := patched(&config, req.UID, ops)
		answer.Warnings = warnings
		return answer, nil
	}))
}
