// Package check evaluates a set of manifests as the admission server would if each object were
// created now, and writes the results as text, JUnit XML, SARIF or GitHub annotations.
//
// The verdicts come from cmd/internal/scan. Each document is first reduced to an [Item], so that the
// full text of a large input is never in memory.
//
// A RuntimeClass in the input adds its selector and tolerations to the Pods that name it, as the API server does
// before it calls the server. Misspelled built-in kinds, and unlisted kinds of known operators, are Unknown,
// because they may create Pods.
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
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Input is the input of a check. All of it is loaded before anything is evaluated, so a class or a
// release may appear after the objects that it governs.
type Input struct {
	Items   []Item              // objects to evaluate, in report order
	Context []manifest.Document // objects that inform the verdicts but are not evaluated
	Given   []manifest.Document // the part of Context that describes the cluster as it is
	Kinds   *Kinds
	Class   string        // from --class with manifests; when set, it governs every Pod
	Rules   state.Options // how namespaces and Tenants are read
	Creator string        // the user who creates the Pods; empty if unknown
	Now     time.Time     // for exemptions that expire
	Strict  bool          // misspelled fields are errors
	Inject  bool          // injection is on in every namespace
	// Deliveries is the server's configuration of how classes reach charts.
	Deliveries delivery.Config
	// ServerScope is the Scope of the server, under which Namespaces are reviewed. Rules.Scope differs from it if the
	// Pods must satisfy --class without injection.
	ServerScope policy.Scope
	// ReadableOwners is optional. Run sets its NamespaceLabels.
	ReadableOwners *KindPredictor

	// ChartClass replaces Class when charts are rendered. The releases then carry the class of --class, so ChartClass
	// governs only the Pods that their release does not reach, such as those in another namespace.
	ChartClass string

	repeated bool // an earlier run has reported on the Context
}

// hasClassFlag reports whether the user asked about one class with --class.
func (in *Input) hasClassFlag() bool { return in.Class != "" || in.ChartClass != "" }

// Run evaluates the input. An error means invalid input, and gives the position of the object.
func Run(ctx context.Context, in Input) (*Report, error) {
	// 1. Load all documents, and mutate the releases among them as admission would.
	if err := in.RejectInvalid(); err != nil {
		return nil, err
	}
	documents := in.allDocuments()
	c, loader, err := in.newChecker(ctx, documents)
	if err != nil {
		return nil, err
	}

	// 2. Copy the mutated documents back to their items. documents has the context first, and then the valid items.
	mutated := documents[len(in.Context):]
	for i := range in.Items {
		if !in.Items[i].invalid {
			in.Items[i].document = mutated[0]
			mutated = mutated[1:]
		}
	}

	// 3. Resolve the references between items, and evaluate each item.
	resolveWorkloadRefs(in.Items)
	resolveNodePools(in.Items)
	c.installed = installedReleases(in.Items)
	report, err := evaluateAll(ctx, in.Items, c.evaluate)
	if err != nil {
		return nil, err
	}

	// 4. Warn about likely mistakes in the input.
	for i := range in.Items {
		loader.Findings = append(loader.Findings, in.Items[i].findings...)
	}
	for i := range loader.Findings {
		report.Warn(loader.Findings[i].String())
	}
	c.checkNamespaces(ctx, report, documents)
	for _, exemption := range c.state.Policy().Exemptions() {
		for _, mistake := range review.ExemptionMistakes(exemption.Name(), exemption.Spec(), in.Now) {
			report.Warn(mistake.Warning())
		}
	}

	// Only a list of allowed classes grants an exclusive class, and --class ignores lists of allowed classes. The report
	// must therefore say that access to the nodes of exclusive classes was not checked.
	if in.Class != "" && slices.ContainsFunc(report.Results, func(r Result) bool { return r.isPod }) {
		for _, class := range c.state.Policy().Exclusive() {
			report.addGap(gapExclusive, "AffinityClass "+class.Name())
		}
	}
	return report, nil
}

// newChecker loads the documents and applies the admission mutations to the releases among them. It changes those
// elements of documents in place.
func (in *Input) newChecker(ctx context.Context, documents []manifest.Document) (*checker, *stateLoader, error) {
	st, loader, err := in.loadState(documents)
	if err != nil {
		return nil, nil, err
	}
	values := valuesSources{}
	values.add(documents)

	options := evaluate.Options{Creator: in.Creator, Now: in.Now}
	options.Class = in.Class
	options.Inject = in.Inject
	options.Deliveries = in.Deliveries
	options.Releases = st.Releases()
	options.Deployers = state.Fixed{State: st}
	options.Values = values

	// Binary affinity depends on the nodes and Pods of a cluster, so only a snapshot allows it to be checked.
	// NotAsked turns that check off.
	options.State = review.NotAsked{}
	isSnapshot := slices.ContainsFunc(in.Context, func(d manifest.Document) bool {
		return d.JSON != nil && (d.Object.GroupKind == state.Node || d.Object.GroupKind == state.Pod)
	})
	if isSnapshot {
		// If the snapshot has only one of the two kinds, mark the other as unread, so that it does not look empty.
		loader.Lacking(state.Node, state.Pod)
		options.State = state.Neighbours{Fixed: state.Fixed{State: st}}
	}

	// Add to the State the Namespaces and lists of allowed classes that the check has to assume. Both calls return the names of
	// the namespaces that they changed, which the report mentions.
	granted, err := grantExclusiveClass(st, in.ChartClass, documents)
	if err != nil {
		return nil, nil, err
	}
	assumed, err := assumeNamespaces(st, documents)
	if err != nil {
		return nil, nil, err
	}

	// If the input has no Tenant at all, mark Tenants as unread for each tenant namespace in the State. The returned
	// function does the same for a namespace that is known only by name.
	noteNamespace := inventory.LackTenants(st)

	c := &checker{
		in:            in,
		state:         st,
		assumed:       assumed,
		granted:       granted,
		values:        values,
		owners:        newOwnerIndex(documents),
		noteNamespace: noteNamespace,
	}
	c.readableOwners = in.ownerPredictorFor(documents)
	c.Evaluator = evaluate.New(st, review.Files(c.owners), in.Kinds.Kinds, options)
	// A second evaluator applies ChartClass directly. It finds no owners, so no release can change the class.
	if in.ChartClass != "" {
		chartOptions := options
		chartOptions.Class = in.ChartClass
		noOwners := review.Files(manifest.NewIndex())
		c.chartClass = evaluate.New(st, noOwners, in.Kinds.Kinds, chartOptions).Tenantless
	}
	if in.Class != "" { // --class overrides Tenant restrictions
		c.Evaluator = c.Tenantless
	}

	return c, loader, c.mutateReleases(ctx, documents)
}

// loadState builds a State from the classes, exemptions, Tenants, namespaces, releases, nodes
// and RuntimeClasses among the documents.
func (in *Input) loadState(documents []manifest.Document) (*state.State, *stateLoader, error) {
	// Keep complete Namespaces and Nodes for later lookups. Tentative also keeps the tenant namespaces that are not
	// governed yet. Both assignments change the Input.
	in.Rules.Whole = []schema.GroupKind{state.Namespace, state.Node}
	in.Rules.Tentative = true
	st := state.New(in.Rules)
	loader := &stateLoader{Loader: files.NewLoader(st), state: st, texts: map[Key][]byte{}}
	loader.Strict = in.Strict

	for i := range documents {
		document := &documents[i]
		if document.JSON == nil { // only its metadata was kept, as for a workload; see Kinds.Item
			continue
		}
		if err := loader.Add(document); err != nil {
			return nil, nil, err
		}
	}
	return st, loader, nil
}

// allDocuments returns the context documents followed by those of the valid items.
func (in *Input) allDocuments() []manifest.Document {
	documents := slices.Clone(in.Context)
	for i := range in.Items {
		if !in.Items[i].invalid {
			documents = append(documents, in.Items[i].document)
		}
	}
	return documents
}

// chunkSize is how many items a worker takes at once, since one verdict takes only microseconds.
const chunkSize = 64

// evaluateAll evaluates the items on all CPUs and returns the results in input order. If several items
// fail, it returns the error of the first.
func evaluateAll(ctx context.Context, items []Item, evaluate func(context.Context, *Item) (*Report, error)) (*Report, error) {
	found := make([]*Report, len(items))
	errs := make([]error, len(items))
	workqueue.ParallelizeUntil(ctx, runtime.GOMAXPROCS(0), len(items), func(i int) {
		found[i], errs[i] = evaluate(ctx, &items[i])
	}, workqueue.WithChunkSize(chunkSize))
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	report := NewReport()
	for i := range items {
		if errs[i] != nil {
			return nil, errs[i]
		}
		report.Append(found[i])
		found[i] = nil // lets the garbage collector free it
	}
	return report, nil
}
