package evaluate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file computes the verdict on one Pod or template. Each function in this list calls the next:
//
//  1. Verdict is the entry point. Afterwards, it applies the settings for the whole cluster (applyClusterSettings).
//  2. verdictInMode chooses what to review: the creation of the Pod, or the removal of its scheduling gates.
//  3. VerdictOnCreation adds the checks that admission does not make, such as that for invalid labels.
//  4. evaluate calls the Reviewer, which is the code that the server runs.
//
// The Reviewer usually reads with the credentials of the user of affinityctl, and those differ from the server's.
// requestSeenByServer handles a read that only the server is denied, and localVerdict one that fails only here.

// Verdict returns the verdict that admission would give in the namespace's mode. If a read fails,
// the verdict is Unknown and its message is the API server's error, because the cause is usually the
// caller's own RBAC permissions.
//
// The Pod is evaluated as it would be after injection. An existing Pod is evaluated like its
// replacement, which does not inherit what was injected earlier. The exception is an existing Pod with
// scheduling gates: it is evaluated as it is, as the server will when the last gate is removed.
//
// Verdict sets fields of the request, as evaluate describes, so the caller must copy a request that is shared.
func (e *Evaluator) Verdict(ctx context.Context, request *review.Request) review.Verdict {
	v := e.verdictInMode(ctx, request)
	if v.Reason == review.RestoreWaits { // that holds under any settings
		return v
	}
	return e.applyClusterSettings(ctx, request, v)
}

// RankOf orders verdicts by severity. A worse verdict has a higher rank.
func RankOf(v *review.Verdict) review.Rank { return review.RankOf(v.Kind, v.Message) }

// verdictInMode returns the verdict in the mode of the request's namespace. For an existing Pod with scheduling
// gates, that is the verdict on the update that removes them.
func (e *Evaluator) verdictInMode(ctx context.Context, request *review.Request) review.Verdict {
	if !podrequest.IsGated(request) {
		return e.VerdictOnCreation(ctx, request)
	}

	request.Mode = e.requestMode(request)
	ungated := *request
	ungated.Now = e.Now
	ungated.BeforeMutation = false
	if affinityclass.HasRestoreGate(request.Pod.Metadata.Labels, request.Pod.Spec.SchedulingGates) {
		return e.verdictOnWaitingPod(ctx, &ungated)
	}

	ungated.Pod.Spec.SchedulingGates = nil
	v := e.RunReview(request.Namespace, func(r *review.Reviewer) review.Verdict { return r.Update(ctx, &ungated, &request.Pod) })
	v.Code = verdict.CodeForUpdate(v.Code)
	return e.localVerdict(v)
}

// verdictOnWaitingPod returns what a restored Pod waits for.
func (e *Evaluator) verdictOnWaitingPod(ctx context.Context, request *review.Request) review.Verdict {
	v := e.RunReview(request.Namespace, func(r *review.Reviewer) review.Verdict {
		_, v := r.Ungate(ctx, request, nil)
		return v
	})
	if err := v.Facts.Err; err != nil && !e.readFailsOnServer(err) {
		return v.Deny(&verdict.Denial{Kind: v.Kind, Reason: v.Reason, Err: err,
			Problem: "the restored Pod waits, and the cause could not be determined: " + err.Error(),
			Fixes:   []fix.Fix{{Kind: fix.Inspect, Actor: fix.User, Text: "read the Pod's Events"}}})

	}
	return v
}

// VerdictOnCreation returns the verdict on a new Pod, even if it has scheduling gates. Unlike Verdict, it does not
// call applyClusterSettings.
func (e *Evaluator) VerdictOnCreation(ctx context.Context, request *review.Request) review.Verdict {
	v := e.evaluate(ctx, request)
	if unknown, found := findInvalidLabel(e.State, request, &v); found {
		return unknown
	}

	// Another admission plugin may change the Pod because of a Namespace annotation. A dry run would show whether it
	// does. Without one, only a warning is possible. An existing Pod has passed through those plugins already.
	pluginsAreUntested := e.DryRuns == nil && !request.Stored
	if pluginsAreUntested && v.Kind != review.NotGoverned {
		if notes := e.State.AdmissionNotes(request.Namespace); len(notes) > 0 {
			v.Warnings = slices.Concat(notes, v.Warnings)
		}
	}

	if v.Facts.Injection != nil {
		return e.checkInjectionExemptions(ctx, request, v)
	}

	// A new Pod would not be injected. An existing Pod may pass only because of an earlier injection, which its
	// replacement would then lack. Evaluate it without that injection too, and return the worse verdict.
	original := podrequest.WithoutPastInjection(request)
	if original == nil || !v.Admits() {
		return v
	}
	withoutInjection := e.evaluate(ctx, original)
	if RankOf(&withoutInjection) > RankOf(&v) {
		return withoutInjection
	}
	return v
}

// evaluate reviews the creation of the request's Pod, and applies the exemptions that may cover it. It first sets
// the Mode, BeforeMutation, UntrustedRecord, Now and Creator of the request in place.
func (e *Evaluator) evaluate(ctx context.Context, request *review.Request) review.Verdict {
	// If the namespace's Tenants could not be read, start again with the Evaluator that ignores Tenants.
	startAgain := func(tenantless *Evaluator) review.Verdict { return tenantless.evaluate(ctx, request) }
	if v, ok := e.verdictWithoutTenants(request.Namespace, startAgain); ok {
		return v
	}

	request.Mode = e.requestMode(request)
	request.BeforeMutation = true
	request.UntrustedRecord = true
	request.Now = e.Now
	request.Creator.Username = e.Options.Creator

	// The inventory gives the creator a group, system:nodes, only if the Pod looks like a mirror Pod. The Reviewer
	// then skips the Pod. In a restricted namespace, remove the group, so that the Pod is evaluated like any other.
	looksLikeMirrorPod := request.Creator.Groups != nil
	if looksLikeMirrorPod && e.State.Policy().NamespacePolicy(request.Namespace).Restricted {
		request.Creator.Groups = nil // a tenant can forge everything that identifies a mirror Pod
	}

	v := e.localVerdict(e.Reviewer.Pod(ctx, e.requestSeenByServer(request)))
	if v.Kind == review.Denied {
		return e.checkExemptions(ctx, request, v)
	}

	// A review without a creator applies no exemption. Infer the creator from the Pod's controller.
	if !e.hasExplicitCreator() {
		v, _ = e.applyRunningExemption(request, v) // exempt Pods get no warning in warn or audit mode either
	}
	return v
}

// requestSeenByServer converts a request for a template whose kind the server may not read into a
// request for a Pod of that template. Otherwise the owner walk would start at the workload and skip
// the read that fails on the server. Other requests are returned unchanged.
func (e *Evaluator) requestSeenByServer(request *review.Request) *review.Request {
	if request.Template == nil || request.ReservedNodesOnly {
		return request
	}
	owner := request.Template.Owner
	serverMayReadOwner := e.Options.CheckOwnerKind == nil || e.Options.CheckOwnerKind(owner.GroupKind) == nil
	if serverMayReadOwner {
		return request
	}

	sent := &review.Request{
		Namespace:       request.Namespace,
		Pod:             request.Pod,
		Mode:            request.Mode,
		Now:             request.Now,
		Creator:         request.Creator,
		Devices:         request.Devices,
		BeforeMutation:  true,
		UntrustedRecord: request.UntrustedRecord,
	}
	sent.Pod.Metadata.GenerateName = owner.Name + "-"
	sent.Pod.Metadata.OwnerReferences = []metav1.OwnerReference{{ // the owner is never read, so any version and UID will do
		APIVersion: owner.WithVersion("v1").GroupVersion().String(),
		Kind:       owner.Kind,
		Name:       owner.Name,
		UID:        cmp.Or(owner.UID, "new"),
		Controller: new(true),
	}}
	return sent
}

// localVerdict rewrites a verdict that rests on a failed read. The Reviewer words its verdicts as if the server had
// made the read, but here the cause is usually the caller's own RBAC permissions. The result is Unknown, and its
// message is the error. An admission that the server would grant too is kept; see failedLocally.
func (e *Evaluator) localVerdict(v review.Verdict) review.Verdict {
	// ClassUnreadable without an error means that the Pod is pinned to a node that the Reviewer does not know.
	// If the Nodes could not be read, that failure is the cause, so attach it.
	if v.Reason == review.ClassUnreadable && v.Facts.Err == nil {
		if unread := e.UnreadNodes(); unread != nil && !errors.Is(unread, state.ErrNotInFiles) {
			v.Facts.Err = fmt.Errorf("%s: %w", v.Problem, unread)
		}
	}

	if e.failedLocally(&v) {
		v.Kind = review.Unknown
		// The last v.Repeated warnings only repeat the message, which is replaced below.
		v.Warnings = v.Warnings[:len(v.Warnings)-v.Repeated]
		v.Repeated = 0
	}

	if v.Kind == review.Unknown && v.Facts.Err != nil {
		v.Message = v.Facts.Err.Error()
		v.Problem = v.Message
		if !e.readFailsOnServer(v.Facts.Err) {
			v.Fixes = nil // they assume that the server's read failed
		}
	}
	return v
}

// readFailsOnServer reports whether a read that failed with err is known to fail on the server too. That is so if
// the server lacks the permission (a RefusalError), or if this code runs inside the server.
func (e *Evaluator) readFailsOnServer(err error) bool {
	_, refused := errors.AsType[owners.RefusalError](err)
	return refused || e.InServer
}

// failedLocally reports whether a verdict admits a Pod despite a read that failed here but may
// succeed on the server. The Pod was not evaluated, so the verdict must not be reported as the server's.
func (e *Evaluator) failedLocally(v *review.Verdict) bool {
	if v.Kind != review.Warned || v.Facts.Err == nil {
		return false
	}
	if v.Reason == review.OwnerForbidden {
		kindIsNotServed := errors.Is(v.Facts.Err, lineage.ErrNoKind) // so the server cannot read it either
		return !e.readFailsOnServer(v.Facts.Err) && !kindIsNotServed
	}
	return v.Reason.IsFailedRead()
}

// applyClusterSettings revises v, the verdict that a Pod has in the mode of its namespace. It models two values of
// the Helm chart that change which Pods the API server sends to the webhook: platformNamespaces.all and reservedNodes.
func (e *Evaluator) applyClusterSettings(ctx context.Context, request *review.Request, v review.Verdict) review.Verdict {
	isNodeAgent := podrequest.IsNodeAgent(request)
	skipped := review.Verdict{
		Kind:   review.NotGoverned,
		Reason: review.NodeAgent,
		Facts:  review.Facts{Subject: v.Facts.Subject, Release: v.Facts.Release, Ignored: v.Facts.Ignored},
	}

	// 1. platformNamespaces.all governs the namespaces without a label, but skips their node agents, which are the
	// Pods of DaemonSets with hostNetwork or a hostPath volume. That holds in every mode, so only an adoption, which
	// sets the label, changes it.
	if isNodeAgent && e.Settings(request.Namespace).Unlabelled && !e.Adoption {
		isTemplate := request.Template != nil
		satisfiesClass := v.Reason == review.ContractKept
		if isTemplate && satisfiesClass {
			return v // a class that the DaemonSet names still reaches its template
		}
		reachesReservedNodes := v.Reason == review.ClassReserved
		if isTemplate && reachesReservedNodes && e.hasItsClasses(request.Pod, &v) {
			return review.Verdict{Kind: review.Allowed, Reason: review.ContractKept, Facts: v.Facts} // no reservation applies
		}
		if e.lacksNamedClass(request, &v) {
			return warnOfAgentClass(v)
		}
		return skipped
	}

	// 2. reservedNodes adds a second review in the namespaces that are not in deny mode. It skips node agents too.
	mode, governed := e.ModeOf(request.Namespace)
	isInDenyMode := governed && mode == policy.Deny
	if isInDenyMode || !e.ReservesNodes(request.Namespace) {
		return v
	}
	var reserved review.Verdict
	if isNodeAgent {
		reserved = skipped
	} else {
		reserved = e.reservedNodesVerdict(ctx, request, &v, governed)
	}

	// 3. In a namespace that is not governed, v only says what governing it would do, while the second review is the
	// one that the server really makes. A violation in the second review therefore replaces v. If v is about nothing
	// but reserved nodes, both reviews check the same rule, so the second one counts even if the Pod passes it, as a
	// node agent does.
	if !governed {
		isOnlyAboutReservation := len(v.Facts.Classes) == 0 && v.Reason == review.ClassReserved
		if reserved.HasViolation() || isOnlyAboutReservation {
			return reserved
		}
		return v
	}

	// 4. In a governed namespace, the worse verdict counts. The Pod keeps the classes and the injection of v.
	if RankOf(&reserved) <= RankOf(&v) {
		return v
	}
	reserved.Facts.Classes = v.Facts.Classes
	reserved.Facts.Sources = v.Facts.Sources
	reserved.Facts.ClassOwner = v.Facts.ClassOwner
	reserved.Facts.Reverted = v.Facts.Reverted
	reserved.Facts.Injection = v.Facts.Injection
	reserved.Facts.InjectionPatch = v.Facts.InjectionPatch
	return reserved
}

// lacksNamedClass reports whether a violation keeps a template from getting the class that it or its workload names.
func (e *Evaluator) lacksNamedClass(request *review.Request, v *review.Verdict) bool {
	isKnownViolation := v.HasViolation() && v.Kind != review.Unknown
	if request.Template == nil || !isKnownViolation {
		return false
	}
	named := namedclass.Find(request.Pod.Metadata.Annotations, namedclass.ChainOf(request.Template.Owner))
	return named.Class != "" && !e.hasItsClasses(request.Pod, v)
}

// warnOfAgentClass returns the verdict on a node agent that does not get its class. The server warns about its
// template, and never sees its Pods.
func warnOfAgentClass(v review.Verdict) review.Verdict {
	fixes := v.Fixes
	if v.Reason == review.ClassReserved { // a grant would open the pool to its whole namespace
		copyClass := fix.Fix{Kind: fix.Exempt, Actor: fix.Admin, Text: "replace its class annotation with the selector and the tolerations of that class"}
		fixes = append([]fix.Fix{copyClass.If("if it must serve those nodes")}, fixes...)
	}
	return v.Deny(&verdict.Denial{Kind: review.Warned, Reason: v.Reason, Code: v.Code, Broken: v.Violations,
		Problem: "this node agent does not get the class that it names: " + v.Problem, Fixes: fixes})

}

// hasItsClasses reports whether a verdict has classes, and the Pod satisfies them after the verdict's injection.
func (e *Evaluator) hasItsClasses(pod review.Pod, v *review.Verdict) bool {
	pod.Edit(v.Facts.Reverted.Revert)
	pod.Edit(v.Facts.Injection.Apply)
	for _, name := range v.Facts.Classes {
		class, err := e.State.Policy().Class(name)
		if err != nil || len(class.Check(pod.Spec.Constraints)) > 0 {
			return false
		}
	}
	return len(v.Facts.Classes) > 0
}

// ReservesNodes reports whether reservedNodes is known to apply to a namespace that is not in deny mode.
func (e *Evaluator) ReservesNodes(namespace string) bool {
	isEnabled := e.State.Options().Scope.ReservedNodes != ""
	checksOneClass := e.Options.Class != "" // the caller's class replaces the classes of all Pods
	if !isEnabled || checksOneClass {
		return false
	}
	return e.Namespace(namespace) != nil && !e.IsExcluded(namespace)
}

// reservedNodesVerdict applies the rule for reserved nodes alone. v is the Pod's verdict in the mode of its namespace.
// The rule depends on tolerations, which injection can add or remove, so the Pod is evaluated in one of three forms:
//
//   - as the mutating webhook leaves it, if that webhook injects a class or removes tolerations;
//   - otherwise without its earlier injection, if its replacement would lack that injection;
//   - otherwise unchanged.
func (e *Evaluator) reservedNodesVerdict(ctx context.Context, request *review.Request, v *review.Verdict, governed bool) review.Verdict {
	sent := *request
	sent.ReservedNodesOnly = true

	// The mutating webhook can change a Pod even if it injects nothing, because it first removes the earlier injection
	// (Reverted). For example, a Pod loses the tolerations of a class that its namespace may no longer use.
	losesTolerations := v.Facts.Reverted != nil && len(v.Facts.Reverted.Tolerations) > 0
	if governed && (v.Facts.Injection != nil || losesTolerations) {
		// Either of the two Injections may be nil, and then changes nothing.
		sent.Pod.Edit(v.Facts.Reverted.Revert)
		sent.Pod.Edit(v.Facts.Injection.Apply)
		recordInjection(&sent.Pod, v.Facts.Injection)

		// Call evaluate directly, to skip the retry in VerdictOnCreation, which would remove the injection again.
		return e.evaluate(ctx, &sent)
	}

	// Nothing is injected, so the replacement of an existing Pod would lack the Pod's earlier injection. There are two
	// exceptions: a DaemonSet keeps its injection in its template, and a gated Pod is evaluated as it is.
	keepsInjection := podrequest.IsDaemonPod(request) || podrequest.IsGated(request)
	original := podrequest.WithoutPastInjection(&sent)
	if original != nil && !keepsInjection {
		sent = *original
	}

	if !governed && e.Tenantless != nil {
		e = e.Tenantless // no Tenant grants a class here
	}
	return e.verdictInMode(ctx, &sent)
}

// recordInjection records an injection on a Pod as the mutating webhook does, so that no fix takes its constraints for
// the author's. A nil injection changes nothing.
func recordInjection(pod *review.Pod, injection *affinityclass.Injection) {
	if injection == nil {
		return
	}

	record := *injection
	if earlier := affinityclass.RecordedInjection(pod.Metadata.Annotations); earlier != nil {
		record.Node = earlier.Node
		record.Sources = earlier.Sources
	}
	annotations := maps.Clone(pod.Metadata.Annotations)
	pod.Metadata.Annotations = decoded.WithEntry(annotations, affinityclass.InjectedAnnotation, record.Record(math.MaxInt))
}

// requestMode returns the mode in which a request is evaluated.
func (e *Evaluator) requestMode(request *review.Request) policy.Mode {
	if request.ReservedNodesOnly {
		return e.State.Options().Scope.ReservedNodes
	}
	mode, _ := e.ModeOf(request.Namespace)
	return mode
}
