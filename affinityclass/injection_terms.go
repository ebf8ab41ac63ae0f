package affinityclass

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

// This file records which requirements an injection added to a Pod's required node affinity, and removes
// them again, also after someone else has edited the terms.
//
// Injection extends each of the Pod's own terms with each term of the class. The code distinguishes:
//
//	own term       a term that the Pod had before injection, in AffinityChange.Before
//	injected term  an own term plus the added requirements, in AffinityChange.After
//	entry          the AddedRequirements that records one injected term
//	current term   a term that the Pod has now, which may be an edited injected term
//
// Inject calls addedRequirements to write the entries. Injection.Revert calls revert, which pairs each entry
// with a current term (locate), and then strips the added requirements from those terms (commonTerm).

// AffinityChange replaces a Pod's required node affinity with a narrower one.
type AffinityChange struct {
	Before *corev1.NodeSelector `json:"before,omitempty"` // nil if the Pod had none
	After  *corev1.NodeSelector `json:"-"`                // not recorded, because it is in the Pod's spec
	// Digest identifies After. Records of the first format lack it.
	Digest string `json:"digest,omitempty"`
}

// AddedRequirements describes an injected term as one of the Pod's own terms, followed by requirements.
type AddedRequirements struct {
	// Term is an index into the terms of AffinityChange.Before. It is 0 if the Pod had none.
	Term             int                              `json:"term,omitzero"`
	MatchExpressions []corev1.NodeSelectorRequirement `json:"matchExpressions,omitempty"`
	MatchFields      []corev1.NodeSelectorRequirement `json:"matchFields,omitempty"`
}

// addedRequirements returns an entry for each term of After. origins holds for each of them the index of the
// term of Before that it extends.
func (c *AffinityChange) addedRequirements(origins []int) []AddedRequirements {
	var added []AddedRequirements
	for i, term := range c.After.NodeSelectorTerms {
		own := c.ownTerm(origins[i])
		added = append(added, AddedRequirements{
			Term:             origins[i],
			MatchExpressions: term.MatchExpressions[len(own.MatchExpressions):],
			MatchFields:      term.MatchFields[len(own.MatchFields):],
		})
	}
	return added
}

// digestOf returns a short hash of a selector. The record stores it in place of the injected terms, so that
// revert can detect whether they were edited.
func digestOf(selector *corev1.NodeSelector) string {
	text, _ := json.Marshal(selector) // plain data cannot fail
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// ownTerm returns a term of Before, or an empty one. The index may come from a forged record.
func (c *AffinityChange) ownTerm(i int) corev1.NodeSelectorTerm {
	if c.Before == nil || i < 0 || i >= len(c.Before.NodeSelectorTerms) {
		return corev1.NodeSelectorTerm{}
	}
	return c.Before.NodeSelectorTerms[i]
}

// Limits on the work of matching edited terms with a record. Both are untrusted input.
const (
	maxEditedTerms          = 2 * MaxInjectedTerms
	maxRecordedRequirements = 1024
)

// recordedTerms is the part of a record that is about the required node affinity.
type recordedTerms struct {
	*AffinityChange
	added []AddedRequirements // one entry for each injected term
}

// revert returns the required node affinity without the added requirements. It keeps the requirements and
// terms that others have added since.
//
// One of the Pod's own terms becomes one injected term for each alternative of the class. They are merged
// again only if they all still exist, and differ only in what was added. Otherwise someone has chosen among
// the alternatives, and removing the class would widen that choice.
//
// For example, a Pod with the term "disk=ssd" got a class with the terms "zone=a" or "zone=b":
//
//	current terms                                           result
//	"disk=ssd, zone=a" or "disk=ssd, zone=b"                "disk=ssd"
//	"disk=ssd, zone=a, gpu" or "disk=ssd, zone=b, gpu"      "disk=ssd, gpu"
//	"disk=ssd, zone=a, gpu" or "disk=ssd, zone=b"           unchanged: the terms differ in "gpu"
//	"disk=ssd, zone=a"                                      unchanged: someone has chosen zone a
func (c recordedTerms) revert(current *corev1.NodeSelector) *corev1.NodeSelector {
	// A record without a digest cannot show an edit, so it counts as unedited.
	if c.Digest == "" || c.Digest == digestOf(current) {
		return c.Before
	}
	if digestOf(current) == digestOf(c.Before) {
		return current // someone has already restored the Pod's own terms
	}

	// Leave the affinity as it is if there is none, or if matching it with the record would cost too much.
	if current == nil || len(current.NodeSelectorTerms) > maxEditedTerms || !c.isSmall() {
		return current
	}

	// The terms were edited. Find the current term that each injected term has become.
	terms := current.NodeSelectorTerms
	positions := c.locate(terms)

	alternatives := map[int][]int{} // the entries of c.added, by the own term that they extend
	for entry, added := range c.added {
		alternatives[added.Term] = append(alternatives[added.Term], entry)
	}

	// Replace each group of alternatives with the one term that they share, in the position of the first.
	reverted := slices.Clone(terms)
	dropped := make([]bool, len(terms)) // the terms to drop, because the first of their group replaces them
	for _, entries := range alternatives {
		common, ok := c.commonTerm(terms, positions, entries)
		if !ok {
			continue
		}

		first := positions[entries[0]]
		onlyHadAddedRequirements := nodeset.IsEmptyTerm(common) && !nodeset.IsEmptyTerm(terms[first])
		if onlyHadAddedRequirements {
			// Without the class, this term allows every node, and terms are ORed. An empty term would match
			// no node in Kubernetes, so remove the whole required affinity instead.
			return nil
		}
		reverted[first] = common
		for _, entry := range entries[1:] {
			dropped[positions[entry]] = true
		}
	}

	result := &corev1.NodeSelector{}
	for i, term := range reverted {
		if !dropped[i] {
			result.NodeSelectorTerms = append(result.NodeSelectorTerms, term)
		}
	}
	return result
}

// isSmall reports whether the record is within maxRecordedRequirements. Each entry counts as one more, so that
// the limit also covers entries without requirements.
func (c recordedTerms) isSmall() bool {
	size := 0
	for _, added := range c.added {
		own := c.ownTerm(added.Term)
		size += 1 + len(own.MatchExpressions) + len(own.MatchFields) + len(added.MatchExpressions) + len(added.MatchFields)
	}
	return size <= maxRecordedRequirements
}

// notFound is the position of an injected term that no longer exists.
const notFound = -1

// locatePasses lists the conditions under which locate takes a term for an injected one, strictest first.
// In every pass, the term must have the added requirements.
//
// Several entries can have the same added requirements. With the own terms "disk=ssd" or "gpu" and the class
// "zone=a", both injected terms contain "zone=a". The strict passes run first so that each entry gets its
// own term. The loose passes then find the terms that were moved, or whose own requirements were edited.
var locatePasses = []struct {
	ownRequirements bool // the term also still has the Pod's own requirements
	samePosition    bool // the term is where the injection put it
}{
	{ownRequirements: true, samePosition: true},
	{ownRequirements: true},
	{samePosition: true},
	{},
}

// locate returns for each entry of c.added the index of the term that it became, or notFound. No two
// entries get the same term.
func (c recordedTerms) locate(terms []corev1.NodeSelectorTerm) []int {
	present := make([]requirementSet, len(terms))
	for i, term := range terms {
		present[i] = requirementsOf(term)
	}

	positions := slices.Repeat([]int{notFound}, len(c.added))
	taken := make([]bool, len(terms))
	for _, pass := range locatePasses {
		for entry, added := range c.added {
			if positions[entry] != notFound {
				continue
			}

			wanted := requirementsOf(corev1.NodeSelectorTerm{MatchExpressions: added.MatchExpressions, MatchFields: added.MatchFields})
			if pass.ownRequirements {
				maps.Copy(wanted, requirementsOf(c.ownTerm(added.Term)))
			}

			for i := range terms {
				positionFits := !pass.samePosition || i == entry // injection wrote entry n for term n
				if !taken[i] && positionFits && present[i].containsAll(wanted) {
					positions[entry] = i
					taken[i] = true
					break
				}
			}
		}
	}
	return positions
}

// commonTerm removes the added requirements from the current term of each entry, and returns the term that remains.
// It returns false if an entry has no current term, or if the remaining terms differ.
func (c recordedTerms) commonTerm(terms []corev1.NodeSelectorTerm, positions, entries []int) (corev1.NodeSelectorTerm, bool) {
	var common corev1.NodeSelectorTerm
	for n, entry := range entries {
		if positions[entry] == notFound {
			return common, false
		}

		term := terms[positions[entry]]
		added := c.added[entry]
		rest := corev1.NodeSelectorTerm{
			MatchExpressions: withoutFirst(term.MatchExpressions, added.MatchExpressions),
			MatchFields:      withoutFirst(term.MatchFields, added.MatchFields),
		}
		if n == 0 {
			common = rest
		} else if !maps.Equal(requirementsOf(common), requirementsOf(rest)) {
			return common, false
		}
	}
	return common, true
}

// withoutFirst returns a copy of all without the first occurrence of each removed requirement. Injection
// adds a requirement only once, so a second occurrence is someone else's and stays.
func withoutFirst(all, removed []corev1.NodeSelectorRequirement) []corev1.NodeSelectorRequirement {
	pending := map[string]int{}
	for _, r := range removed {
		pending[requirementKey(r)]++
	}

	var rest []corev1.NodeSelectorRequirement
	for _, r := range all {
		if key := requirementKey(r); pending[key] > 0 {
			pending[key]--
		} else {
			rest = append(rest, r)
		}
	}
	return rest
}

// requirementSet holds the requirements of a term by requirementKey.
type requirementSet map[string]bool

func requirementKey(r corev1.NodeSelectorRequirement) string {
	return r.Key + "\x00" + string(r.Operator) + "\x00" + strings.Join(r.Values, "\x00")
}

func requirementsOf(term corev1.NodeSelectorTerm) requirementSet {
	set := requirementSet{}
	for _, r := range term.MatchExpressions {
		set["label "+requirementKey(r)] = true
	}
	for _, r := range term.MatchFields {
		set["field "+requirementKey(r)] = true
	}
	return set
}

func (s requirementSet) containsAll(other requirementSet) bool {
	for key := range other {
		if !s[key] {
			return false
		}
	}
	return true
}
