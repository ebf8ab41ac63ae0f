package differential_test

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file generates random changes to the policy of a namespace.

// change is a change to one namespace, and the command that predicts its effect.
type change struct {
	name string
	// command is the arguments of affinityctl. If it is nil, impact gets the edited objects.
	command []string
	edits   []edit
}

// edit changes the stored version of an object.
type edit struct {
	object client.Object
	apply  func()
}

// setLabels returns an edit of a namespace's labels. An empty value removes the label.
func setLabels(n *namespace, labels map[string]string) edit {
	return edit{n.object, func() {
		for key, value := range labels {
			if n.object.Labels[key] = value; value == "" {
				delete(n.object.Labels, key)
			}
		}
	}}
}

func annotate(object client.Object, key, value string) edit {
	return edit{object, func() {
		annotations := object.GetAnnotations()
		if annotations == nil {
			annotations = map[string]string{}
		}
		annotations[key] = value
		object.SetAnnotations(annotations)
	}}
}

// adoption puts the namespace in deny mode, usually with injection.
func (g generator) adoption(n *namespace) change {
	if g.oneIn(6) {
		return change{"adopt", []string{"adopt", n.object.Name}, []edit{setLabels(n, map[string]string{policy.EnforceLabel: "deny"})}}
	}
	return change{"adopt --inject", []string{"adopt", n.object.Name, "--inject"}, []edit{setLabels(n, map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"})}}
}

// laterChange returns a change to an adopted namespace. Consecutive numbers give different kinds.
func (g generator) laterChange(n *namespace, number int) change {
	switch number % 6 {
	case 0:
		return change{"adopt --undo", []string{"adopt", n.object.Name, "--undo"}, []edit{setLabels(n, map[string]string{policy.EnforceLabel: "", policy.InjectLabel: ""})}}
	case 1:
		return change{"adopt --undo --inject", []string{"adopt", n.object.Name, "--undo", "--inject"}, []edit{setLabels(n, map[string]string{policy.InjectLabel: ""})}}
	case 2:
		c := change{name: "edit the classes"}
		for _, class := range n.classes {
			c.edits = append(c.edits, g.editClass(class))
		}
		return c
	case 3:
		other := pick(g, n.classes[1:]...).Name
		c := change{name: "name another default class", edits: []edit{annotate(n.object, policy.DefaultClassAnnotation, other)}}
		if allowed := n.object.Annotations[policy.AllowedClassesAnnotation]; allowed != "" {
			c.edits = slices.Insert(c.edits, 0, annotate(n.object, policy.AllowedClassesAnnotation, allowed+","+other)) // a default must be allowed first
		}
		return c
	case 4:
		c := change{name: "name other classes on the workloads"}
		for _, w := range n.workloads {
			if _, bare := w.object.(*corev1.Pod); !bare {
				c.edits = append(c.edits, annotate(w.object, policy.ClassAnnotation, pick(g, n.classes...).Name))
			}
		}
		return c
	default:
		return change{name: "change the allow-list", edits: []edit{annotate(n.object, policy.AllowedClassesAnnotation, g.allowList(n))}}
	}
}

// editClass removes the tolerations of a class or gives it one, and may add or remove its spread.
func (g generator) editClass(class *v1alpha1.AffinityClass) edit {
	tolerations, spread := []v1alpha1.Toleration(nil), slices.Clone(class.Spec.TopologySpread)
	if len(class.Spec.Tolerations) == 0 {
		tolerations = []v1alpha1.Toleration{classToleration(pick(g, archKey, poolKey))}
	}
	if g.oneIn(2) {
		spread = pick(g, nil, []v1alpha1.TopologySpread{{TopologyKey: pick(g, zoneKey, poolKey)}})
	}
	return edit{class, func() { class.Spec.Tolerations, class.Spec.TopologySpread = tolerations, spread }}
}
