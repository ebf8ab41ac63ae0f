// Package check takes the production decision, by package webhook/audit, on a set of manifests,
// as if each were created now.
//
// It decides nothing by itself. Documents are reduced to requests, so that the text of many
// need not be held at once, and verdicts become reports: for people, for programs and for
// pipelines.
package check

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Input is what a check works on. All of it counts before anything is judged: a
// class or a release may stand below what it governs.
type Input struct {
	Items   []Item              // judged, in this order
	Context []manifest.Document // known, never judged, never listed
	Kinds   *Kinds
	Class   string        // when set, it governs every Pod
	Rules   state.Options // how namespaces and Tenants are read
	Creator string        // who creates the Pods; empty: not known
	Now     time.Time     // for exemptions that expire
	Strict  bool          // misspelt fields are errors
	// Deliveries is the server's configuration of how classes reach charts.
	Deliveries delivery.Config
}

// Run judges the input. An error says that the question was bad: an object that
// cannot be read, with its file, number and line.
func Run(ctx context.Context, in Input) (*Report, error) {
	known := in.known()
	c, files, err := in.checker(ctx, known)
	if err != nil {
		return nil, err
	}
	for i := range in.Items {
		in.Items[i].document = known[len(in.Context)+i]
	}
	results, err := parallel(ctx, in.Items, c.judge)
	if err != nil {
		return nil, err
	}
	report := newReport(results)
	for i := range in.Items {
		files.Findings = append(files.Findings, in.Items[i].findings...)
	}
	report.warn(files.Findings)
	return report, nil
}

func (r *Report) warn(findings []feed.Located) {
	for i := range findings {
		r.Warnings = append(r.Warnings, findings[i].String())
	}
}

// checker knows the documents, and has completed the releases among them.
func (in *Input) checker(ctx context.Context, known []manifest.Document) (*checker, *feed.Files, error) {
	read, files, err := in.state(known)
	if err != nil {
		return nil, nil, err
	}
	options := audit.Options{Creator: in.Creator, Now: in.Now}
	options.Class, options.Releases, options.State, options.Deliveries = in.Class, read.Releases(), review.NotAsked{}, in.Deliveries
	options.Values = given(known)
	if read.Held(state.Node)+read.Held(state.Pod) > 0 { // of a cluster
		files.Lacking(state.Node, state.Pod)
		options.State = state.Neighbours{Fixed: state.Fixed{State: read}}
	}
	meet := audit.LackTenants(read)
	c := &checker{audit.NewDecision(read, review.Files(manifest.NewIndex(known...)), &in.Kinds.Kinds, options), read, in.Kinds, meet}
	if in.Class != "" { // whatever Tenants allow
		c.Decision = c.WithoutTenants()
	}
	return c, files, c.complete(ctx, known)
}

// state is what the documents say of classes, exemptions, Tenants, namespaces, releases
// and nodes.
func (in *Input) state(known []manifest.Document) (*state.State, *feed.Files, error) {
	in.Rules.Whole, in.Rules.Tentative = []schema.GroupKind{state.Namespace}, true
	read := state.New(in.Rules)
	files := feed.NewFiles(read)
	files.Strict = in.Strict
	for i := range known {
		document := &known[i]
		if document.JSON == nil {
			continue
		}
		if err := files.Add(document); err != nil {
			return nil, nil, err
		}
	}
	return read, files, nil
}

// known are all documents, the context first.
func (in *Input) known() []manifest.Document {
	known := slices.Clone(in.Context)
	for i := range in.Items {
		known = append(known, in.Items[i].document)
	}
	return known
}

// checker judges items. It may be used by many goroutines at once: all that it
// knows is complete before the first is judged.
type checker struct {
	*audit.Decision
	state *state.State
	kinds *Kinds
	meet  func(namespace string) // before anything of it is judged
}

func (c *checker) judge(ctx context.Context, item *Item) ([]Result, error) {
	c.meet(item.document.Object.Namespace)
	verdict, ok, err := c.ofAdmission(ctx, &item.document)
	switch {
	case err != nil:
		return nil, err
	case item.elsewhere != "" && (!ok || verdict.Admits()):
		return []Result{item.notChecked("", item.elsewhere)}, nil
	case ok:
		return []Result{item.result(nil, verdict)}, nil
	case item.unchecked != "":
		return []Result{item.notChecked(item.unchecked, item.looksLikeAPod())}, nil
	}
	var results []Result
	for _, request := range item.requests {
		verdict := c.Verdict(ctx, request)
		results = append(results, item.result(request.Template, &verdict))
	}
	return results, nil
}

func at(document *manifest.Document, err error) error {
	return &manifest.Error{File: document.File, Index: document.Index, Line: document.Line, Err: err}
}
