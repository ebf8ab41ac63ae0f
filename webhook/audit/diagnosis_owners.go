package audit

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports denials under owners whose Pod template we cannot read, such as a per-node controller of an
// unknown kind, and denials of Pods without an owner. Those Pods leave no other trace than the server's Events.

// recentDenial is longer than the longest delay between two attempts of a controller with the default rate limit.
const recentDenial = 17 * time.Minute

// addDeniedOwners reports each such owner for which the server has recently denied a Pod.
func (s *scan) addDeniedOwners() {
	for _, event := range s.scanner.denials {
		involved := &event.InvolvedObject
		object := Object{APIVersion: involved.APIVersion, Kind: involved.Kind, Namespace: event.Namespace, Name: involved.Name}
		kind := object.key().GroupKind
		isKnown := kind.Group == "" || kind == state.HelmRelease || workload.Path(kind) != "" || s.scanner.kinds.Custom.Has(kind)
		if isKnown || !s.isRecentViolation(event) {
			continue
		}
		advice := advise(fmt.Sprintf("the server denied one of its Pods at %s: %s", event.LastTimestamp.UTC().Format(time.RFC3339), event.Message),
			fix.Fix{Kind: fix.Correct, Actor: fix.User, Object: object.fixObject(), Text: "make the change that the denial names in its Pod template, unless that was done since"})
		problem := s.diagnosis.add(groupKey{namespace: object.Namespace}, PodsDenied, advice, object)
		problem.Workload, problem.Severity = object, SeverityWarning // it may have been fixed since
	}
}

// addDeniedPods adds a note for each namespace in which the server has recently denied Pods without an owner,
// such as the helpers of a volume provisioner. It is only a note, because nothing shows whether such a Pod is
// still wanted.
func (s *scan) addDeniedPods() {
	byNamespace := map[string][]Object{}
	for _, event := range s.scanner.denials {
		pod := Object{APIVersion: "v1", Kind: event.InvolvedObject.Kind, Namespace: event.Namespace, Name: event.InvolvedObject.Name}
		existsNow := s.records[pod.key()] != nil
		if pod.Kind == state.Pod.Kind && !existsNow && s.isRecentViolation(event) {
			byNamespace[pod.Namespace] = append(byNamespace[pod.Namespace], pod)
		}
	}
	for namespace, pods := range byNamespace {
		slices.SortFunc(pods, func(a, b Object) int { return cmp.Compare(a.Name, b.Name) })
		problem := "the server recently denied it, and it has no owner that would show the failure"
		if len(pods) > 1 {
			problem += "; the same applies to " + describeObjects(pods[1:])
		}
		inspect := fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: "read the denial and its fix"}
		if len(content.IsDNS1123Label(namespace)) == 0 {
			inspect.Command = "affinityctl denials -n " + namespace
		}
		s.diagnosis.add(groupKey{namespace: namespace}, PodsDenied, advise(problem, inspect), pods...).Severity = SeverityNote
	}
}

// isRecentViolation reports whether an Event of a scanned namespace is about a recent denial for a class or fence.
func (s *scan) isRecentViolation(event *corev1.Event) bool {
	isRecent := s.evaluator.options.Now.Sub(event.LastTimestamp.Time) < recentDenial
	return isRecent && violatesClass(review.Denied, review.Reason(event.Reason)) && s.scanner.isListed(event.Namespace)
}
