package placement_test

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// tags adds tags to some Pods and a binary-affinity value to others. It adds the matching terms
// where admission would not. No Pod requires one of its own tags, or combines a required tag with
// its own affinity, because previews deliberately differ from the scheduler there.
func (d generator) tags(p *corev1.Pod) {
	own := ""
	if d.oneIn(2) {
		own = pick(d, "x", "y", "z")
		p.Labels[binaryaffinity.TagPrefix+own] = ""
	}
	var v binaryaffinity.Value
	if with := pick(d, "x", "y", "z"); d.oneIn(6) && with != own && p.Spec.Affinity.PodAffinity == nil {
		v.RequireWith = []string{with}
	}
	if d.oneIn(6) && v.RequireWith == nil {
		v.RequireWithout = []string{pick(d, "x", "y", "z")}
	}
	if d.oneIn(4) {
		v.PreferWith, v.PreferWithout = []string{pick(d, "x", "y")}, []string{"z"}
	}
	p.Annotations = map[string]string{binaryaffinity.Annotation: v.String()}
	if p.Namespace == governed {
		return // the server appends the terms
	}
	p.Spec.Affinity = binaryaffinity.Translate(v, p.Spec.Affinity).Append(p.Spec.Affinity)
}
