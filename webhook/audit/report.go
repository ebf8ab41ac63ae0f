package audit

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is the answer, with its JSON.
type Report struct {
	Summary   Summary   `json:"summary"`
	Namespace string    `json:"namespace,omitempty"` // the one that was read; empty for all
	Releases  []Release `json:"releases"`            // with something wrong; sorted by namespace and name
	Notes     []string  `json:"notes,omitempty"`
	// Namespaces are all that there are, sorted, where all were read.
	Namespaces []string `json:"-"`
}

// Summary counts Pods.
type Summary struct {
	Pods int `json:"pods"`
	Verdicts
	Outside   int `json:"outside"`   // on a node outside their class, whatever the verdict
	Missing   int `json:"missing"`   // that a workload lacks and that would be refused; one for those to come
	Underived int `json:"underived"` // releases, not Pods: they name a class and were not given it

	unread []string // namespaces of which not all could be read; "" stands for all
}

// Unread says that something could not be read, so that what was not found may be there.
func (s *Summary) Unread() bool { return len(s.unread) > 0 }

// Release is a release and what is wrong with its Pods; without a name, the Pods of a
// namespace that lead to none.
type Release struct {
	Namespace string      `json:"namespace"` // of the Pods
	Release   string      `json:"release"`   // namespace/name
	Class     string      `json:"class"`
	Mode      policy.Mode `json:"mode"` // of the namespace now; empty when it does not opt in
	Pods      int         `json:"pods"`
	Findings  []Finding   `json:"findings"`
	// Workloads lack Pods that would be refused.
	Workloads []Workload `json:"workloads,omitempty"`
	// Underived is why the release was not given the class that it names.
	Underived string `json:"underived,omitempty"`
	// Lost is true if the class is missing or invalid. Deny mode then rejects the Pods of the release.
	Lost bool `json:"lost,omitempty"`
}

// Workload is a workload that lacks Pods, and why they are refused.
type Workload struct {
	Kind       string                    `json:"kind"`
	Name       string                    `json:"name"`
	Missing    int                       `json:"missing"` // Pods; 0 where none is now, and the next would be refused
	Verdict    review.Kind               `json:"verdict"`
	Reason     review.Reason             `json:"reason"`
	Code       int32                     `json:"code"`
	Message    string                    `json:"message"`
	Violations []affinityclass.Violation `json:"violations"`
}

// Finding is one Pod, and what is wrong with it.
type Finding struct {
	Pod        string                    `json:"pod"`
	Controller string                    `json:"controller,omitempty"` // kind.group of what controls it
	Node       string                    `json:"node"`                 // empty for one without
	Verdict    review.Kind               `json:"verdict"`
	Reason     review.Reason             `json:"reason"`
	Code       int32                     `json:"code"`
	Outside    bool                      `json:"outside"`
	Message    string                    `json:"message"`
	Violations []affinityclass.Violation `json:"violations"`

	of owner // the workload, or what else it comes from
}

// report gives what was found, in order.
func (a *Audit) report(namespace string) *Report {
	a.outdate()
	r := &Report{Summary: a.summary, Namespace: namespace, Releases: []Release{}, Notes: a.notes}
	if namespace == "" {
		for _, namespace := range state.Objects[*corev1.Namespace](a.state, state.Namespace) {
			r.Namespaces = append(r.Namespaces, namespace.Name)
		}
	}
	for _, group := range a.groups {
		if len(group.Findings)+len(group.Workloads) == 0 && group.Underived == "" {
			continue
		}
		if group.Findings == nil {
			group.Findings = []Finding{}
		}
		slices.SortFunc(group.Findings, func(a, b Finding) int { return cmp.Compare(a.Pod, b.Pod) })
		r.Releases = append(r.Releases, *group)
	}
	slices.SortFunc(r.Releases, func(a, b Release) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Release, b.Release), cmp.Compare(a.Class, b.Class))
	})
	return r
}
