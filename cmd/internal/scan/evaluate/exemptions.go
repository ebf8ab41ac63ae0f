package evaluate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file applies AffinityExemptions to a Pod whose creator is not known. An exemption names the users who may
// create a violating Pod. The server finds the user in the admission request, but a stored Pod or a file does not
// record one. So the functions here infer the creator from the Pod's controller, or try each exempt user in turn.
//
// verdict.go calls checkExemptions for a Pod that would be denied, and checkInjectionExemptions for a Pod that would be
// injected.

// checkExemptions revises a denial that an exemption might lift. The verdict becomes Unknown if it
// depends on an unknown creator or on exemptions that could not be read. To find out,
// checkExemptions repeats the review with each candidate creator.
func (e *Evaluator) checkExemptions(ctx context.Context, request *review.Request, v review.Verdict) review.Verdict {
	// 1. If the exemptions could not be read, check whether any exemption at all could admit the Pod. Input files
	// that contain no exemption count as having none.
	readErr := e.State.Unread("", state.AffinityExemption) // the kind is cluster-scoped
	mayExist := readErr != nil && !errors.Is(readErr, state.ErrNotInFiles)
	if mayExist && exemptsCreator(ctx, e.exemptAllReviewer, request, AnyUser) {
		v.Facts.Err = readErr
		return withUnknownCreator(v, "cannot determine whether an AffinityExemption covers it: "+readErr.Error())
	}

	if e.hasExplicitCreator() { // the review has already applied the exemptions of that account
		return v
	}

	// 2. For a running workload, the creator can often be inferred.
	if revised, isFinal := e.applyRunningExemption(request, v); isFinal {
		return revised
	}

	// 3. The creator is unknown, so the verdict is too if any exempt user could create the Pod.
	for _, exemption := range e.State.Policy().Exemptions() {
		for _, username := range exemption.Usernames() {
			if exemptsCreator(ctx, e.Reviewer, request, ExampleUsername(username)) {
				v.Fixes = e.fixesWithExemption(v.Fixes, exemption)
				return withUnknownCreator(v, fmt.Sprintf("admitted only if %s creates it (AffinityExemption %s)", username, exemption.Name()))
			}
		}
	}
	return v
}

// fixesWithExemption revises the fixes for a Pod that an existing exemption may cover, so that they do not ask for
// another one. If a narrower exemption would let possibleCreators assume the creator, that becomes the first fix.
func (e *Evaluator) fixesWithExemption(fixes []fix.Fix, exemption *affinityclass.Exemption) []fix.Fix {
	others := slices.DeleteFunc(slices.Clone(fixes), func(f fix.Fix) bool { return f.Kind == fix.Exempt })
	if !e.Options.Running || e.Options.AssumeNoCreator {
		return others
	}

	scope := fix.Fix{Kind: fix.ScopeExemption, Actor: fix.Admin, Text: "add an ownerKind or a podSelector to that exemption"}
	return slices.Insert(others, 0, scope.If(fmt.Sprintf("if AffinityExemption %s is meant for it", exemption.Name())))
}

// hasExplicitCreator reports whether the caller has named the account that creates the Pods.
func (e *Evaluator) hasExplicitCreator() bool { return e.Options.Creator != "" }

// withUnknownCreator turns a denial into Unknown, and adds the doubt to its text.
func withUnknownCreator(v review.Verdict, doubt string) review.Verdict {
	v.Kind = review.Unknown
	v.Reason = CreatorUnknown
	return v.WithRemark(doubt)
}

// checkInjectionExemptions revises the verdict on a Pod that would be injected, if an exemption covers
// the creator of a running workload. The server does not inject exempt Pods, so this function repeats the
// review as each possible creator, and returns the first verdict that an exemption changes.
func (e *Evaluator) checkInjectionExemptions(ctx context.Context, request *review.Request, v review.Verdict) review.Verdict {
	if !e.Options.Running || e.hasExplicitCreator() || len(e.State.Policy().Exemptions()) == 0 {
		return v
	}

	// The Reviewer applies exemptions to a template only if TemplateController, the kind of its Pods' controller, is set. That
	// tells it that the request's Creator creates the Pods, and not just the workload.
	created := *request
	if created.Template != nil {
		created.TemplateController = podrequest.ControllerKind(request)
	}

	var tried []string
	for _, exemption := range e.State.Policy().Exemptions() {
		for _, account := range e.possibleCreators(request, exemption) {
			if slices.Contains(tried, account) {
				continue
			}
			tried = append(tried, account)

			// The reason is Exempt only if the Pod violates something. A Pod that would merely have got an optional
			// default class violates nothing, so the only sign of its exemption is that it is no longer injected.
			asAccount := e.WithCreator(ExampleUsername(account)).evaluate(ctx, &created)
			escapesDefault := asAccount.Kind == review.NotGoverned && asAccount.Facts.Injection == nil
			if asAccount.Reason == review.Exempt || escapesDefault {
				return asAccount
			}
		}
	}
	return v
}

// IsCreatorOpen reports whether the creator of the request's Pods cannot be inferred.
func (e *Evaluator) IsCreatorOpen(request *review.Request) bool {
	return !e.Options.Running || builtInCreators(request) == nil
}

// possibleCreators returns the accounts that may create the Pods of a running workload.
//
// For a built-in controller the creator is known. For other Pods, the creator is assumed to be one of
// the exemption's users, provided that the exemption was written for such Pods. It must select them by ownerKind or
// podSelector, or list the namespace of a Pod that has no controller. A broader exemption, such as one for an admin,
// would otherwise hide the denial of every operator's Pods.
func (e *Evaluator) possibleCreators(request *review.Request, exemption *affinityclass.Exemption) []string {
	if accounts := builtInCreators(request); accounts != nil {
		return accounts
	}
	if e.Options.AssumeNoCreator {
		return nil
	}

	spec := exemption.Spec()
	selectsPods := spec.OwnerKind != nil || spec.PodSelector != nil
	isBarePod := podrequest.ControllerKind(request) == nil
	listsNamespaces := len(spec.Namespaces) > 0
	if selectsPods || (isBarePod && listsNamespaces) {
		return exemption.Usernames()
	}
	return nil
}

// builtInCreators returns the accounts of the built-in controller that creates the request's Pods, or nil.
func builtInCreators(request *review.Request) []string {
	controller := podrequest.ControllerKind(request)
	if controller == nil {
		return nil
	}
	return policy.Creators(*controller)
}

// exemptsCreator reports whether an exemption would admit the Pod if account created it.
func exemptsCreator(ctx context.Context, reviewer *review.Reviewer, request *review.Request, account string) bool {
	copied := *request
	copied.Creator.Username = account

	// AnyUser also stands for the controller that creates the Pods of a template. TemplateController tells the Reviewer so.
	if account == AnyUser && copied.Template != nil {
		copied.TemplateController = podrequest.ControllerKind(request)
	}

	verdict := reviewer.Pod(ctx, &copied)

	// A Pod with a missing owner never gets the reason Exempt. The Reviewer admits it if it would be admitted under
	// every possible owner, as an exempt Pod is, but the reason stays OwnerBroken.
	isAdmittedDespiteOwner := verdict.Reason == review.OwnerBroken && verdict.Admits()
	return verdict.Reason == review.Exempt || isAdmittedDespiteOwner
}

// ExampleUsername returns a concrete username that matches an exemption's username, which may end in
// a wildcard.
func ExampleUsername(username string) string {
	if namespace, all := strings.CutSuffix(username, ":*"); all {
		return namespace + ":any"
	}
	return username
}

// findExemption returns the exemption that covers the Pods of a running workload, or nil.
func (e *Evaluator) findExemption(request *review.Request, labels map[string]string) *affinityclass.Exemption {
	if len(request.Pod.Spec.SchedulingGates) > 0 { // no exemption covers a Pod that is created with gates
		return nil
	}

	creation := affinityclass.Creation{Namespace: request.Namespace, Controller: podrequest.ControllerKind(request), Labels: labels}
	for _, exemption := range e.State.Policy().Exemptions() {
		for _, account := range e.possibleCreators(request, exemption) {
			creation.Username = ExampleUsername(account)

			// Covers alone is not enough: the policy never exempts a ServiceAccount of a governed namespace.
			_, canBeExempt := e.State.Policy().Exempt(creation, e.Now)
			if canBeExempt && exemption.Covers(creation, e.Now) {
				return exemption
			}
		}
	}
	return nil
}

// applyRunningExemption turns a violation by a running workload into Allowed if an exemption covers
// the workload. The second result reports whether the verdict is final. It is false
// if the verdict depends on an unknown creator, or is not such a violation.
func (e *Evaluator) applyRunningExemption(request *review.Request, v review.Verdict) (review.Verdict, bool) {
	if !e.Options.Running || !v.Reason.IsViolation() {
		return v, false
	}

	exemption := e.findExemption(request, v.Facts.Labels)
	if exemption == nil {
		// The denial is final only if the creator is known. Another creator might be exempt.
		creatorIsKnown := builtInCreators(request) != nil
		return v, creatorIsKnown
	}

	v.Kind = review.Allowed
	v.Reason = review.Exempt
	v.Code = 0
	v.Message = ""
	v.Problem = ""
	v.Violations = nil
	v.Causes = nil
	v.Fixes = nil
	v.Facts.Exempt = exemption.Name() + ": " + exemption.Reason()
	return v, true
}

// ExemptionsOf returns the names of the exemptions that list a ServiceAccount of the namespace. Once
// the namespace is governed, its ServiceAccounts are no longer exempt anywhere.
func ExemptionsOf(known *policy.Snapshot, namespace string) (names []string) {
	prefix := "system:serviceaccount:" + namespace + ":"
	isInNamespace := func(account string) bool { return strings.HasPrefix(account, prefix) }
	for _, exemption := range known.Exemptions() {
		if slices.ContainsFunc(exemption.Usernames(), isInNamespace) {
			names = append(names, exemption.Name())
		}
	}
	return names
}
