package webhook

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file warns about bound volumes that a class cannot reach: when the class is injected into a
// Pod, and when a release, an application, a workload or an operator's resource changes its class. It also
// warns if a workload loses the toleration for the nodes of its volume.

// volumeCheckTimeout limits the check, which must never make a request miss its deadline.
const volumeCheckTimeout = 700 * time.Millisecond

// podClaims holds the claims of a Pod. Containers is declared only so that the decoder skips it quickly.
type podClaims struct {
	Spec struct {
		Volumes []struct {
			Claim *corev1.PersistentVolumeClaimVolumeSource `json:"persistentVolumeClaim"`
		} `json:"volumes"`
		Containers bounded.Unread `json:"containers"`
	} `json:"spec"`
}

const unreadVolumes = "the affinity webhook could not read the Pod's claims, volumes or StorageClasses"

// denyUnreadVolumes returns the response in deny mode for a Pod whose injection depends on volumes that could not be read.
// In standard mode, markPod makes such a Pod wait instead.
func denyUnreadVolumes(config *Config, req *request[review.Pod], err error) response {
	config.Log.Info("could not read the volumes of a Pod", "namespace", req.Namespace, "error", bounded.Shorten(err.Error(), maxErrorBytes))
	return denialResponse(req.UID, http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable, unreadVolumes+"; try again")
}

// warnAboutPodVolumes returns warnings for an injected Pod. A Pod without claims costs one search
// of the request body.
func warnAboutPodVolumes(ctx context.Context, config *Config, req *request[review.Pod], mutation *review.Mutation) []string {
	if mutation.IsWeakened {
		return []string{unreadVolumes + ", so its default class or its spread is only a preference; create the Pod again"}
	}

	isInjected := len(mutation.Classes) > 0
	if !isInjected || !bytes.Contains(req.body, []byte(`"persistentVolumeClaim"`)) {
		return nil
	}

	facts := mutation.Facts
	if facts.Top == nil && facts.Release == nil { // the Event needs an object
		facts.Top = summarize(req.body).eventTarget()
	}

	return checkVolumes(ctx, config, facts, func(ctx context.Context, check review.VolumeCheck) ([]volume.Conflict, error) {
		pod, err := decodeRequest[podClaims](req.body)
		if err != nil {
			return nil, err
		}
		var claims []string
		for _, each := range pod.Object.Spec.Volumes {
			if each.Claim != nil {
				claims = append(claims, each.Claim.ClaimName)
			}
		}
		return check.Claims(ctx, req.Namespace, claims, mutation.Classes)
	})
}

// warnAboutReleaseVolumes returns warnings for an admitted update that changes a release's class.
func warnAboutReleaseVolumes(ctx context.Context, config *Config, req *review.ReleaseRequest, verdict *review.Verdict) []string {
	class := verdict.Facts.Class()
	isUpdate := req.Old != nil
	movesToAnotherClass := isUpdate && class != "" && class != req.Old.Metadata.Labels[policy.ClassLabel]
	if !movesToAnotherClass || !verdict.Admits() {
		return nil
	}

	meta := &req.Object.Metadata
	facts := verdict.Facts
	facts.Release = &lineage.Object{GroupKind: lineage.HelmRelease, Namespace: req.Namespace, Name: meta.Name, UID: meta.UID}
	return checkVolumes(ctx, config, facts, func(ctx context.Context, check review.VolumeCheck) ([]volume.Conflict, error) {
		owner := lineage.Ref{GroupKind: lineage.HelmRelease, Namespace: req.Namespace, Name: meta.Name}
		return check.Owner(ctx, cmp.Or(req.Old.Spec.TargetNamespace, req.Namespace), owner, facts.Classes)
	})
}

// warnAboutWorkloadVolumes returns warnings for an update that changes the class annotation of a
// workload or of its Pod template, or that takes a toleration from its Pods.
func warnAboutWorkloadVolumes(ctx context.Context, config *Config, req *request[jsontext.Value], updated *review.Request, verdict *review.Verdict) []string {
	if req.Operation != opUpdate || req.OldObject == nil {
		return nil
	}
	hasClaims := len(updated.Pod.Spec.Claims) > 0
	mayNameClass := len(verdict.Facts.Classes) > 0 && bytes.Contains(req.body, []byte(`"`+policy.ClassAnnotation+`"`))
	if !hasClaims && !mayNameClass {
		return nil // the old object need not be decoded
	}

	old, err := oldTemplate(req, updated)
	if err != nil {
		return nil
	}
	facts := withEventOn(verdict.Facts, req.Resource, updated.Template.Owner)
	return checkVolumes(ctx, config, facts, func(ctx context.Context, check review.VolumeCheck) ([]volume.Conflict, error) {
		return check.Workload(ctx, old, updated, bindingClasses(&facts))
	})
}

// warnAboutResourceVolumes returns warnings for an operator's resource that names a new class.
func warnAboutResourceVolumes(ctx context.Context, config *Config, req *request[anyObject], object *lineage.Object, facts review.Facts) []string {
	if req.Operation != opUpdate || len(bindingClasses(&facts)) == 0 {
		return nil
	}
	facts.DryRun = req.DryRun
	return warnAboutOwnerVolumes(ctx, config, facts, req.Resource, object)
}

// bindingClasses returns the classes that the Pods of an owner get wherever their volumes are.
func bindingClasses(facts *review.Facts) []string {
	if facts.Injection != nil && facts.Injection.YieldsToVolumes {
		return nil
	}
	return facts.Classes
}

// warnAboutOwnerVolumes returns warnings about the volumes of the Pods that an object owns.
func warnAboutOwnerVolumes(ctx context.Context, config *Config, facts review.Facts, of resource, owner *lineage.Object) []string {
	return checkVolumes(ctx, config, withEventOn(facts, of, owner), func(ctx context.Context, check review.VolumeCheck) ([]volume.Conflict, error) {
		ref := lineage.Ref{GroupKind: owner.GroupKind, Namespace: owner.Namespace, Name: owner.Name}
		return check.Owner(ctx, owner.Namespace, ref, facts.Classes)
	})
}

// withEventOn returns facts for which an Event is recorded on owner, and not on its release.
func withEventOn(facts review.Facts, of resource, owner *lineage.Object) review.Facts {
	facts.Top = &verdict.Owner{APIVersion: of.Group + "/" + of.Version, Object: owner}
	facts.Release = nil
	return facts
}

// warnAboutApplicationVolumes returns warnings for an admitted update that changes an application's class. Its
// HelmRelease gets them too, but the application's author does not see that response.
func warnAboutApplicationVolumes(ctx context.Context, config *Config, req *request[review.Application], verdict *review.Verdict) []string {
	if req.Operation != opUpdate || !verdict.Admits() || len(verdict.Facts.Classes) == 0 {
		return nil
	}
	meta := &req.Object.Metadata
	application := &lineage.Object{GroupKind: schema.GroupKind{Group: req.Resource.Group, Kind: req.Object.Kind}, Namespace: req.Namespace, Name: meta.Name, UID: meta.UID}
	return warnAboutOwnerVolumes(ctx, config, verdict.Facts, req.Resource, application)
}

// checkVolumes runs find within a time limit, records an Event if it found a conflict, and returns
// the warnings. The Event is recorded on facts.Top or facts.Release, so each caller first makes sure that
// one of them is set.
func checkVolumes(ctx context.Context, config *Config, facts review.Facts, find func(context.Context, review.VolumeCheck) ([]volume.Conflict, error)) []string {
	if config.Volumes == nil {
		return nil
	}

	timeout := volumeCheckTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2) // leave time to send the response
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	conflicts, err := find(ctx, review.VolumeCheck{Reviewer: config.Reviewer, Volumes: config.Volumes})
	if err != nil {
		config.Log.Info("could not check whether the class can reach the volumes", "object", facts.Subject, "error", bounded.Shorten(err.Error(), maxErrorBytes))
	}

	verdict := review.VolumeVerdict(facts, conflicts, err, hidesNames(ctx))
	hasProblem := verdict.HasViolation()
	if hasProblem && !facts.DryRun {
		config.Recorder.Record(&verdict)
	}
	return verdict.Warnings
}
