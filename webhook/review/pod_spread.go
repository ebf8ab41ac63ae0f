package review

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/volume"
)

// This file keeps injected spread from stranding a Pod whose volumes are already bound.

// relaxSpread turns an injected DoNotSchedule constraint into ScheduleAnyway if the Pod's bound volumes
// limit its domains, or if its claims cannot be read. The Pod must run where its data is.
func (p *podReview) relaxSpread(injection *affinityclass.Injection, classes []*affinityclass.Class) {
	isHard := func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable == corev1.DoNotSchedule }
	if injection == nil || p.boundVolumes == nil || !slices.ContainsFunc(injection.TopologySpread, isHard) {
		return
	}
	volumes, known := p.boundVolumes()
	var nodes []*corev1.Node
	if len(volumes) > 0 && p.options.Nodes != nil {
		for _, node := range p.options.Nodes() {
			if !slices.ContainsFunc(classes, func(class *affinityclass.Class) bool { return !class.Has(node) }) {
				nodes = append(nodes, node)
			}
		}
	}
	for i := range injection.TopologySpread {
		if c := &injection.TopologySpread[i]; isHard(*c) && (!known || volume.LimitsSpread(volumes, c, nodes)) {
			c.WhenUnsatisfiable, c.MinDomains = corev1.ScheduleAnyway, nil // minDomains is valid only with DoNotSchedule
		}
	}
}

// volumeReader returns a function that reads the bound volumes of the request's Pod, and reports whether
// it read all of them. It returns nil if there is nothing to read.
func (r *Reviewer) volumeReader(ctx context.Context, req *Request) func() ([]*corev1.PersistentVolume, bool) {
	mounted := req.Pod.Spec.Claims
	if len(mounted) == 0 || r.options.BoundVolumes == nil {
		return nil
	}
	return func() ([]*corev1.PersistentVolume, bool) {
		var names []string
		for _, each := range mounted {
			names = append(names, each.Claim.Name)
		}
		if len(names) > maxCheckedClaims || slices.Contains(names, "") {
			return nil, false
		}
		volumes, err := r.options.BoundVolumes(ctx, req.Namespace, names)
		return volumes, err == nil
	}
}

// claimVolumes holds those of a Pod's volumes that name a claim. An entry without a name stands for
// claims that were not decoded.
type claimVolumes []claimVolume

type claimVolume struct {
	Claim *claimSource `json:"persistentVolumeClaim"`
}

type claimSource struct {
	Name string `json:"claimName"`
}

func (c *claimVolumes) add(name string) { *c = append(*c, claimVolume{&claimSource{name}}) }

// UnmarshalJSON decodes spec.volumes. It never fails, because a Pod must not be denied for its volumes.
func (c *claimVolumes) UnmarshalJSON(text []byte) error {
	if *c = nil; !bytes.Contains(text, []byte(`"persistentVolumeClaim"`)) {
		return nil
	}
	var all []claimVolume
	err := bounded.Unmarshal(text, &all, 0)
	if all = slices.DeleteFunc(all, func(v claimVolume) bool { return v.Claim == nil }); err == nil && len(all) <= maxCheckedClaims {
		*c = slices.Clone(all)
	} else {
		c.add("")
	}
	return nil
}

// claimsOf returns the claims that a Pod's volumes name.
func claimsOf(volumes []corev1.Volume) (claims claimVolumes) {
	for _, name := range claimNames(volumes) {
		claims.add(name)
	}
	return claims
}

// addClaimTemplates adds the claims of a StatefulSet's first Pod, for which its template stands.
func (r *Request) addClaimTemplates(object []byte) {
	owner := r.Template.Owner
	if owner.Group != "apps" || owner.Kind != "StatefulSet" {
		return
	}
	var set struct {
		Spec struct {
			Template bounded.Unread `json:"template"`
			Ordinals struct {
				Start int `json:"start"`
			} `json:"ordinals"`
			ClaimTemplates []struct {
				Metadata struct {
					Name string `json:"name"`
				} `json:"metadata"`
			} `json:"volumeClaimTemplates"`
		} `json:"spec"`
	}
	if err := bounded.Unmarshal(object, &set, 0); err != nil || len(set.Spec.ClaimTemplates) > maxCheckedClaims {
		r.Pod.Spec.Claims.add("")
		return
	}
	for _, template := range set.Spec.ClaimTemplates {
		r.Pod.Spec.Claims.add(fmt.Sprintf("%.253s-%.253s-%d", template.Metadata.Name, owner.Name, set.Spec.Ordinals.Start))
	}
}
