package preview

import (
	"errors"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file derives the Pods that a dry-run workload would create.

// previewPods are the Pods that a draft would create.
type previewPods struct {
	requests    []*placement.Request
	count       int  // total number of Pods; requests may hold only the first few
	perNode     bool // a DaemonSet, with one Pod on every matching node
	hasNodeName bool // the Pod sets spec.nodeName
}

var errTooLarge = errors.New("the object has too many fields and elements, or a resource quantity in it is too large")

// placementRequests returns the placement requests for a draft, within the preview limits. A
// DaemonSet is one Pod that is tried on every node.
func (r *Previewer) placementRequests(draft *Draft) (*previewPods, error) {
	if pod := draft.Pod; pod != nil {
		if placement.ExceedsLimits(pod) {
			return nil, errTooLarge
		}
		pod.Namespace = draft.Namespace
		hasNodeName := pod.Spec.NodeName != ""
		alreadyAdmitted := func(*corev1.Pod) podmodel.Result { return podmodel.Result{} }
		request, err := placement.FromAdmittedPod(pod, alreadyAdmitted)
		return &previewPods{requests: []*placement.Request{request}, count: 1, hasNodeName: hasNodeName}, err
	}

	// Decode the workload, unless it is too large.
	valueCount := bounded.Values(draft.Workload)
	if valueCount > maxObjectValues {
		return nil, errTooLarge
	}
	w, hasTemplate, err := placement.ReadWorkload(draft.Workload)
	if err != nil || !hasTemplate {
		return &previewPods{}, err
	}
	if w.ExceedsLimits() {
		return nil, errTooLarge
	}
	w.SetNamespace(draft.Namespace)

	// Its Pods have yet to pass admission and injection. Predict models both, and needs the workload in the form
	// that the webhook evaluates, so it is decoded a second time.
	kind := w.GroupVersionKind().GroupKind()
	reviewed, err := decoded.ReadWorkload(draft.Namespace, kind.Group, draft.Workload)
	if err != nil {
		return nil, err
	}
	admit := func(pod *corev1.Pod) podmodel.Result { return r.Predict(draft, reviewed.Template, pod) }

	count, hasCount := w.Count()
	if !hasCount { // a DaemonSet
		request, err := w.AnyNode(admit)
		return &previewPods{requests: []*placement.Request{request}, count: 1, perNode: true}, err
	}

	// The larger the workload is, the fewer of its Pods are built.
	limitByBytes := max(1, maxCopiedBytes/len(draft.Workload))
	limitByValues := max(1, maxCopiedValues/valueCount)
	podsToBuild := min(count, maxPods, limitByBytes, limitByValues)
	requests, err := w.Requests(placement.Copies{First: podsToBuild, Admit: admit, Update: draft.update(kind)})
	return &previewPods{requests: requests, count: count}, err
}

// update says how the draft's workload relates to the stored one. It returns nil for a new workload, or if the
// stored one is too large to compare.
func (draft *Draft) update(kind schema.GroupKind) *placement.Update {
	if draft.OldWorkload == nil || bounded.Values(draft.OldWorkload) > maxObjectValues {
		return nil
	}
	before, _, _ := workload.Find(kind, draft.OldWorkload) // an unreadable template counts as changed
	after, _, _ := workload.Find(kind, draft.Workload)
	return &placement.Update{Unchanged: podmodel.SameTemplate(after.JSON, before.JSON)}
}
