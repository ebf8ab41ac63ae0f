package audit

import (
	"fmt"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports denials under owners whose Pod template we cannot read, such as a per-node controller of an
// unknown kind. The Pods that they lack leave no other trace than the server's Events.

// recentDenial is longer than the longest delay between two attempts of a controller with the default rate limit.
const recentDenial = 17 * time.Minute

// addDeniedOwners reports each such owner for which the server has recently denied a Pod.
func (s *scan) addDeniedOwners() {
	for _, event := range s.scanner.denials {
		involved := &event.InvolvedObject
		object := Object{APIVersion: involved.APIVersion, Kind: involved.Kind, Namespace: event.Namespace, Name: involved.Name}
		kind := object.key().GroupKind
		isKnown := kind.Group == "" || kind == state.HelmRelease || workload.Path(kind) != "" || s.scanner.kinds.Custom.Has(kind)
		isRecent := s.evaluator.options.Now.Sub(event.LastTimestamp.Time) < recentDenial
		if isKnown || !isRecent || !violatesClass(review.Denied, review.Reason(event.Reason)) || !s.scanner.isListed(object.Namespace) {
			continue
		}
		advice := advise(fmt.Sprintf("the server denied one of its Pods at %s: %s", event.LastTimestamp.UTC().Format(time.RFC3339), event.Message),
			fix.Fix{Kind: fix.Correct, Actor: fix.User, Object: object.fixObject(), Text: "make the change that the denial names in its Pod template, unless that was done since"})
		problem := s.diagnosis.add(groupKey{namespace: object.Namespace}, PodsDenied, advice, object)
		problem.Workload, problem.Severity = object, SeverityWarning // it may have been fixed since
	}
}
