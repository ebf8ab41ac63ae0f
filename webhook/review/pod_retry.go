package review

import (
	"context"

	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
)

// This file finds the new Pods that are denied only because they were mutated under an older policy. That happens if an
// edit falls between the two webhooks, or if the replica that mutated the Pod has a stale cache.
//
// Such a Pod gets the reason PolicyChanged: a denial with code 429 and a retry delay. client-go sends the request again,
// up to ten times, and the Pod is then mutated under the new policy. The response is an ordinary denial and not an HTTP
// error, so a webhook that fails open does not admit the Pod.
//
// The alternative is to admit a Pod that satisfies a policy which the replica had a few seconds ago. That would need no
// help from the client, but it has three faults:
//
//   - For those seconds, a tenant could write the old selector itself, and reach nodes that an admin has just taken
//     out of its allowed classes or has reserved.
//   - The Pod would keep the old selector, and stay Pending if no node matches that any more.
//   - The validating replica may never have had the policy that the mutating one used.
//
// A retry admits nothing, but it has a cost: a controller waits in a worker that all namespaces share. So a tenant must
// not get this response at will, and it needs a change that the server has seen itself. That is also why an edit of an
// owner's class annotation causes no retry. gather.withClassesAtMutation admits that Pod.

// needsRetry reports whether a Pod was mutated under an older policy, and would be admitted if it were sent again.
// run has returned o for the Pod, with these reads.
func needsRetry(ctx context.Context, g *gather.Gatherer, reads *gather.Reads, o *advise.Outcome, run decisionFunc) bool {
	// 1. Only a new Pod is mutated again. A denial after a failed read has its own reason.
	denied := o.Pod
	if o.Decision.Admits() || denied.Kind != gather.MutatedPod || decide.TransientError(denied) != nil {
		return false
	}

	// 2. If another webhook has undone the injection, it would do so again. A forged record can only prevent a retry here.
	if !inject.IsIntact(&denied.Pod, denied.Record) || !reads.PolicyJustChanged(denied) {
		return false
	}

	// 3. Use one policy for the remaining steps, because another edit could fall between them too.
	policies, owners, err := reads.LiveState(denied)
	if err != nil {
		return false
	}
	fixed := *g
	fixed.Policies = fixedPolicies{policies}
	fixed.Owners = Files(owners)

	// 4. Mutate the Pod again. That uses the mode of its namespace, also if run applies the rule for reserved nodes.
	namespace, _ := policies.Namespace(denied.Namespace)
	if namespace.Mode == "" {
		return false // the API server does not call the mutating webhook
	}
	unmutated := *denied.Request
	unmutated.Kind = gather.UnmutatedPod
	unmutated.Mode = namespace.Mode
	_, plan, _ := planInjection(fixed.Begin(ctx, denied.Namespace), &unmutated)

	// 5. Validate the result. A Pod that still violates a rule keeps the denial that names the cause.
	mutated := *denied.Request
	mutated.Pod = plan.Pod
	return run(fixed.Begin(ctx, denied.Namespace), &mutated, asSubmitted).Decision.Admits()
}
