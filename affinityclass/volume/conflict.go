// Package volume finds PersistentVolumes that the nodes of an AffinityClass cannot reach, or whose nodes
// a Pod no longer tolerates. A Pod that mounts such a volume is admitted, but stays Pending. The package also
// finds where the volume of a new claim may be created. It reads only through a Storage.
package volume

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// Conflict describes a bound volume that no node of a Pod's classes can reach, or whose nodes the Pod does not tolerate.
type Conflict struct {
	Claim  string `json:"claim"`
	Volume string `json:"volume"`
	// Location is where the volume can be mounted, such as topology.kubernetes.io/zone=dc2.
	Location string   `json:"location"`
	Classes  []string `json:"classes"`
	// Taint keeps the Pod off the volume's nodes. CheckTolerations sets it instead of Classes.
	Taint string `json:"-"`
}

// String names the claim, the volume, its location, and the classes or the taint.
func (c Conflict) String() string {
	if c.Taint != "" {
		return fmt.Sprintf("claim %s is bound to volume %s in %s, where its Pod no longer tolerates the taint %s", c.Claim, c.Volume, c.Location, c.Taint)
	}
	return fmt.Sprintf(`claim %s is bound to volume %s in %s, which no node of AffinityClass "%s" can reach`,
		c.Claim, c.Volume, c.Location, strings.Join(c.Classes, `" and "`))
}

// Check reports whether a Pod that must be in all of the classes is unable to mount the volume of a
// claim. There is no conflict if one of the given nodes is in all the classes and can reach the volume.
// Otherwise, either of these shows a conflict:
//   - One of the given nodes can reach the volume, but is outside a class.
//   - The volume's node affinity contradicts one of the classes.
//
// Without nodes, Check cannot compare a volume and a class that use different label keys, such as a local
// volume's hostname and a class's zone.
func Check(claim string, volume *corev1.PersistentVolume, nodes []*corev1.Node, classes ...*affinityclass.Class) (Conflict, bool) {
	reach := reachOf(volume)
	if len(classes) == 0 || !reach.isLimited() {
		return Conflict{}, false
	}

	canMount := reach.matcher()
	reachableFromOutside := false
	for _, node := range nodes {
		if !canMount(node) {
			continue
		}
		outsideSomeClass := slices.ContainsFunc(classes, func(class *affinityclass.Class) bool { return !class.Has(node) })
		if !outsideSomeClass {
			return Conflict{}, false
		}
		reachableFromOutside = true
	}

	// No given node of the classes can mount the volume. If another node can, that is a conflict. If none can,
	// the list of nodes may be incomplete, so only a proof from the labels shows a conflict.
	if !reachableFromOutside && !slices.ContainsFunc(classes, reach.contradicts) {
		return Conflict{}, false
	}

	conflict := Conflict{Claim: claim, Volume: volume.Name, Location: reach.String()}
	for _, class := range classes {
		conflict.Classes = append(conflict.Classes, class.Name())
	}
	return conflict, true
}

// IsPinned reports whether only some nodes can mount a volume.
func IsPinned(volume *corev1.PersistentVolume) bool { return reachOf(volume).isLimited() }

// reach describes the nodes that can mount a volume.
type reach struct {
	affinity *corev1.NodeSelector // nil if the volume has none
	// zones holds the volume's zone and region labels, which predate volume node affinity.
	zones []corev1.NodeSelectorRequirement
}

// zoneKey is a zone or region label, with its deprecated name.
type zoneKey struct{ current, deprecated string }

var zoneKeys = []zoneKey{
	{corev1.LabelTopologyZone, corev1.LabelFailureDomainBetaZone},
	{corev1.LabelTopologyRegion, corev1.LabelFailureDomainBetaRegion},
}

func reachOf(volume *corev1.PersistentVolume) reach {
	var r reach
	if volume.Spec.NodeAffinity != nil {
		r.affinity = volume.Spec.NodeAffinity.Required
	}

	for _, key := range zoneKeys {
		value := zoneLabel(volume.Labels, key.current)
		if value == "" {
			continue
		}
		r.zones = append(r.zones, corev1.NodeSelectorRequirement{
			Key:      key.current,
			Operator: corev1.NodeSelectorOpIn,
			Values:   strings.Split(value, "__"), // the separator for a volume in several zones
		})
	}
	return r
}

// zoneLabel returns the value of a zone or region label, or else that of its deprecated name.
func zoneLabel(labels map[string]string, key string) string {
	for _, known := range zoneKeys {
		if known.current == key && labels[key] == "" {
			return labels[known.deprecated]
		}
	}
	return labels[key]
}

// inZones reports whether a node matches the volume's zone labels. As in the Filter of kube-scheduler's
// VolumeZone plugin (Kubernetes 1.37), a node without any zone or region label matches.
func (r reach) inZones(node *corev1.Node) bool {
	if zoneLabel(node.Labels, corev1.LabelTopologyZone) == "" && zoneLabel(node.Labels, corev1.LabelTopologyRegion) == "" {
		return true
	}

	for _, zone := range r.zones {
		if !slices.Contains(zone.Values, zoneLabel(node.Labels, zone.Key)) {
			return false
		}
	}
	return true
}

// terms returns the volume's node affinity terms, each with the zone labels added.
func (r reach) terms() []corev1.NodeSelectorTerm {
	if r.affinity == nil {
		return []corev1.NodeSelectorTerm{{MatchExpressions: r.zones}}
	}
	terms := slices.Clone(r.affinity.NodeSelectorTerms)
	for i := range terms {
		terms[i].MatchExpressions = slices.Concat(terms[i].MatchExpressions, r.zones)
	}
	return terms
}

// contradicts reports whether it is proven that no node of the class can reach the volume.
func (r reach) contradicts(class *affinityclass.Class) bool {
	// Build a selector for the nodes that match both the volume and the class.
	both := &corev1.NodeSelector{}
	for _, volumeTerm := range r.terms() {
		for _, classTerm := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
			both.NodeSelectorTerms = append(both.NodeSelectorTerms, corev1.NodeSelectorTerm{
				MatchExpressions: slices.Concat(volumeTerm.MatchExpressions, classTerm.MatchExpressions),
				MatchFields:      slices.Concat(volumeTerm.MatchFields, classTerm.MatchFields),
			})
		}
	}

	// Subset returns Inside if it can prove that the first set is within the second. Only an empty set is
	// within the empty set.
	matchingNodes := nodeset.Of(nil, both)
	emptySet := nodeset.Union()
	return nodeset.Subset(matchingNodes, emptySet) == nodeset.Inside{}
}

// maxLocationBytes keeps a Conflict short enough for an admission warning.
const maxLocationBytes = 100

func (r reach) String() string {
	var alternatives []string
	for _, term := range r.terms() {
		var parts []string
		for _, requirement := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			text := formatRequirement(requirement)
			if !slices.Contains(parts, text) {
				parts = append(parts, text)
			}
		}
		alternatives = append(alternatives, strings.Join(parts, ","))
	}
	return bounded.Shorten(strings.Join(alternatives, " or "), maxLocationBytes)
}

// formatRequirement returns text such as "zone=a", "zone in (a,b)" or "zone exists".
func formatRequirement(r corev1.NodeSelectorRequirement) string {
	var text string
	if r.Operator == corev1.NodeSelectorOpIn && len(r.Values) == 1 {
		text = r.Key + "=" + r.Values[0]
	} else {
		text = fmt.Sprintf("%s %s (%s)", r.Key, strings.ToLower(string(r.Operator)), strings.Join(r.Values, ","))
	}
	return strings.TrimSuffix(text, " ()") // an operator such as Exists has no values
}

// isLimited reports whether some nodes may be unable to mount the volume.
func (r reach) isLimited() bool { return r.affinity != nil || len(r.zones) > 0 }

// matcher returns a function that reports whether a node can mount the volume.
func (r reach) matcher() func(*corev1.Node) bool {
	if r.affinity == nil {
		return r.inZones
	}
	selector := nodeaffinity.NewLazyErrorNodeSelector(r.affinity)
	return func(node *corev1.Node) bool {
		matches, _ := selector.Match(node) // an invalid term matches no node
		return matches && r.inZones(node)
	}
}
