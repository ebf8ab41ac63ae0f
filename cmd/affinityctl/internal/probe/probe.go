// Package probe finds out whether the API server can call the admission server. It sends the dry run of a Pod that the
// server denies. That needs a governed namespace, and permission to create Pods there.
package probe

import (
	"context"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/webhook/review"
)

const (
	// Name starts the name of each object in a probe.
	Name = "affinityctl-status"
	// WebhookSuffix ends the names of the chart's webhook entries.
	WebhookSuffix = ".affinity.cozystack.io"
	// WaitPolicySuffix ends the names of the admission policy and the binding of the chart value waitForServer.
	WaitPolicySuffix = "-wait-for-server"
)

// Outcome says what a probe shows about the server.
type Outcome int

// The outcomes. The last three show nothing.
const (
	Answered      Outcome = iota // the server denied the Pod, as a healthy one does
	Unreachable                  // the API server could not call it
	TokenRejected                // it failed the call, because its own token is not valid
	NotCalled                    // the Pod was admitted
	Forbidden                    // the user may not create Pods
	DeniedByOther                // another webhook or admission policy denied the Pod
	Failed                       // the Pod was rejected before it reached the webhook
)

// Send creates the probe in a namespace. writer must make dry runs. Send also returns the API server's error.
func Send(ctx context.Context, writer client.Writer, namespace string) (Outcome, error) {
	err := writer.Create(ctx, newPod(namespace))
	return outcomeOf(err), err
}

// newPod returns a Pod that the webhook denies in every mode, because its binary affinity is
// malformed. It satisfies the restricted Pod Security Standard, which is checked first. It has the server's mark, so
// that a failed call rejects it with the cause. The admission policy, which rejects an unmarked Pod, cannot name that.
func newPod(namespace string) *corev1.Pod {
	annotations := map[string]string{binaryaffinity.Annotation: Name, review.MarkAnnotation: "true"}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{GenerateName: Name + "-", Namespace: namespace, Annotations: annotations},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "probe", Image: "probe.invalid/none:0", SecurityContext: &corev1.SecurityContext{
			RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false),
			Capabilities:   &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		}}}},
	}
}

// outcomeOf interprets the response to a probe. It has to match the text of the error, because the API server names the
// webhook or policy nowhere else.
func outcomeOf(err error) Outcome {
	if err == nil {
		return NotCalled
	}

	text := err.Error()
	callFailed := strings.Contains(text, "failed calling webhook") && strings.Contains(text, WebhookSuffix+`"`)
	// The chart's admission policy for an outage validates a Pod only if the webhook has not seen it.
	deniedAsUnseen := strings.Contains(text, WaitPolicySuffix)

	switch {
	case strings.Contains(text, WebhookSuffix+`" denied the request`):
		return Answered
	case callFailed && strings.Contains(text, settings.TokenRejected):
		return TokenRejected
	case callFailed, deniedAsUnseen:
		return Unreachable
	case apierrors.IsForbidden(err) && strings.Contains(text, "cannot create resource"):
		return Forbidden
	// The first wording is that of a webhook, and the second that of a ValidatingAdmissionPolicy.
	case strings.Contains(text, "denied the request"), strings.Contains(text, "denied request"):
		return DeniedByOther
	}
	return Failed
}

// failedCallPrefix matches what the API server puts before the cause of a failed call: the webhook's name and its URL.
var failedCallPrefix = regexp.MustCompile(`^.*failed to call webhook: (Post "[^"]*": )?`)

// Cause shortens the error of an Unreachable probe.
func Cause(err error) string { return failedCallPrefix.ReplaceAllString(err.Error(), "") }

// DescribeLostRole explains the outage of a server for which LacksOwnerRole is true. A probe has no owner, so it does not
// show that outage.
func DescribeLostRole(server *settings.Settings) string {
	return "the server may not read the owners of any Pod, because ClusterRole " + server.OwnerKindsRole + " is empty or not bound"
}
