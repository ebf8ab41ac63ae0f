package status

import (
	"context"
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// This file finds leftovers: match conditions that an earlier chart value left on a validating webhook.
// That can happen if one Argo CD sync both changes a value and switches between client-side and server-side
// apply. The API server then skips the webhook for objects that it should validate.

// platformConfigurationSuffix ends the name of the configuration that the chart value platformNamespaces adds.
const platformConfigurationSuffix = "-platform-namespaces"

// findLeftovers returns a finding for each condition that makes the API server skip the webhook for
// objects that nothing else validates.
func findLeftovers(ctx context.Context, clients kubernetes.Interface, configuration *admissionv1.ValidatingWebhookConfiguration) []Finding {
	mainName := strings.TrimSuffix(configuration.Name, platformConfigurationSuffix)
	var findings []Finding
	for _, webhook := range configuration.Webhooks {
		name, ours := strings.CutSuffix(webhook.Name, webhookSuffix)
		if !ours || isUnused(&webhook) {
			continue
		}

		for _, condition := range webhook.MatchConditions {
			var cause string // what the condition is left over from; empty if it is not a leftover
			switch {
			// The chart turns a condition off by setting its expression to "true".
			case condition.Expression == "true":
			case condition.Name == "asked-when-it-was-created":
				// Keep this case until the release after 0.16.0, because another field manager can keep the expression
				// of 0.15.0. It is safe only while the fail-static policy validates the Pods that it skips. The
				// webhook "validate-pod<suffix>" has the policy binding "<mainName>-fail-static<suffix>". If the
				// user may not read that binding, nothing is reported.
				suffix := strings.TrimPrefix(name, "validate-pod")
				binding := mainName + "-fail-static" + suffix
				_, err := clients.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().Get(ctx, binding, metav1.GetOptions{})
				if apierrors.IsNotFound(err) {
					cause = "failStatic, which is off, so new Pods are not validated"
				} else if err != nil && !apierrors.IsForbidden(err) {
					findings = append(findings, Finding{Result: Unknown, Reason: "Unread", Message: "get the fail-static policy binding: " + err.Error(), Fix: "try again"})
				}

			// In warn and audit mode, the chart puts the next two conditions on a webhook that fails open, and
			// a second webhook validates the objects that they skip. If the first webhook fails closed, the
			// mode is now deny, which has no such second webhook.
			case condition.Name == "no-binary-affinity" && failsClosed(&webhook):
				cause = "another platformNamespaces.mode, so Pods with binary affinity are not denied"
			case condition.Name == "names-no-class" && failsClosed(&webhook):
				cause = "another platformNamespaces.mode, so it skips HelmReleases that name a class"
			}

			isLeftover := cause != ""
			if !isLeftover {
				continue
			}
			findings = append(findings, Finding{
				Result: Problem, Reason: "LeftoverCondition",
				Message: fmt.Sprintf("webhook %s has the match condition %s left over from %s", name, condition.Name, cause),
				Fix:     fmt.Sprintf(`in ValidatingWebhookConfiguration %s, set the expression of that condition to "true"`, configuration.Name),
			})
		}
	}
	return findings
}

// isUnused reports whether the chart's values turn the webhook off, which the chart marks with the path "/".
// Its leftover conditions then have no effect.
func isUnused(webhook *admissionv1.ValidatingWebhook) bool {
	service := webhook.ClientConfig.Service
	return service != nil && service.Path != nil && *service.Path == "/"
}

func failsClosed(webhook *admissionv1.ValidatingWebhook) bool {
	return webhook.FailurePolicy != nil && *webhook.FailurePolicy == admissionv1.Fail
}

// addLeftovers adds the findings to the check. They replace the result of a dry run that skipped
// the webhook, because they are its cause.
func addLeftovers(c *Check, leftovers []Finding) {
	for _, finding := range leftovers {
		if finding.Result == Problem {
			c.Summary = "a leftover match condition skips it"
			c.Findings = slices.DeleteFunc(c.Findings, func(f Finding) bool { return f.Reason == "WebhookNotCalled" })
		}
		c.add(finding)
	}
}
