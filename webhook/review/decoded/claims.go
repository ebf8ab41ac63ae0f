package decoded

import (
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// MaxClaims limits the PersistentVolumeClaims that are read for one request.
const MaxClaims = 128

// unnamedClaim is the name of an entry in claimVolumes whose claim cannot be looked up. Such an entry stands for
// one of two things:
//
//   - a volume that names no claim, such as an ephemeral volume or a cloud disk
//   - volumes that were not decoded, because they were invalid or too many
const unnamedClaim = ""

// claimVolumes holds those of a Pod's volumes that may limit its nodes.
type claimVolumes []claimVolume

type claimVolume struct {
	Claim *claimSource `json:"persistentVolumeClaim"`
	// Ephemeral is set for an ephemeral volume, whose Claim has no name.
	Ephemeral *ephemeralSource `json:"ephemeral,omitzero"`
}

// Template returns the claim that is created with the Pod if the volume's claim does not exist, or nil. of is the
// template to which the volume belongs, and is nil for a real Pod.
func (v claimVolume) Template(of *Template) *corev1.PersistentVolumeClaim {
	if v.Ephemeral != nil {
		return v.Ephemeral.Template.claim()
	}
	if of == nil {
		return nil
	}

	if i := slices.Index(of.ClaimPrefixes(), v.prefix()); i >= 0 {
		return of.ClaimTemplates[i].claim()
	}
	return nil
}

// prefix returns the name of the claim without an ordinal at its end.
func (v claimVolume) prefix() string { return strings.TrimRight(v.Claim.Name, "0123456789") }

// OfReplica returns the volumes of a StatefulSet's template with the claims of the Pod that has the given ordinal.
func (c claimVolumes) OfReplica(of *Template, ordinal string) claimVolumes {
	prefixes := of.ClaimPrefixes()
	own := slices.Clone(c)
	for i := range own {
		if prefix := own[i].prefix(); slices.Contains(prefixes, prefix) {
			own[i].Claim = &claimSource{prefix + ordinal}
		}
	}
	return own
}

type ephemeralSource struct {
	Template *ClaimTemplate `json:"volumeClaimTemplate,omitzero"`
}

type claimSource struct {
	Name string `json:"claimName"`
}

func (c *claimVolumes) add(name string) { *c = append(*c, claimVolume{Claim: &claimSource{name}}) }

func (c *claimVolumes) addEphemeral(source *ephemeralSource) {
	*c = append(*c, claimVolume{Claim: &claimSource{unnamedClaim}, Ephemeral: source})
}

// volumeSource holds a volume's claim, and the sources that the scheduler allows on every node. Keep it in step
// with claimsOf.
type volumeSource struct {
	Claim       *claimSource     `json:"persistentVolumeClaim"`
	ConfigMap   *bounded.Unread  `json:"configMap"`
	CSI         *bounded.Unread  `json:"csi"`
	DownwardAPI *bounded.Unread  `json:"downwardAPI"`
	Ephemeral   *ephemeralSource `json:"ephemeral"`
	EmptyDir    *bounded.Unread  `json:"emptyDir"`
	HostPath    *bounded.Unread  `json:"hostPath"`
	Image       *bounded.Unread  `json:"image"`
	NFS         *bounded.Unread  `json:"nfs"`
	Projected   *bounded.Unread  `json:"projected"`
	Secret      *bounded.Unread  `json:"secret"`
}

// UnmarshalJSON decodes spec.volumes. It never fails, because a Pod must not be denied for its volumes.
func (c *claimVolumes) UnmarshalJSON(text []byte) error {
	*c = nil
	var all []volumeSource
	err := bounded.Unmarshal(text, &all, bounded.WholeText)
	for _, volume := range all {
		switch {
		case volume.Ephemeral != nil: // first, because an encoded claimVolume has both fields
			c.addEphemeral(volume.Ephemeral)
		case volume.Claim != nil:
			c.add(volume.Claim.Name)
		case volume == volumeSource{}: // another source, which may limit the Pod's nodes
			c.add(unnamedClaim)
		}
	}

	// If the volumes are invalid or too many, one entry stands for all of them.
	if err != nil || len(*c) > MaxClaims {
		*c = claimVolumes{{Claim: &claimSource{Name: unnamedClaim}}}
	}
	return nil
}

// claimsOf selects the same volumes as UnmarshalJSON, from volumes that are decoded already. It does not apply
// MaxClaims.
func claimsOf(volumes []corev1.Volume) (claims claimVolumes) {
	for i := range volumes {
		v := &volumes[i]
		fromAPI := v.ConfigMap != nil || v.Secret != nil || v.DownwardAPI != nil || v.Projected != nil
		onAnyNode := v.EmptyDir != nil || v.HostPath != nil || v.Image != nil || v.CSI != nil || v.NFS != nil
		switch {
		case v.Ephemeral != nil:
			claims.addEphemeral(&ephemeralSource{claimTemplateOf(v.Ephemeral.VolumeClaimTemplate)})
		case v.PersistentVolumeClaim != nil:
			claims.add(v.PersistentVolumeClaim.ClaimName)
		case !fromAPI && !onAnyNode:
			claims.add(unnamedClaim)
		}
	}
	return claims
}

// IsOwnClaim reports whether a claim is named after the Pod, as the claims of StatefulSets and database
// operators are. Any other claim may be shared with other Pods. template is set if pod is the Pod
// template of a workload, and nil for a real Pod.
func IsOwnClaim(claim string, pod *Pod, template *Template) bool {
	// A StatefulSet names its claims <claim template>-<StatefulSet>-<ordinal>.
	if template != nil && template.Owner.Kind == "StatefulSet" {
		return strings.HasSuffix(strings.TrimRight(claim, "0123456789"), "-"+template.Owner.Name+"-")
	}

	name := pod.Metadata.Name
	return name != "" && (claim == name || strings.HasSuffix(claim, "-"+name) || strings.HasPrefix(claim, name+"-"))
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

// addClaimTemplates adds the claims that a StatefulSet's volumeClaimTemplates give its first Pod. That Pod
// represents the Pod template in the review.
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
			ClaimTemplates []ClaimTemplate `json:"volumeClaimTemplates"`
		} `json:"spec"`
	}
	err := bounded.Unmarshal(object, &set, bounded.WholeText)
	if err != nil || len(set.Spec.ClaimTemplates) > MaxClaims {
		w.Pod.Spec.Claims.add(unnamedClaim)
		return
	}

	w.Template.ClaimTemplates = set.Spec.ClaimTemplates
	for _, prefix := range w.Template.ClaimPrefixes() {
		w.Pod.Spec.Claims.add(prefix + strconv.Itoa(set.Spec.Ordinals.Start))
	}
}
