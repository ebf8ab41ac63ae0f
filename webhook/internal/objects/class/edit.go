package class

import (
	"fmt"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// editWarnings describes what an update does to the nodes of a class. old is nil for a create.
func (r *Reviewer) editWarnings(old *AffinityClass, after *affinityclass.Class) []string {
	if old == nil {
		return nil
	}
	before, err := affinityclass.Compile(old)
	if err != nil {
		return nil
	}
	return slices.Concat(r.warnIfSelectorChanges(before, after), r.warnIfReservationShrinks(before, after), warnIfReservationGrows(before, after))
}

func (r *Reviewer) warnIfSelectorChanges(before, after *affinityclass.Class) []string {
	// The required node affinity includes the labels of the nodeSelector.
	if reflect.DeepEqual(before.Scheduling().NodeAffinity.Required, after.Scheduling().NodeAffinity.Required) {
		return nil
	}

	nodes := r.knownNodes()
	joining, leaving := 0, 0
	for _, node := range nodes {
		switch had, has := before.Has(node), after.Has(node); {
		case has && !had:
			joining++
		case had && !has:
			leaving++
		}
	}

	effect := "only new Pods get the new selector"
	if len(nodes) > 0 {
		effect = fmt.Sprintf("nodes that join: %d, that leave: %d; %s", joining, leaving, effect)
	}
	return []string{message.Clip(fmt.Sprintf(
		"AffinityClass %s: %s; check the workloads with affinityctl impact -f FILE before an edit, or affinityctl audit -A after it",
		after.Name(), effect))}
}

// warnIfReservationShrinks names the nodes that the class stops reserving. Their taint alone keeps nobody out,
// because anyone can write a toleration.
func (r *Reviewer) warnIfReservationShrinks(before, after *affinityclass.Class) []string {
	if len(before.ExclusiveTaints()) == 0 {
		return nil
	}

	var released []string
	for _, node := range r.knownNodes() {
		staysReserved := len(after.ExclusiveTaints()) > 0 && after.Has(node)
		if before.Has(node) && !staysReserved {
			released = append(released, node.Name)
		}
	}
	if len(released) == 0 {
		return nil
	}

	slices.Sort(released)
	return []string{message.Clip(fmt.Sprintf("AffinityClass %s: it no longer reserves these nodes: %s", after.Name(), joinNames(released)))}
}

// warnIfReservationEnds warns about deleting a class that reserves its nodes, even if it has none now.
func warnIfReservationEnds(class *AffinityClass) []string {
	if class.Spec.Exclusive == nil {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf(
		"AffinityClass %s: its reservation ends; unless another class reserves its nodes, any Pod that tolerates their taints can use them", class.Name))}
}

// warnIfReservationGrows warns that the exclusions of existing Pods cover only the old selector. It compares the
// selectors and not the nodes, because the new nodes may not exist yet.
func warnIfReservationGrows(before, after *affinityclass.Class) []string {
	if len(before.ExclusiveTaints()) == 0 || len(after.ExclusiveTaints()) == 0 {
		return nil
	}

	edited := &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: after.Scheduling().NodeAffinity.Required}
	constraints := affinityclass.ConstraintsOf(&corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: edited}})
	if len(before.Check(constraints)) == 0 {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf(
		"AffinityClass %s: existing Pods are not kept off the nodes that join; before you add nodes, recreate the Pending Pods of other namespaces that tolerate its taint",
		after.Name()))}
}
