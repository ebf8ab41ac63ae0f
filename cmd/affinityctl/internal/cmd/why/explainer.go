package why

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// explainer builds the report from scans of a cluster or snapshot. Run calls explainObject for an existing object,
// or explainFiles for the files of -f. Both load the namespaces that they need, scan them, and add items to the
// report.
type explainer struct {
	ctx       context.Context
	inventory *source.Inventory
	loaded    map[string]bool // by namespace
	// assumesGoverned is true if the verdicts count even in a namespace that is not governed.
	assumesGoverned bool
}

// newExplainer opens the cluster or the snapshot. documents are the objects of the files, if any.
func (o *Options) newExplainer(ctx context.Context, src *source.Source, documents []manifest.Document) (*explainer, error) {
	var options source.InventoryOptions
	if o.Object != "" {
		ref, _ := source.ParseObjectRef(o.Object) // explainObject reports the error
		options = source.InventoryOptions{Keep: ref.Matches, Neighbours: true}
	} else {
		options = change.InventoryFor(documents)
	}
	options.Mode = o.Mode
	options.Kueue = true  // name the Kueue flavor that keeps a workload from running inside its class
	options.DryRun = true // send dry runs of Pods, to see what other admission plugins do to them

	// Exemptions depend on who creates a Pod. The option Running infers the creator from the Pod's controller.
	// That is wrong for a Pod from a file, which anyone may create.
	hasPod := slices.ContainsFunc(documents, func(d manifest.Document) bool { return d.Object.GroupKind == state.Pod })
	in, err := src.OpenInventory(ctx, options, evaluate.Options{Creator: o.Creator, Running: !hasPod, AssumeNoCreator: true})

	return &explainer{
		ctx:             ctx,
		inventory:       in,
		loaded:          map[string]bool{},
		assumesGoverned: o.Mode != "",
	}, err
}

// loadNamespace loads the policy and the workloads of a namespace on first use.
func (e *explainer) loadNamespace(report *Report, namespace string) error {
	if e.loaded[namespace] {
		return nil
	}
	e.loaded[namespace] = true

	// An error that has an exit status gets the status for unavailable input instead.
	err := e.inventory.LoadPolicy(e.ctx, namespace)
	if exit.HasCode(err) {
		return exit.Unavailable(fmt.Errorf("could not determine the verdict: %w", err))
	}
	if err != nil {
		return err
	}

	e.noteUnreadReleaseClasses(report, namespace)

	err = e.inventory.LoadWorkloads(e.ctx, namespace)
	if err != nil && !apierrors.IsForbidden(err) { // the Scanner notes each forbidden kind
		e.inventory.Note(err.Error())
	}
	return nil
}

// noteUnreadReleaseClasses adds a note if a namespace is not governed, and its releases may name classes that were
// not read. The server labels only the releases of a governed namespace with their class. For any other release, the
// class has to be read from its values. Call it after LoadPolicy.
func (e *explainer) noteUnreadReleaseClasses(report *Report, namespace string) {
	st := e.inventory.State()
	settings, _ := st.Policy().Namespace(namespace)
	isGoverned := settings.Mode != ""
	if isGoverned {
		return
	}

	// LoadPolicy marks the ConfigMaps as unread if a release may name a class in values that were not read.
	missing := st.Unread(namespace, scan.ConfigMap)
	isSnapshot := e.inventory.Snapshot != nil
	if !isSnapshot { // in a cluster, listing the releases themselves may have failed
		missing = cmp.Or(missing, st.Unread(namespace, state.HelmRelease))
	}

	// The note makes the report partial, which changes the exit status. A live namespace that is not governed
	// enforces no class, so there the note is added only with --mode.
	if missing != nil && (e.assumesGoverned || isSnapshot) {
		report.noteUnevaluated("the classes named by releases: " + missing.Error())
	}
}

// trace returns the chain of owners of an object, as "affinityctl lineage" reports it.
func (e *explainer) trace(from *lineage.Object) *describe.OwnerChain {
	return describe.NewOwnerChain(from, lineage.Trace(e.ctx, from, e.inventory.Reads(from.Namespace)))
}

// explainObject adds the verdicts for an existing object, given as KIND/NAME.
func (e *explainer) explainObject(report *Report, arg string) error {
	ref, err := source.ParseObjectRef(arg)
	if err != nil {
		return err
	}
	found, err := e.inventory.GetObject(e.ctx, ref)
	if err != nil {
		return err
	}
	report.Subject = describe.NameOf(found.Object)
	if found.Object.GroupKind == state.Machine {
		return e.explainMachine(report, ref, found.JSON)
	}

	// RequiredRequests returns ErrNoPod for an object without a Pod template, such as a release. Such an object is explained
	// through its descendants.
	_, err = e.inventory.Evaluator.Kinds.RequiredRequests(found)
	if errors.Is(err, inventory.ErrNoPod) {
		err = e.explainDescendants(report, found.Object)
	} else if err == nil {
		err = e.explainNamed(report, found)
	}
	if err != nil {
		return wrapObjectError(err, ref.String())
	}

	if found.Object.GroupKind == state.Pod {
		// explainNamed has added the Pod's own item first.
		item := &report.Items[0]
		scheduling, nextCommand := e.describeScheduling(found.JSON)
		item.Scheduling = scheduling
		isPending := scheduling != ""
		if isPending {
			item.Next = nextCommand
		} else {
			item.Placed, item.Next = e.describePlacement(found.Object)
		}
	}
	return nil
}

// noteOrdinaryAgents adds a note for each explained DaemonSet that misses reserved nodes, because it is annotated as no
// node agent. Call it when the report has all its items.
func (e *explainer) noteOrdinaryAgents(report *Report) {
	isExplained := func(object inventory.Object) bool {
		name := describe.ObjectName{Group: inventory.KeyOf(object).Group, Kind: object.Kind, Namespace: object.Namespace, Name: object.Name}
		return name == report.Subject || slices.ContainsFunc(report.Items, func(item Item) bool { return item.Object == name })
	}
	for _, agent := range e.inventory.OrdinaryAgents(e.ctx, e.inventory.Evaluator) {
		if slices.ContainsFunc(agent.Related, isExplained) {
			report.Notes = append(report.Notes, conclusion.Name(agent.Object)+" "+advise.Sentence(agent.Advice))
		}
	}
}

// addItems scans one object, and adds an item for each of its Pods or Pod templates.
func (e *explainer) addItems(report *Report, d *manifest.Document) (*scan.Scan, error) {
	scanned, err := e.inventory.ScanObject(e.ctx, e.inventory.Evaluator, d)
	if err != nil {
		return nil, err
	}
	e.addItemsOf(report, scanned, d)
	return scanned, nil
}

// addItemsOf adds an item for each Pod template of an object in a scan, or for the object itself if it is a Pod. It
// returns the object's workload, or nil if the scan has no result for the object.
func (e *explainer) addItemsOf(report *Report, scanned *scan.Scan, d *manifest.Document) (record *scan.WorkloadRecord) {
	for _, s := range scanned.Results { // one for each scanned Pod or Pod template
		if s.Object == inventory.ObjectOf(d) {
			report.Items = append(report.Items, e.itemOf(s))
			record = s.Workload
		}
	}
	return record
}

// describeSelectors returns the node selectors of the named classes as text.
func (e *explainer) describeSelectors(names []string) string {
	var all []string
	for _, class := range state.Objects[*v1alpha1.AffinityClass](e.inventory.State(), state.AffinityClass) {
		text := class.Spec.Text()
		if text != "" && slices.Contains(names, class.Name) {
			all = append(all, text)
		}
	}
	return strings.Join(all, "; ")
}

// subjectOf returns the object that the request's lineage starts from.
func subjectOf(request *review.Request) *lineage.Object {
	if request.Template != nil {
		return request.Template.Owner
	}
	m := &request.Pod.Metadata
	return &lineage.Object{GroupKind: state.Pod, Namespace: request.Namespace, Name: cmp.Or(m.Name, m.GenerateName+"*"),
		UID: m.UID, Labels: m.Labels, Annotations: m.Annotations, Owners: m.OwnerReferences}
}

// wrapObjectError adds the object's name to err, and suggests other commands if the object has no
// Pod template. It returns an error that has an exit status unchanged.
func wrapObjectError(err error, ref string) error {
	if exit.HasCode(err) {
		return err
	}
	if errors.Is(err, inventory.ErrNoPod) {
		err = fmt.Errorf("%w; run affinityctl lineage %s, or run affinityctl why KIND/NAME on its Pods or workloads", err, output.ShellWords(ref))
	}
	return fmt.Errorf("%s: %w", ref, err)
}
