package conclusion

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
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
	Cause *restart.Cause // set for Pods that find no node

	// An Entry prints the other fields only if no other object has the same cause.
	Title   string   // replaces the name of the Object
	Total   int      // the number of its Pods
	Details []string // further lines about the Object

	rank int // its position in the input of GroupByCause, where the conclusion about a workload precedes its other Points
}

// PointOf returns the Point for one of the Points of a workload.
func PointOf(record *scan.WorkloadRecord, c scan.Conclusion) Point {
	point := Point{Object: record.Object, Conclusion: c, Title: Title(record), Total: record.Observed.Pods}
	for _, f := range record.Findings {
		switch {
		case f.Problem == c.Problem && f.Cause != nil:
			point.Cause = f.Cause
		case f.Reason == diagnose.ReasonVolumeOutsideClass && strings.HasSuffix(c.Problem, f.Problem): // a denial quotes that finding
			point.Cause = &restart.Cause{Kind: restart.CauseVolume, Classes: record.Classes}
		}
	}
	return point
}

// CauseKey is equal for the Points that have the same cause. Their results can differ, for example with the mode of
// their namespace.
type CauseKey struct {
	cause     string
	secondWay fix.Kind // so that the fixes of one workload never hide the grant that another needs
}

// figure matches a number or a quantity that is a word of its own.
var figure = regexp.MustCompile(` \d[^ ,;)]*`)

var nodeName = regexp.MustCompile(`^node \S+`)

// Key returns the key by which a Point is grouped.
func (p Point) Key() CauseKey {
	var key CauseKey
	if ways := output.Ways(p.Fixes); len(ways) > 1 {
		key.secondWay = ways[1].Kind
	}

	switch c := p.Cause; {
	case c != nil:
		key.cause = fmt.Sprint(c.Kind, c.Classes, c.Term)
		if c.Kind == restart.CauseVolume && len(p.Fixes) > 0 { // a lost zone needs a node, and a local volume another class
			key.cause += string(p.Fixes[0].Kind)
		}
		if c.Kind == restart.CauseOther { // only the text distinguishes these causes, such as two host ports
			key.cause += c.Detail
		}
	case p.Problem == "":
		key.cause = Phrase(p.Conclusion)
	default:
		key.cause = p.anonymousProblem()
	}
	return key
}

// anonymousProblem returns the Problem without what is particular to the object: its name, its namespace, and figures
// such as its requests.
func (p Point) anonymousProblem() string {
	text := p.Problem
	if p.Result == diagnose.ResultTolerated { // the rest says why the violation is admitted
		text, _, _ = strings.Cut(text, "; ")
	}
	if p.Reason == diagnose.ReasonForeignPod { // the cause is the class, whichever of its nodes the Pod is on
		text = nodeName.ReplaceAllString(text, "node *")
	}
	if p.Object.Name == "" {
		return text
	}

	namespace := p.Object.Namespace
	if p.Object.Kind == "Namespace" {
		namespace = p.Object.Name
	}
	for _, name := range []string{Name(p.Object), p.Object.Kind + " " + p.Object.Name, "namespace " + namespace} {
		text = strings.ReplaceAll(text, name, "*")
	}
	return figure.ReplaceAllString(text, " *")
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
// next Pod. A later Point keeps its Problem only if that is about another volume, or has no Cause to compare.
func splitOwn(same []Point) (groups []Group) {
	for i, p := range same {
		isRepeated := i > 0 && p.Cause != nil && (p.Cause.Kind != restart.CauseVolume || strings.Contains(same[0].Problem, p.Problem))
		if isRepeated {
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

// Names returns a line that starts with prefix and names as many objects as fit, such as "Deployment shop/web, shop/cart
// and 3 more".
func (g Group) Names(prefix string) string {
	names := make([]string, len(g))
	for i, p := range g {
		names[i] = Name(p.Object)
		if i > 0 && p.Object.Kind == g[i-1].Object.Kind {
			names[i] = path.Join(p.Object.Namespace, p.Object.Name)
		}
	}
	return output.ListLine(prefix, names, output.MaxListed)
}

// Advice returns the cause and the fixes for the whole group. Where the objects differ, it gives those of the first as
// an example, and isPartial reports whether the fixes then leave out something that another object needs.
func (g Group) Advice() (advice advise.Advice, isPartial bool) {
	first := g[0]
	if len(g) == 1 {
		return first.Advice, false
	}

	advice = advise.Advice{Problem: first.Problem, Fixes: ForEach(first.Object, first.Fixes)}
	if slices.ContainsFunc(g, func(p Point) bool { return !strings.HasPrefix(p.Problem, first.Problem) }) {
		advice.Problem = Example(first.Object) + ": " + first.Problem
	}

	shown := output.Ways(advice.Fixes)
	for i := range advice.Fixes {
		shared := &advice.Fixes[i]
		isShown := slices.ContainsFunc(shown, func(f fix.Fix) bool { return f.Text == shared.Text })

		own := g.fixesLike(*shared)
		if len(own) < len(g) {
			shared.Text = Example(first.Object) + ", " + first.Fixes[i].Text
			isPartial = isPartial || isShown
		} else if !mergeEdits(shared, own) {
			isPartial = isPartial || isShown
		}
	}
	isPartial = isPartial || len(first.Fixes) == 0 && slices.ContainsFunc(g, func(p Point) bool { return len(p.Fixes) > 0 })
	return advice, isPartial
}

// fixesLike returns, for each object that has one, its fix with the text of a result of ForEach.
func (g Group) fixesLike(shared fix.Fix) (found []fix.Fix) {
	for _, p := range g {
		fixes := ForEach(p.Object, p.Fixes)
		if at := slices.IndexFunc(fixes, func(f fix.Fix) bool { return f.Text == shared.Text }); at >= 0 {
			found = append(found, fixes[at])
		}
	}
	return found
}

// maxCommands limits the commands that a group joins on one line.
const maxCommands = 3

// mergeEdits tries to make the command or patch of shared cover all the fixes, and reports whether it does.
func mergeEdits(shared *fix.Fix, all []fix.Fix) bool {
	if shared.Command == "" {
		return !slices.ContainsFunc(all, func(f fix.Fix) bool {
			return f.Patch != shared.Patch || f.Manifest != shared.Manifest || f.Command != ""
		})
	}

	var commands []string
	for _, same := range output.GroupBy(all, func(f fix.Fix) string { return f.Command }) {
		commands = append(commands, same[0].Command)
	}
	// A command that inspects a problem exits with status 1, which would skip the next one.
	canJoin := len(commands) <= maxCommands && !slices.Contains(commands, "") && shared.Kind != fix.Inspect
	if canJoin {
		shared.Command = strings.Join(commands, " && ")
	}
	return canJoin || len(commands) == 1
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

	entry := output.Entry{Severity: SeverityOf(g[0].Conclusion), Heading: g.Heading(), Lines: []string{strings.TrimSpace(g.Names("  "))}}
	advice, isPartial := g.Advice()
	if advice.Problem != "" {
		entry.Lines = append(entry.Lines, advice.Problem)
	}
	entry.Fixes, entry.IsPartial = advice.Fixes, isPartial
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
	advice, isPartial := g.Advice()
	entry := output.Entry{Severity: SeverityOf(g[0].Conclusion), Heading: g[0].Problem, Lines: slices.Clone(g[0].Details), Fixes: advice.Fixes, IsPartial: isPartial}
	if len(g) > 1 && g[0].Object.Name != "" {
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
	point.Problem = fmt.Sprintf("%s: class %s not received: %s", Name(point.Object), class, cause)
	return point
}

// SameHolds starts the line that names the other objects with the cause that an entry explains for one.
const SameHolds = "  The same holds for "

// Example introduces what is true of only one object of a group, as in "for shop/web".
func Example(object inventory.Object) string {
	return "for " + path.Join(object.Namespace, object.Name)
}

// ForEach words the fixes of a workload for its whole group.
func ForEach(workload inventory.Object, fixes []fix.Fix) []fix.Fix {
	return output.MapSlice(fixes, func(f fix.Fix) fix.Fix {
		if workload.Name != "" {
			f.Text = strings.ReplaceAll(f.Text, workload.Kind+" "+workload.Name, "each of these workloads")
		}
		return f
	})
}
