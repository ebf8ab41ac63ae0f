package conclusion

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file groups what a report says by cause, because one taint or one typo can stop hundreds of workloads. A report
// applies its limits to the groups, so that no cause hides another.

// Point is one statement about one object. Only Object and the Advice of the Conclusion are required.
type Point struct {
	Object inventory.Object
	scan.Conclusion

	// An Entry prints the other fields only if no other object has the same cause.
	Title   string   // replaces the name of the Object
	Total   int      // the number of its Pods
	Details []string // further lines about the Object

	rank int // its position in the input of GroupByCause, where the conclusion about a workload precedes its other Points
}

// PointOf returns the Point for one of the Points of a workload.
func PointOf(record *scan.WorkloadRecord, c scan.Conclusion) Point {
	return Point{Object: record.Object, Conclusion: c, Title: Title(record), Total: record.Observed.Pods}
}

// CauseKey is equal for the Points that have the same cause. Their results can differ, for example with the mode of
// their namespace.
type CauseKey struct {
	cause  advise.Cause
	phrase string // takes the place of the cause for a Point without a Problem
	// The kinds of the fixes distinguish a lost zone from a local volume, and keep one workload from hiding the grant that
	// another needs.
	volumeFix, secondWay fix.Kind
}

// Key returns the key by which a Point is grouped.
func (p Point) Key() CauseKey {
	key := CauseKey{cause: p.Advice.Key()}
	if p.Problem == "" {
		key.phrase = Phrase(p.Conclusion)
	}

	ways := output.Ways(p.Fixes)
	if len(ways) > 0 && p.Cause.NoNode == restart.CauseVolume {
		key.volumeFix = ways[0].Kind
	}
	if len(ways) > 1 {
		key.secondWay = ways[1].Kind
	}
	return key
}

// Group has the Points with one cause. It is never empty.
type Group []Point

// GroupByCause groups the Points, and puts the main cause first. A group has one Point for each object, the worst first.
func GroupByCause(points []Point) (groups []Group) {
	points = slices.Clone(points)
	for i := range points {
		points[i].rank = i
	}

	for _, same := range output.GroupBy(points, Point.Key) {
		byObject := output.GroupBy(same, func(p Point) inventory.Object { return p.Object })
		if len(byObject) == 1 {
			groups = append(groups, splitOwn(same)...)
			continue
		}

		g := output.MapSlice(byObject, func(own []Point) Point { return own[0] })
		slices.SortStableFunc(g, func(a, b Point) int { return Group{a}.Compare(Group{b}) })
		groups = append(groups, g)
	}

	slices.SortStableFunc(groups, Group.Compare)
	return groups
}

// splitOwn returns a group for each of the Points that one object has with one cause, such as its Pending Pods and its
// next Pod. A later Point keeps its Problem unless both are about Pods without a node, and not about
// different volumes.
func splitOwn(same []Point) (groups []Group) {
	for i, p := range same {
		isQuoted := same[0].Problem == p.Problem || same[0].Quotes != advise.Cause{}
		if i > 0 && p.Cause.NoNode != "" && (p.Cause.NoNode != restart.CauseVolume || isQuoted) {
			p.Problem = ""
		}
		groups = append(groups, Group{p})
	}
	return groups
}

// Compare puts the problems first, and then the Pods that are Pending for another reason than the policy. Among causes
// of one severity, it starts with the one that hits the most objects.
func (g Group) Compare(other Group) int {
	urgency := func(p Point) int {
		return slices.Index([]bool{Fails(p.Conclusion), p.Observed, p.Severity == diagnose.Warning, true}, true)
	}
	return cmp.Or(urgency(g[0])-urgency(other[0]), len(other)-len(g), g[0].Compare(other[0].Conclusion))
}

// Heading counts the workloads, as in "20 workloads cannot schedule Pods (PendingInClass)".
func (g Group) Heading() string {
	heading := Count(output.MapSlice(g, func(p Point) scan.Conclusion { return p.Conclusion }))
	if g[0].Object.Kind == "HelmRelease" || heading == "" { // Count is about workloads that do not run
		heading = output.Plural(len(g), g[0].Object.Kind) + " " + CountPhrase(g[0].Conclusion)
	}

	var reasons []string
	for _, p := range g {
		if reason := string(p.Reason); reason != "" && !IsUnverified(p.Conclusion) && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	if len(reasons) == 0 {
		return heading
	}
	return heading + " (" + strings.Join(reasons, ", ") + ")"
}

// Names returns a line that starts with prefix and names the objects, such as "Deployment shop/web, shop/cart".
func (g Group) Names(prefix string) string {
	return prefix + NameAll(output.MapSlice(g, func(p Point) inventory.Object { return p.Object }))
}

// NameAll names up to output.MaxNamed objects. It does not repeat a kind.
func NameAll(objects []inventory.Object) string {
	names := make([]string, len(objects))
	for i, object := range objects {
		names[i] = Name(object)
		if i > 0 && object.Kind == objects[i-1].Kind {
			names[i] = path.Join(object.Namespace, object.Name)
		}
	}
	return output.Some(names, output.MaxNamed)
}

// Problem returns the cause for the whole group. If the objects word it differently, that of the first is an example.
func (g Group) Problem() string {
	first := g[0]
	if slices.ContainsFunc(g, func(p Point) bool { return p.Problem != first.Problem }) {
		return Example(first.Object) + ": " + first.Problem
	}
	return first.Problem
}

// Members returns each object with its fixes.
func (g Group) Members() []output.Member {
	return output.MapSlice(g, func(p Point) output.Member { return MemberOf(p.Object, p.Fixes) })
}

// MemberOf returns an object of a group with its fixes.
func MemberOf(object inventory.Object, fixes []fix.Fix) output.Member {
	return output.Member{Kind: object.Kind, Namespace: object.Namespace, Name: object.Name, Fixes: fixes}
}

// Entries formats an entry for each group. The causes that only one object has share that object's entry.
func Entries(groups []Group, width int) []string {
	type entryKey struct {
		object inventory.Object
		shared *Point
	}
	keyOf := func(g Group) entryKey {
		if len(g) > 1 {
			return entryKey{shared: &g[0]}
		}
		return entryKey{object: g[0].Object}
	}

	return output.MapSlice(output.GroupBy(groups, keyOf), func(same []Group) string {
		if len(same) == 1 {
			return same[0].Entry("", width)
		}
		points := slices.Concat(same...)
		slices.SortStableFunc(points, func(a, b Point) int { return a.rank - b.rank })
		return objectEntry("", points, width)
	})
}

// Describe words a group of conclusions: the heading, the names, the cause and the fixes.
func (g Group) Describe() output.Entry {
	if first := g[0]; len(g) == 1 {
		return describe(cmp.Or(first.Title, Name(first.Object))+": ", first.Total, first.Conclusion)
	}

	entry := output.Entry{Severity: SeverityOf(g[0].Conclusion), Heading: g.Heading(), Lines: []string{g.Names("")}, Members: g.Members()}
	if problem := g.Problem(); problem != "" {
		entry.Lines = append(entry.Lines, problem)
	}
	return entry
}

// DescribeAll words each group. If several causes of one object have the same fix, only the first keeps it.
func DescribeAll(groups []Group) []output.Entry {
	type objectFix struct {
		object inventory.Object
		fix    string
	}
	seen := map[objectFix]bool{}

	return output.MapSlice(groups, func(g Group) output.Entry {
		entry := g.Describe()
		if len(g) == 1 {
			key := objectFix{g[0].Object, entry.FixText(0)}
			if seen[key] {
				entry.Fixes = nil
			}
			seen[key] = true
		}
		return entry
	})
}

// Entry formats the result of Describe after a label.
func (g Group) Entry(label string, width int) string {
	if len(g) == 1 {
		return objectEntry(label, g, width)
	}
	entry := g.Describe()
	entry.Heading = label + entry.Heading
	return formatEntry(&entry, width)
}

// objectEntry formats Points that are all about one object.
func objectEntry(label string, points []Point, width int) string {
	first := points[0]
	conclusions := output.MapSlice(points, func(p Point) scan.Conclusion { return p.Conclusion })
	return Entry(label+cmp.Or(first.Title, Name(first.Object)), first.Total, conclusions, width) + formatLines(first.Details, width)
}

// DescribeStatement is like Describe for findings whose Problem is a whole sentence that names the object.
func (g Group) DescribeStatement() output.Entry {
	entry := output.Entry{Severity: SeverityOf(g[0].Conclusion), Heading: g[0].Problem, Lines: slices.Clone(g[0].Details), Fixes: g[0].Fixes}
	if len(g) > 1 && g[0].Object.Name != "" {
		entry.Members = g.Members()
		entry.Lines = append(entry.Lines, strings.TrimSpace(g[1:].Names(SameHolds)))
	}
	return entry
}

// Statement formats the result of DescribeStatement after a label.
func (g Group) Statement(label string, width int) string {
	entry := g.DescribeStatement()
	return output.WrapClauses(label+entry.Heading, width, 2) + formatLines(entry.Lines, width) + entry.FixText(width)
}

// Statements formats the Statement of each group.
func Statements(groups []Group, width int) string {
	return strings.Join(output.MapSlice(groups, func(g Group) string { return g.Statement("", width) }), "")
}

// Underived returns the Point for a Statement about a release that has not received its class.
func Underived(namespace, name, class, cause string) Point {
	point := Point{Object: inventory.Object{Kind: "HelmRelease", Namespace: namespace, Name: name}}
	point.Advice = advise.Advice{Problem: fmt.Sprintf("class %s not received: %s", class, cause)}.About(Name(point.Object) + ": ")
	return point
}

// SameHolds starts the line that names the other objects with the cause that an entry explains for one.
const SameHolds = "  The same holds for "

// Example introduces what is true of only one object of a group, as in "for shop/web".
func Example(object inventory.Object) string {
	return "for " + path.Join(object.Namespace, object.Name)
}
