package nodepool

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// Refusal says why a pool adds no node for a Pod that selects it. Exactly one of the fields after Pool is set.
type Refusal struct {
	Pool     string
	NotReady bool
	Static   bool
	Limit    corev1.ResourceName
	Taint    string              // nothing else is in the way
	Device   corev1.ResourceName // nothing shows that the pool supplies it
}

// Match returns the pools that may add a node for a Pod. If there is none, it returns the Refusal of the pool that
// comes closest, or nil. The Pod's spread and its affinity to other Pods are not checked.
//
// volumes is the node affinity of the Pod's bound volumes, which shows that their zones exist. The caller must also
// add it to the Pod's own node affinity.
func (p *Pools) Match(pod *corev1.Pod, volumes ...corev1.NodeSelectorTerm) (names []string, closest *Refusal) {
	locations := withLocationsOf(volumes, p.locations)
	var withoutDevice *Refusal
	for _, pool := range p.all {
		if pool.err != nil || !pool.isSelectedBy(pod, locations) {
			continue
		}

		if device := pool.missingDevice(pod); device != "" {
			if withoutDevice == nil && pool.blockingTaint(pod) == "" {
				withoutDevice = &Refusal{Pool: pool.name, Device: device}
			}
			continue
		}

		// A pool that the Pod tolerates is closer than a tainted one, which may be meant for other Pods.
		refusal, taint := pool.refusalToGrow(pod), pool.blockingTaint(pod)
		switch {
		case refusal == nil && taint == "":
			names = append(names, pool.name)
		case taint == "" && (closest == nil || closest.Taint != ""):
			closest = refusal
		case refusal == nil && closest == nil:
			closest = &Refusal{Pool: pool.name, Taint: taint}
		}
	}

	if len(names) > 0 {
		return names, nil
	}
	return nil, cmp.Or(closest, withoutDevice)
}

func (p *Pool) refusalToGrow(pod *corev1.Pod) *Refusal {
	switch limit := p.exhaustedLimit(pod); {
	case !p.IsReady():
		return &Refusal{Pool: p.name, NotReady: true}
	case limit != "" && p.IsStatic():
		return &Refusal{Pool: p.name, Static: true}
	case limit != "":
		return &Refusal{Pool: p.name, Limit: limit}
	}
	return nil
}

// blockingTaint returns a taint that would keep the Pod off a new node, or "". If all present nodes have a lasting
// taint that the template lacks, the template is probably about to get it too.
func (p *Pool) blockingTaint(pod *corev1.Pod) (taint string) {
	if taint = untolerated(pod, p.object.Spec.Template.Spec.Taints); taint != "" {
		return taint
	}

	isTemporary := func(t corev1.Taint) bool { return p.isStartupTaint(t) || taints.IsTransient(t.Key) }
	for _, node := range p.nodes {
		if taint = untolerated(pod, slices.DeleteFunc(slices.Clone(node.Spec.Taints), isTemporary)); taint == "" {
			break
		}
	}
	return taint
}

func untolerated(pod *corev1.Pod, all []corev1.Taint) string {
	for _, taint := range all {
		if taint.Effect != corev1.TaintEffectPreferNoSchedule && !taints.IsTolerated(&taint, pod.Spec.Tolerations...) {
			return taint.ToString()
		}
	}
	return ""
}
