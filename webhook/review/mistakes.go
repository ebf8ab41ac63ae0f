package review

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/suggest"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// This file finds settings that the API server accepts, but that do not do what their author meant.

// The reasons of a Mistake.
const (
	KeyUnknown        Reason = "KeyUnknown"        // a label or annotation under affinity.cozystack.io/ that nothing reads
	KeyMisplaced      Reason = "KeyMisplaced"      // a known key on the wrong kind, or a label in place of an annotation or the reverse
	ExemptionUnscoped Reason = "ExemptionUnscoped" // an exemption of a built-in controller in all namespaces
)

// Mistake is a setting that has no effect, or a wider one than intended. It causes a warning and
// never a denial.
type Mistake struct {
	Reason Reason
	// Object has the mistake. For a Pod's verdict it may be one of the Pod's owners.
	Object  Subject
	Field   string // such as metadata.labels[affinity.cozystack.io/class]
	Problem string // without the name of Object
	Fix     Fix
}

// Warning returns the mistake as an admission warning. It leaves out the command of the fix, because
// the user is about to correct a manifest.
func (m Mistake) Warning() string { return m.warningAbout(m.Object.title() + ": ") }

func (m Mistake) warningAbout(prefix string) string {
	return clip(printable(prefix + m.Problem + "; " + m.Fix.Text))
}

// ExemptionMistakes reports an exemption of a built-in controller that applies in all namespaces.
// That controller creates the Pods of every workload of its kind. ownerKind and podSelector do not
// narrow the exemption, because a workload's author chooses both.
func ExemptionMistakes(name string, spec v1alpha1.AffinityExemptionSpec, now time.Time) []Mistake {
	if len(spec.Namespaces) > 0 || spec.Expires != nil && !now.Before(spec.Expires.Time) {
		return nil
	}
	at := slices.IndexFunc(spec.Usernames, isBuiltInController)
	if at < 0 {
		return nil
	}
	object := Subject{Kind: "AffinityExemption", Name: name}
	return []Mistake{{
		Reason: ExemptionUnscoped, Object: object, Field: "spec.namespaces",
		Problem: fmt.Sprintf("it exempts %s in all namespaces, so any user's workload can leave its allowed classes", spec.Usernames[at]),
		Fix: Fix{Kind: fix.ScopeExemption, Actor: fix.Admin, Text: "list the namespaces that need it in spec.namespaces",
			Object: fix.Object{Group: v1alpha1.GroupVersion.Group, Kind: object.Kind, Name: name}, Field: "spec.namespaces"},
	}}
}

// isBuiltInController reports whether an exemption's username covers a controller of Kubernetes that
// creates the Pods of workloads.
func isBuiltInController(username string) bool {
	name, inKubeSystem := strings.CutPrefix(username, "system:serviceaccount:kube-system:")
	return username == controllerManagerUser || inKubeSystem && slices.Contains([]string{
		"*", "replicaset-controller", "statefulset-controller", "daemon-set-controller", "job-controller", "replication-controller",
	}, name)
}

// nearestClassName returns the candidate that a misspelled name probably stands for, or "". It allows
// two edits, which covers swapped letters, or more in a long name.
func nearestClassName(name string, candidates []string) string {
	others := slices.DeleteFunc(slices.Clone(candidates), func(candidate string) bool { return candidate == name })
	return suggest.Closest(name, others, min(len(name)-1, max(2, len(name)/3)))
}
