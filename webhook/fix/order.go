package fix

import (
	"cmp"
	"slices"
)

// This file has the one rule that orders the fixes of every denial, warning and report.
//
// During an incident, people follow the first fix without reading the others. It must therefore keep what an admin has
// decided: the class of a workload, and who may use which nodes. A namespace's default class is such a decision, as a
// named class is. The fix that ends a problem fastest is often the wrong one. A grant does let a web shop run that has
// copied the selector of the payments pool, but it then runs beside the card data.
//
// The code that finds fixes follows the same principle:
//
//   - If a Pod asks for nodes that it may not use, either its author or the admin may be wrong. A message then shows both
//     ways, and prints no command.
//   - If a workload has a class that its namespace may not use, no fix names a replacement. The admin may have forgotten the
//     grant, and another class may lack the devices or the architecture that the program needs.
//   - If a class that the namespace may use can take a Pending Pod, the grant of a reserved pool is offered only if the
//     workload runs there, or has lost that pool's toleration.
//   - If reserved pools share a taint, a denial names the pool that the Pod selects, or else one whose nodes suit it.
//   - No patch removes a constraint that names an architecture or operating system. One that names a device is removed only
//     if the workload's class supplies it.
//   - A node in the zone of a volume is advised only if the class and the Pod allow that zone. A local volume does not count.
//   - A first fix does not taint all the nodes that another class can use.
//   - For a node agent or a pinned helper without a class, the first fix is to check whether it needs those nodes, and the
//     second is an exemption.
//
// That code lists the fixes with the most specific first, and passes them to Order. The code that prints
// one fix gets it from Recommend.

// The ranks of Order.
const (
	keepsClass = iota
	leavesClass
	dropsPlatform // no trial shows on which nodes an image runs
	movesData     // it is slow and can lose data, so a class that reaches the volume is better
	widensAccess
)

func rank(f Fix) int {
	switch {
	case Widens(f):
		return widensAccess
	case f.Kind == MoveData:
		return movesData
	case f.DropsPlatform:
		return dropsPlatform
	case f.LeavesClass:
		return leavesClass
	}
	return keepsClass
}

// stayInside is the first fix if none of the known ones is safe to follow unread.
var stayInside = Fix{Kind: StayInside, Actor: User, Text: "change it to run on nodes that it may use"}

// Order returns a sorted copy of the fixes. Those that keep the class come first. They are followed by those that
// leave it, those that remove a constraint on the platform, those that move data, and those that widen access. Within each
// group, the fixes keep their order.
//
// A fix that widens access, or removes a constraint on the platform, is never first. If there is no other, Order adds one of
// the kind StayInside.
func Order(fixes []Fix) []Fix {
	ordered := slices.Clone(fixes)
	slices.SortStableFunc(ordered, func(a, b Fix) int { return cmp.Compare(rank(a), rank(b)) })

	if len(ordered) > 0 && (Widens(ordered[0]) || ordered[0].DropsPlatform) {
		return slices.Insert(ordered, 0, stayInside)
	}
	return ordered
}

// Recommendation is a list of fixes, split into those to print and the rest.
type Recommendation struct {
	// Ways has the best fix, and then the second way if a person must choose between two. It is empty if there is no fix.
	Ways []Fix
	// Others has the remaining fixes, in their order.
	Others []Fix
}

// Recommend chooses the fixes to print from a result of Order.
//
// If a Pod asks for nodes that it may not use, or for nodes outside its class, we cannot know whether its author or the
// admin is wrong. There are then two ways, with the grant, the exemption or the other class second. Neither has a
// command, because a person must choose. The same holds if the Pod may not need the platform that it selects.
func Recommend(ordered []Fix) Recommendation {
	if len(ordered) == 0 {
		return Recommendation{}
	}

	best, others := ordered[0], ordered[1:]
	at := slices.IndexFunc(others, permitsPod)
	if at < 0 && best.Kind == RemoveConstraint {
		at = slices.IndexFunc(others, func(f Fix) bool { return rank(f) == leavesClass })
	}
	if at < 0 {
		at = slices.IndexFunc(others, func(f Fix) bool { return f.DropsPlatform })
	}
	if at < 0 && best.Kind == AddNodes { // the volume may be in a place where the class must not be
		at = slices.IndexFunc(others, func(f Fix) bool { return f.Kind == MoveData })
	}
	if at < 0 || best.Kind == CorrectChange { // a correction restores what works today, so it stands alone
		return Recommendation{Ways: []Fix{best}, Others: others}
	}

	second := others[at]
	best.Command = ""
	second.Command, second.Patch = "", ""
	return Recommendation{Ways: []Fix{best, second}, Others: slices.Concat(others[:at], others[at+1:])}
}

// Joined returns the best fix, with any second way appended to its text, for a message of one line. It returns a zero
// Fix if there is none.
func (r Recommendation) Joined() Fix {
	switch len(r.Ways) {
	case 0:
		return Fix{}
	case 1:
		return r.Ways[0]
	}

	joined := r.Ways[0]
	joined.Text, joined.Wording = Clauses(joined.Line(), r.SecondWay()), Wording{}
	return joined
}

// SecondWay returns the clause that offers the second of the Ways, or "" if there is none.
func (r Recommendation) SecondWay() string {
	switch {
	case len(r.Ways) < 2:
		return ""
	case r.Ways[1].Actor == Admin && r.Ways[0].Actor != Admin:
		return "or, " + r.Ways[1].Instruction()
	}
	return "or " + r.Ways[1].Line()
}

// Widens reports whether a fix is a grant, an allowed class, an exemption or exclusion, or the opt-out of a whole
// namespace from its default class.
func Widens(f Fix) bool {
	optsOut := f.Kind == Correct && f.Object.Kind == "Namespace" && f.Field == "metadata.annotations"
	return optsOut || permitsPod(f)
}

// permitsPod reports whether a fix lets a Pod use nodes that it may not use now.
func permitsPod(f Fix) bool { return f.Kind == GrantClass || f.Kind == AllowClass || f.Kind == Exempt }

// IfIntended words a fix that accepts a change which may be a mistake. To add a node adapts nothing to that change, so it
// needs no condition.
func IfIntended(f Fix) Fix {
	if f.Kind == AddNodes {
		return f
	}
	return f.If("if you mean it")
}
