// Package check evaluates a set of manifests as the admission server would if each object were
// created now, and writes the results as text, JUnit XML, SARIF or GitHub annotations.
//
// The verdicts come from webhook/audit. Each document is first reduced to an [Item], so that the
// full text of a large input is never in memory.
package check

import (
	"context"
	"runtime"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Input is the input of a check. All of it is loaded before anything is evaluated, so a class or a
// release may appear after the objects that it governs.
type Input struct {
	Items   []Item              // objects to evaluate, in report order
	Context []manifest.Document // objects that inform the verdicts but are not evaluated
	Kinds   *Kinds
	Class   string        // when set, it governs every Pod
	Rules   state.Options // how namespaces and Tenants are read
	Creator string        // the user who creates the Pods; empty if unknown
	Now     time.Time     // for exemptions that expire
	Strict  bool          // misspelled fields are errors
	// Deliveries is the server's configuration of how classes reach charts.
	Deliveries delivery.Config
}

// Run evaluates the input. An error means invalid input, and gives the position of the object.
func Run(ctx context.Context, in Input) (*Report, error) {
	known := in.allDocuments()
	c, loader, err := in.newChecker(ctx, known)
	if err != nil {
		return nil, err
	}
	for i := range in.Items {
		in.Items[i].document = known[len(in.Context)+i]
	}
	results, err := evaluateAll(ctx, in.Items, c.evaluate)
	if err != nil {
		return nil, err
	}
	report := newReport(results)
	for i := range in.Items {
		loader.Findings = append(loader.Findings, in.Items[i].findings...)
	}
	report.addWarnings(loader.Findings)
	return report, nil
}

func (r *Report) addWarnings(findings []files.LocatedFinding) {
	for i := range findings {
		r.Warnings = append(r.Warnings, findings[i].String())
	}
}

// newChecker loads the documents and applies the admission mutations to the releases among them.
func (in *Input) newChecker(ctx context.Context, known []manifest.Document) (*checker, *files.Loader, error) {
	read, loader, err := in.loadState(known)
	if err != nil {
		return nil, nil, err
	}
	options := audit.Options{Creator: in.Creator, Now: in.Now}
	options.Class, options.Releases, options.State, options.Deliveries = in.Class, read.Releases(), review.NotAsked{}, in.Deliveries
	options.Deployers = state.Fixed{State: read}
	options.Values = newValuesSources(known)
	if read.Held(state.Node)+read.Held(state.Pod) > 0 { // the input looks like a cluster snapshot
		loader.Lacking(state.Node, state.Pod)
		options.State = state.Neighbours{Fixed: state.Fixed{State: read}}
	}
	meet := audit.LackTenants(read)
	c := &checker{audit.NewEvaluator(read, review.Files(manifest.NewIndex(known...)), &in.Kinds.Kinds, options), read, in.Kinds, meet}
	if in.Class != "" { // --class overrides Tenant restrictions
		c.Evaluator = c.WithoutTenants()
	}
	return c, loader, c.mutateReleases(ctx, known)
}

// loadState builds a State from the classes, exemptions, Tenants, namespaces, releases and nodes
// among the documents.
func (in *Input) loadState(known []manifest.Document) (*state.State, *files.Loader, error) {
	in.Rules.Whole, in.Rules.Tentative = []schema.GroupKind{state.Namespace}, true
	read := state.New(in.Rules)
	loader := files.NewLoader(read)
	loader.Strict = in.Strict
	for i := range known {
		document := &known[i]
		if document.JSON == nil {
			continue
		}
		if err := loader.Add(document); err != nil {
			return nil, nil, err
		}
	}
	return read, loader, nil
}

// allDocuments returns the context documents followed by those of the items.
func (in *Input) allDocuments() []manifest.Document {
	known := slices.Clone(in.Context)
	for i := range in.Items {
		known = append(known, in.Items[i].document)
	}
	return known
}

// checker evaluates items. It is safe for concurrent use, because all documents are loaded before
// the first evaluation.
type checker struct {
	*audit.Evaluator
	state         *state.State
	kinds         *Kinds
	noteNamespace func(namespace string) // marks the namespace's Tenants as unread if the input lacks them; call before evaluating
}

func (c *checker) evaluate(ctx context.Context, item *Item) ([]Result, error) {
	c.noteNamespace(item.document.Object.Namespace)
	verdict, ok, err := c.evaluateResource(ctx, &item.document)
	switch {
	case err != nil:
		return nil, err
	case item.uncheckedReason != "" && (!ok || verdict.Admits()):
		return []Result{item.notChecked("", item.uncheckedReason)}, nil
	case ok:
		return []Result{item.result(nil, verdict)}, nil
	case item.podField != "":
		return []Result{item.notChecked(item.podField, item.unknownWorkloadMessage())}, nil
	}
	var results []Result
	for _, request := range item.requests {
		verdict := c.Verdict(ctx, request)
		results = append(results, item.result(request.Template, &verdict))
	}
	return results, nil
}

func errorAt(document *manifest.Document, err error) error { return document.WrapError(err) }

// chunkSize is how many items a worker takes at once, since one verdict takes only microseconds.
const chunkSize = 64

// evaluateAll evaluates the items on all CPUs and returns the results in input order. If several items
// fail, it returns the error of the first.
func evaluateAll(ctx context.Context, items []Item, evaluate func(context.Context, *Item) ([]Result, error)) ([]Result, error) {
	found, errs := make([][]Result, len(items)), make([]error, len(items))
	workqueue.ParallelizeUntil(ctx, runtime.GOMAXPROCS(0), len(items), func(i int) {
		found[i], errs[i] = evaluate(ctx, &items[i])
	}, workqueue.WithChunkSize(chunkSize))
	var results []Result
	for i := range items {
		if errs[i] != nil {
			return nil, errs[i]
		}
		results = append(results, found[i]...)
	}
	return results, ctx.Err()
}
