package classes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Field is a property of a class, as the reports word it.
type Field struct {
	Name, Text string
	IsFault    bool
	All        []string // the whole list, if the Text names only a part
}

// optionalFields returns the properties that only some classes have.
func optionalFields(c *describe.Class) []Field {
	counts := cmp.Or(c.NodeCounts, &v1alpha1.NodeCounts{})

	var reserved string
	if c.Exclusive != nil {
		reserved = "by taint " + strings.Join(output.MapSlice(c.Exclusive.Taints, v1alpha1.ExclusiveTaint.String), ", ") + ", for "
		if len(c.Exclusive.Namespaces) > 0 {
			reserved += strings.Join(c.Exclusive.Namespaces, ", ") + " and "
		}
		reserved += "namespaces that have it among their allowed classes"
		if counts.Untainted > 0 {
			reserved += fmt.Sprintf("; a taint is missing on %s", output.Plural(int(counts.Untainted), "node"))
		}
	}

	var notReady string
	if counts.Matching > 0 && counts.Ready == 0 { // a class without nodes may be a pool that has scaled to zero
		notReady = "each of its nodes is cordoned or not ready"
	}

	preferred := output.MapSlice(c.Preferred, func(term v1alpha1.PreferredNodeSelectorTerm) string {
		return fmt.Sprintf("%s (weight %d)", term.Text(), term.Weight)
	})
	spread := output.MapSlice(c.Spread, func(s v1alpha1.TopologySpread) string {
		limits := fmt.Sprintf("maxSkew %d", max(s.MaxSkew, 1))
		if s.MinDomains > 0 {
			limits += fmt.Sprintf(", minDomains %d", s.MinDomains)
		}
		return fmt.Sprintf("over %s (%s, %s)", s.TopologyKey, limits, cmp.Or(s.WhenUnsatisfiable, corev1.DoNotSchedule))
	})

	var preferredBy string
	if c.Usage != nil && c.Usage.PreferredDefault != nil {
		preferredBy = "as a default by " + c.Usage.PreferredDefault.String()
	}

	return withoutEmpty([]Field{
		{Name: "Invalid", Text: c.Invalid, IsFault: true},
		{Name: "Reserved", Text: reserved, IsFault: counts.Untainted > 0},
		describeEnclosingPools(c.ReservedByOthers),
		{Name: "Not ready", Text: notReady, IsFault: true},
		{Name: "Prefers", Text: strings.Join(preferred, ", ")},
		{Name: "Spreads", Text: strings.Join(spread, ", ")},
		{Name: "Preferred", Text: preferredBy},
	})
}

// describeEnclosingPools returns a field without a Text unless other classes reserve all nodes of a class.
func describeEnclosingPools(others *describe.Reservation) Field {
	if others == nil || !others.All {
		return Field{}
	}

	pool := "that pool"
	if len(others.Classes) > 1 {
		pool = "one of those pools"
	}
	text := "its nodes are reserved by " + nameClasses(others.Classes) + ", so a namespace needs access to " + pool + " too"
	if others.Untainted > 0 {
		text += "; a taint is missing on " + output.Plural(others.Untainted, "node") + ", which others can still use"
	}
	return Field{Name: "Inside", Text: text, IsFault: others.Untainted > 0}
}

func withoutEmpty(fields []Field) []Field {
	return slices.DeleteFunc(fields, func(f Field) bool { return f.Text == "" })
}

func nameClasses(names []string) string {
	if len(names) == 1 {
		return "class " + names[0]
	}
	return "the classes " + output.JoinShort(names)
}
