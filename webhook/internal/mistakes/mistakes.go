// Package mistakes finds settings that the API server accepts, but that do not do what their author meant.
package mistakes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// Warning returns a mistake as an admission warning that does not name the object.
func Warning(m verdict.Mistake) string {
	return message.Clip(message.Printable(m.Problem + "; " + m.Fix.Text)) // a warning is too short for the whole Wording
}

// Exemption reports an exemption of a built-in controller that applies in all namespaces.
// That controller creates the Pods of every workload of its kind. ownerKind and podSelector do not
// narrow the exemption, because a workload's author chooses both.
func Exemption(name string, spec v1alpha1.AffinityExemptionSpec, now time.Time) []verdict.Mistake {
	expired := spec.Expires != nil && !now.Before(spec.Expires.Time)
	if len(spec.Namespaces) > 0 || expired {
		return nil
	}
	at := slices.IndexFunc(spec.Usernames, isBuiltInController)
	if at < 0 {
		return nil
	}

	object := verdict.Subject{Kind: "AffinityExemption", Name: name}
	return []verdict.Mistake{{
		Reason: verdict.ExemptionUnscoped, Object: object, Field: "spec.namespaces",
		Problem: fmt.Sprintf("it exempts %s in all namespaces, so any user's workload can leave its allowed classes", spec.Usernames[at]),
		Fix: fix.Fix{Kind: fix.ScopeExemption, Actor: fix.Admin, Text: "list the namespaces that need it in spec.namespaces",
			Object: fix.Object{Group: v1alpha1.GroupVersion.Group, Kind: object.Kind, Name: name}, Field: "spec.namespaces"},
	}}
}

// isBuiltInController reports whether an exemption's username covers a controller of Kubernetes that
// creates the Pods of workloads.
func isBuiltInController(username string) bool {
	if username == policy.ControllerManagerUser {
		return true
	}

	name, inKubeSystem := strings.CutPrefix(username, "system:serviceaccount:kube-system:")
	return inKubeSystem && slices.Contains([]string{
		"*", "replicaset-controller", "statefulset-controller", "daemon-set-controller", "job-controller", "replication-controller",
	}, name)
}
