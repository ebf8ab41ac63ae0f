package decoded

import (
	"bytes"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// MaxClaims limits the reads for one request.
const MaxClaims = 128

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
	*c = nil
	if !bytes.Contains(text, []byte(`"persistentVolumeClaim"`)) {
		return nil
	}
	var all []claimVolume
	err := bounded.Unmarshal(text, &all, 0)
	all = slices.DeleteFunc(all, func(v claimVolume) bool { return v.Claim == nil })
	if err == nil && len(all) <= MaxClaims {
		*c = slices.Clone(all)
	} else {
		c.add("")
	}
	return nil
}

// ClaimNames returns the existing claims that a Pod's volumes refer to. An ephemeral volume has no
// data yet, so it is left out.
func ClaimNames(volumes []corev1.Volume) (names []string) {
	for i := range volumes {
		if claim := volumes[i].PersistentVolumeClaim; claim != nil {
			names = append(names, claim.ClaimName)
		}
	}
	return names
}

// SetClaims sets the claims of a spec to those that the volumes name.
func SetClaims(spec *Spec, volumes []corev1.Volume) {
	var claims claimVolumes
	for _, name := range ClaimNames(volumes) {
		claims.add(name)
	}
	spec.Claims = claims
}

// addClaimTemplates adds the claims of a StatefulSet's first Pod, for which its template stands.
func (w *Workload) addClaimTemplates(object []byte) {
	owner := w.Template.Owner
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
	if err := bounded.Unmarshal(object, &set, 0); err != nil || len(set.Spec.ClaimTemplates) > MaxClaims {
		w.Pod.Spec.Claims.add("")
		return
	}
	for _, template := range set.Spec.ClaimTemplates {
		w.Pod.Spec.Claims.add(fmt.Sprintf("%.253s-%.253s-%d", template.Metadata.Name, owner.Name, set.Spec.Ordinals.Start))
	}
}
