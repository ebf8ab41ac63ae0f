package nodeset

import "slices"

// literals indexes the terms that are equivalent to a nodeSelector. It finds whether a Pod's
// nodeSelector contains all pairs of some term, at a cost that does not grow with the number of
// classes.
type literals struct {
	all   bool              // some term is empty and so matches every node
	keys  []string          // distinct first keys of the terms
	first map[pair][][]pair // maps a term's first pair to its remaining pairs
}

type pair struct{ key, value string }

func newLiterals(terms []term) literals {
	l := literals{first: map[pair][][]pair{}}
	for _, t := range terms {
		pairs, ok := literalPairs(t)
		switch {
		case !ok:
		case len(pairs) == 0:
			l.all = true
		default:
			l.first[pairs[0]] = append(l.first[pairs[0]], pairs[1:])
			l.keys = append(l.keys, pairs[0].key)
		}
	}
	slices.Sort(l.keys)
	l.keys = slices.Compact(l.keys)
	return l
}

// literalPairs returns the label pairs of a term, or false if a nodeSelector cannot express the
// term. A node name requirement becomes a pair with the empty key, which no valid nodeSelector has.
func literalPairs(t term) (pairs []pair, ok bool) {
	for i := range t {
		l := &t[i]
		if !l.listed || len(l.only) != 1 {
			return nil, false
		}
		pairs = append(pairs, pair{l.key, l.only[0]})
	}
	return pairs, true
}

// contain reports whether every node with these labels matches one of the indexed terms.
func (l *literals) contain(labels map[string]string) bool {
	return l.all || slices.ContainsFunc(l.keys, func(key string) bool {
		value, ok := labels[key]
		return ok && slices.ContainsFunc(l.first[pair{key, value}], func(rest []pair) bool {
			return !slices.ContainsFunc(rest, func(p pair) bool {
				value, ok := labels[p.key]
				return !ok || value != p.value
			})
		})
	})
}
