package status

import (
	"context"
	"slices"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// waitPolicySuffix ends the names of the admission policy and the binding of the chart value waitForServer.
const waitPolicySuffix = "-wait-for-server"

// checkWait reports where Pods would wait if the server stopped now. It reads the objects that the admission policy
// reads, and fills r.WaitingNamespaces.
func (r *Report) checkWait(ctx context.Context, reader client.Reader, server *settings.Settings, st *state.State) Check {
	var published v1alpha1.NamespaceAffinityList
	err := reader.List(ctx, &published, client.InNamespace(r.Namespace), client.MatchingFields{"metadata.name": v1alpha1.NamespaceAffinityName})
	if err != nil {
		return outageUnread("the NamespaceAffinities", err)
	}

	current := 0
	var usingClasses, expired []string
	for i := range published.Items {
		namespace, outage := published.Items[i].Namespace, published.Items[i].Status.Outage
		switch {
		case outage == nil || outage.WaitUntil.IsZero():
		case outage.WaitUntil.Time.Before(time.Now()):
			expired = append(expired, namespace)
		default:
			current++
			if outage.UsesClasses {
				usingClasses = append(usingClasses, namespace)
			}
		}
	}

	// Most users may not read the binding, so only NotFound counts.
	name := server.Name + waitPolicySuffix
	binding := &unstructured.Unstructured{}
	binding.SetGroupVersionKind(admissionv1.SchemeGroupVersion.WithKind("ValidatingAdmissionPolicyBinding"))
	if current > 0 && apierrors.IsNotFound(reader.Get(ctx, client.ObjectKey{Name: name}, binding)) {
		return failedCheck(outageCheck, Problem, "PolicyMissing", binding.GetKind()+" "+name+" is missing, so no Pod waits while the server is down", reinstallAdvice)
	}

	r.WaitingNamespaces = slices.Sorted(slices.Values(usingClasses))
	var c Check
	switch {
	case len(usingClasses) > 0:
		c = newCheck(outageCheck, OK, "without the server, new Pods would wait up to 15 minutes in %s", output.JoinShort(r.WaitingNamespaces))
	case current > 0:
		c = newCheck(outageCheck, OK, "without the server, only Pods that name a class or tolerate a reserved taint would wait")
	case len(st.Policy().Names()) == 0:
		c = newCheck(outageCheck, OK, "there is no class for which Pods would wait")
	default:
		c = newCheck(outageCheck, OK, "waitForServer would make no Pod wait at present")
	}

	if len(expired) > 0 {
		c.add(Finding{
			Result: Warning, Reason: "WaitExpired",
			Message: "Pods no longer wait for the server in " + output.JoinShort(expired) + ", and may have started without their class",
			Fix:     "repair the server if it is down; Pods wait again once it has run for two minutes",
		})
	}
	return c
}
