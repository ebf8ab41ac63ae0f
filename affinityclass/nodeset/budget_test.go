package nodeset

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// largest approximates the maximum object size. etcd accepts 1.5 MiB.
const largest = 1_500_000

// worstCase is a subset check designed to be slow: huge in one dimension, or small and hard.
type worstCase struct {
	name  string
	inner formula
	outer Set
	want  string
}

func worstCases() []worstCase {
	full := largestClasses(300)
	return []worstCase{
		{"many terms", anyOf(largest/70, func(i int) corev1.NodeSelectorTerm { return all(in(key(i%16), value(i))) }), full, "Outside"},
		{"many terms that are inside", anyOf(largest/5_000, outerTerm), full, "Unproven"},
		{"many terms that contradict themselves", anyOf(largest/120, func(i int) corev1.NodeSelectorTerm {
			return all(in("a", "x"), in("a", "y"))
		}), full, "Unproven"},
		{"many empty terms", anyOf(largest/3, func(int) corev1.NodeSelectorTerm { return all() }), full, "Unproven"},
		{"many requirements", only(largest/70, func(i int) corev1.NodeSelectorRequirement { return in(key(i), "v") }), full, "Unproven"},
		{"many requirements on one key", only(largest/70, func(i int) corev1.NodeSelectorRequirement { return notIn(key(0), value(i)) }), full, "Unproven"},
		{"many values", only(1, func(int) corev1.NodeSelectorRequirement { return in(key(0), list(largest/10)...) }), full, "Unproven"},
		{"as many values as can be read", only(1, func(int) corev1.NodeSelectorRequirement { return in(key(0), list(3500)...) }), full, "Outside"},
		{"a value as long as the object", only(1, func(int) corev1.NodeSelectorRequirement { return in(key(0), strings.Repeat("a", largest)) }), full, "Inside"},
		{"a key as long as the object", only(1, func(int) corev1.NodeSelectorRequirement { return in(strings.Repeat("a.", largest/2)) }), full, "Inside"},
		{"many keys of the maximum length", only(2400, func(i int) corev1.NodeSelectorRequirement {
			return in(fmt.Sprintf("%s/%063d", strings.Repeat("a", 253), i), strings.Repeat("v", 63))
		}), full, "Unproven"},
		{"many pairs", formula{Labels: pairs(largest / 20)}, full, "Unproven"},
		{"integers whose plain spellings are refused", only(2, func(i int) corev1.NodeSelectorRequirement {
			return []corev1.NodeSelectorRequirement{gt(key(0), "0"), notIn(key(0), list(3500)...)}[i]
		}), full, "Unproven"},
		{"no constraint before the most allowed classes", formula{}, full, "Outside"},
		{"pigeons and holes", only(9, func(i int) corev1.NodeSelectorRequirement { return in(key(i), list(8)...) }), pigeonhole(8), "Unproven"},
		{"random clauses of three", only(200, func(i int) corev1.NodeSelectorRequirement { return in(key(i), "0", "1") }), clauses(200, 900), "Unproven"},
		{"many cheap points before an expensive one", formula{}, ladder(60), "Outside"},
	}
}

func TestSubset_WorstCasesStopAtBudget(t *testing.T) {
	if testing.Short() {
		t.Skip("builds 1.5 MB formulas, which is slow under the race detector")
	}
	for _, tt := range worstCases() {
		t.Run(tt.name, func(t *testing.T) {
			m := &meter{left: Budget}
			answer := decideSubset(tt.inner.set(), tt.outer.union, m)
			t.Logf("%s after %d steps", name(answer), Budget-max(m.left, 0))
			if got := name(answer); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
			if _, unproven := answer.(Unproven); unproven && !m.exhausted() {
				t.Errorf("unproven with %d steps left", m.left)
			}
			if o, ok := answer.(Outside); ok && (!newWorld().isWitness(o.Witness, newOracle(tt.inner), nil) || tt.outer.union.mayContain(&o.Witness, unmetered())) {
				t.Errorf("%s is not a valid witness", o.Witness)
			}
		})
	}
}

// One Pod can be checked against nine classes with 17 subset checks each, so the total needs a
// limit.
func TestAllowance_LimitsTotalSteps(t *testing.T) {
	hard := only(9, func(i int) corev1.NodeSelectorRequirement { return in(key(i), list(8)...) })
	a := NewAllowance(4)
	for range 4 {
		if got := name(a.Subset(hard.set(), pigeonhole(8))); got != "Unproven" {
			t.Fatalf("got %s, want what costs all of Budget", got)
		}
	}
	if a.left != 0 {
		t.Fatalf("%d steps are left", a.left)
	}
	easy := formula{Labels: map[string]string{"zone": "dc1"}}
	if got := name(a.Subset(only(1, func(int) corev1.NodeSelectorRequirement { return in("zone", "dc1") }).set(), easy.set())); got != "Unproven" {
		t.Errorf("with nothing left an answer is %s", got)
	}
	if got := name(a.Subset(easy.set(), easy.set())); got != "Inside" {
		t.Errorf("a plain case costs nothing, and is %s", got)
	}
}

func key(i int) string { return fmt.Sprintf("key-%d", i) }

func value(i int) string { return fmt.Sprintf("v%d", i) }

func list(n int) []string {
	values := make([]string, n)
	for i := range values {
		values[i] = fmt.Sprint(i)
	}
	return values
}

func pairs(n int) map[string]string {
	m := map[string]string{}
	for i := range n {
		m[key(i)] = "v"
	}
	return m
}

func requirement(key string, op corev1.NodeSelectorOperator, values ...string) corev1.NodeSelectorRequirement {
	return corev1.NodeSelectorRequirement{Key: key, Operator: op, Values: values}
}

func in(key string, values ...string) corev1.NodeSelectorRequirement {
	return requirement(key, corev1.NodeSelectorOpIn, values...)
}

func notIn(key string, values ...string) corev1.NodeSelectorRequirement {
	return requirement(key, corev1.NodeSelectorOpNotIn, values...)
}

func gt(key, value string) corev1.NodeSelectorRequirement {
	return requirement(key, corev1.NodeSelectorOpGt, value)
}

func all(r ...corev1.NodeSelectorRequirement) corev1.NodeSelectorTerm {
	return corev1.NodeSelectorTerm{MatchExpressions: r}
}

// only returns a formula with one term of n requirements.
func only(n int, r func(i int) corev1.NodeSelectorRequirement) formula {
	return anyOf(1, func(int) corev1.NodeSelectorTerm {
		t := all()
		for i := range n {
			t.MatchExpressions = append(t.MatchExpressions, r(i))
		}
		return t
	})
}

func anyOf(n int, term func(i int) corev1.NodeSelectorTerm) formula {
	s := &corev1.NodeSelector{}
	for i := range n {
		s.NodeSelectorTerms = append(s.NodeSelectorTerms, term(i))
	}
	return formula{Selector: s}
}

// A witness appears in denial messages, logs and the API server's audit log.
func TestWitness_StringTruncatesLabels(t *testing.T) {
	got := Witness{Name: "n1", Labels: pairs(3000)}.String()
	if strings.Count(got, "=") != 1+maxShownLabels || !strings.HasSuffix(got, "=v and 2968 more labels") {
		t.Errorf("%d bytes: %.100s", len(got), got)
	}
}

// outerTerm returns a term of the maximum size: 16 requirements of 16 values.
func outerTerm(i int) corev1.NodeSelectorTerm {
	t := all()
	for k := range 16 {
		r := in(key(k))
		for v := range 16 {
			r.Values = append(r.Values, fmt.Sprintf("v%d", i%97+v*(k+1)))
		}
		t.MatchExpressions = append(t.MatchExpressions, r)
	}
	return t
}

// largestClasses returns a union of classes of the maximum size.
func largestClasses(classes int) Set {
	var sets []Set
	for c := range classes {
		f := anyOf(16, func(i int) corev1.NodeSelectorTerm { return outerTerm(c*16 + i) })
		sets = append(sets, f.set())
	}
	return Union(sets...)
}

// pigeonhole returns the nodes on which two of holes+1 pigeons share a hole. That includes every
// node on which each pigeon has a hole.
func pigeonhole(holes int) Set {
	s := &corev1.NodeSelector{}
	for hole := range holes {
		for p := range holes + 1 {
			for q := range p {
				s.NodeSelectorTerms = append(s.NodeSelectorTerms, all(in(key(p), fmt.Sprint(hole)), in(key(q), fmt.Sprint(hole))))
			}
		}
	}
	return Of(nil, s).Compile()
}

// clauses returns the nodes that violate one of n random three-variable clauses.
func clauses(variables, n int) Set {
	d := rand.New(rand.NewPCG(1, 2))
	s := &corev1.NodeSelector{}
	for range n {
		t := all()
		for _, v := range d.Perm(variables)[:3] {
			t.MatchExpressions = append(t.MatchExpressions, in(key(v), fmt.Sprint(d.IntN(2))))
		}
		s.NodeSelectorTerms = append(s.NodeSelectorTerms, t)
	}
	return Of(nil, s).Compile()
}

// ladder returns the nodes that lack both labels of one of n pairs. A node outside it needs one
// label from each pair, so there are 2^n smallest witnesses.
func ladder(n int) Set {
	s := &corev1.NodeSelector{}
	for i := range n {
		s.NodeSelectorTerms = append(s.NodeSelectorTerms, all(
			requirement(key(i), corev1.NodeSelectorOpDoesNotExist), requirement(key(i+n), corev1.NodeSelectorOpDoesNotExist)))
	}
	return Of(nil, s).Compile()
}
