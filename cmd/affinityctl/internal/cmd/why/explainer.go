package why

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// explainer asks a cluster why.
type explainer struct {
	ctx        context.Context
	cluster    *source.Cluster
	lineage    *lineagecluster.Reader
	state      *state.State
	valuesFrom *source.ValuesFromResolver // where namespaces are taken for governed
	unread     []string                   // of these, and not reported yet
	loaded     map[string]error           // namespaces that were read, with what that ended with
	// planned judges what is yet to be, by what is placed now too; stored what exists,
	// which had its answer to that when it was created.
	planned, stored *audit.Decision
}

func (o *Options) newExplainer(ctx context.Context, src *source.Source) (*explainer, error) {
	found, err := src.Connect()
	if err != nil {
		return nil, err
	}
	a := &explainer{ctx: ctx, cluster: found, loaded: map[string]error{}}
	rules := src.Rules
	rules.Extent, rules.Tentative = state.PoliciesOnly, true
	rules.Whole = []schema.GroupKind{state.Namespace, state.AffinityClass}
	if o.Mode != "" {
		a.valuesFrom = &source.ValuesFromResolver{Cluster: found}
		rules.Observe.Object = a.valuesFrom.Observe
	}
	a.state = state.New(rules)
	if a.lineage, err = found.NewLineageReader(a.state.Releases()); err != nil {
		return nil, err
	}
	if err := found.List(a.ctx, a.state, "", state.AffinityClass, state.AffinityExemption); err != nil {
		return nil, err
	}
	source.IgnoreUnserved(a.state, state.AffinityExemption)
	begin := audit.Once(a.lineage, &audit.Owners{})
	options := audit.Options{Mode: policy.Mode(o.Mode), Creator: o.Creator, Now: time.Now(), Refusal: found.OwnerKindChecker(a.ctx)}
	options.State = review.NotAsked{}
	options.Deployers = audit.ListDeployers(found.Cluster)
	kinds := audit.KnownKinds()
	a.stored = audit.NewDecision(a.state, begin, kinds, options)
	options.State = liveNeighbours{found}
	a.planned = audit.NewDecision(a.state, begin, kinds, options)
	return a, nil
}

// liveNeighbours reads what is placed where, of a cluster, for a Pod that is yet to be. It
// remembers nothing.
type liveNeighbours struct{ cluster *source.Cluster }

// Read says that nothing is remembered.
func (liveNeighbours) Read(func(*placement.Snapshot)) bool { return false }

// Live lists the nodes, and the placed Pods of the namespace that bear tags.
func (n liveNeighbours) Live(ctx context.Context, namespace string) (*placement.Snapshot, error) {
	now := state.New(state.Options{Extent: state.TagsOnly})
	err := n.cluster.List(ctx, now, "", state.Node)
	if err == nil {
		err = n.cluster.List(ctx, now, namespace, state.Pod)
	}
	if missing := now.Unread(namespace, state.Node, state.Pod); err == nil && missing != nil {
		err = missing
	}
	return now.Placement(), err
}

// loadNamespace reads once what decides in a namespace.
func (a *explainer) loadNamespace(namespace string) error {
	if _, read := a.loaded[namespace]; !read {
		err := a.cluster.LoadNamespace(a.ctx, a.state, namespace)
		if missing := a.state.Unread(namespace, state.AffinityClass, state.Namespace); err == nil && missing != nil {
			err = missing
		}
		if missing := a.state.Unread(namespace, a.state.Options().Tenants.Kind().GroupKind()); err == nil && missing != nil && !apierrors.IsForbidden(missing) {
			err = missing // forbidden, the verdict says so
		}
		if err == nil {
			err = a.resolveValuesFrom(namespace)
		}
		if err != nil {
			err = exit.Unavailable(fmt.Errorf("could not determine the verdict: %w", err))
		}
		a.loaded[namespace] = err
	}
	return a.loaded[namespace]
}

// resolveValuesFrom gives the releases of a namespace that is only taken for governed the classes that they
// name in what they take values from: no webhook has. Where releases are the source of Tenants,
// what is unread of these is not changed by it.
func (a *explainer) resolveValuesFrom(namespace string) error {
	governed, _ := a.state.Policy().Namespace(namespace)
	if a.valuesFrom == nil || governed.Mode != "" || a.state.Unread(namespace, state.HelmRelease) != nil {
		return nil
	}
	a.valuesFrom.AssumeGoverned = []string{namespace}
	err := cmp.Or(a.cluster.List(a.ctx, a.state, namespace, state.HelmRelease), a.valuesFrom.Resolve(a.ctx, a.state, namespace))
	if missing := a.state.Unread(namespace, state.HelmRelease, audit.ConfigMap); missing != nil {
		a.unread = append(a.unread, "the classes named by releases: "+missing.Error())
	}
	a.state.SetUnread(state.HelmRelease, namespace, nil)
	return err
}

// explainObject judges an object of the cluster.
func (a *explainer) explainObject(report *Report, arg string) error {
	asked, err := source.ParseObjectRef(arg)
	if err != nil {
		return err
	}
	found, err := a.cluster.GetObject(a.ctx, asked)
	if err != nil {
		return err
	}
	if found.Object.GroupKind == state.Machine {
		return a.explainMachine(report, asked, found.JSON)
	}
	err = a.evaluate(report, found, true)
	if errors.Is(err, audit.ErrNoPod) && found.Object.Namespace != "" {
		return a.explainDescendants(report, found.Object)
	}
	if err != nil {
		return wrapObjectError(err, asked.String())
	}
	if found.Object.GroupKind == state.Pod {
		last := &report.Items[len(report.Items)-1]
		if last.Scheduling, last.Next = a.describeScheduling(found.JSON); last.Scheduling == "" {
			last.Placed, last.Next = a.describePlacement(found.Object)
		}
	}
	return nil
}

// explainFiles judges the objects of files.
func (a *explainer) explainFiles(report *Report, src *source.Source, strict bool) error {
	if err := files.CheckStdinOnce(src.Files...); err != nil {
		return err
	}
	documents, err := src.FileReader(a.cluster.Namespace).Read(src.Files)
	if err != nil {
		return err
	}
	for i := range documents {
		d := &documents[i]
		findings, err := files.Inspect(d, strict)
		if err != nil {
			return err
		}
		if err := source.PrintWarnings(src.Stderr, findings); err != nil {
			return err
		}
		err = a.evaluate(report, d, false)
		switch {
		case errors.Is(err, audit.ErrNoPod) && check.MakesPods(d):
			report.noteUnevaluated(fmt.Sprintf("%s, which may create Pods; use affinityctl check", d.Object))
		case errors.Is(err, audit.ErrNoPod):
			report.Notes = append(report.Notes, fmt.Sprintf("skipped %s: %s", d.Object, audit.ErrNoPod))
		case exit.HasCode(err):
			return err
		case err != nil:
			return &manifest.Error{File: d.File, Index: d.Index, Line: d.Line, Err: err}
		}
	}
	if len(report.Items) == 0 {
		return errors.New("nothing to evaluate: the files contain no Pods or workloads")
	}
	return nil
}

// evaluate adds the answers about one object, of files or one that is stored.
func (a *explainer) evaluate(report *Report, d *manifest.Document, stored bool) error {
	decision := a.planned
	if stored && d.Object.GroupKind == state.Pod {
		decision = a.stored
	}
	requests, err := decision.Asked(d)
	if err == nil {
		err = a.loadNamespace(d.Object.Namespace)
	}
	if err != nil {
		return err
	}
	for _, what := range a.unread {
		report.noteUnevaluated(what)
	}
	a.unread = nil
	name := lineagecmd.NameOf(d.Object)
	for _, request := range requests {
		request.Stored = request.Stored && stored // a file may name any uid
		report.Items = append(report.Items, a.newItem(decision, name, request))
	}
	return nil
}

func (a *explainer) newItem(decision *audit.Decision, name lineagecmd.ObjectName, request *review.Request) Item {
	v := decision.Verdict(a.ctx, request)
	item := itemFromVerdict(name, request, &v)
	_, item.Governed = decision.Mode(name.Namespace)
	item.Selector = a.selector(v.Facts.Classes)
	item.Object.Name = cmp.Or(name.Name, v.Facts.Subject.Name)
	if request.Template == nil {
		item.setLabelChanges(decision.Labels(a.ctx, request))
	}
	item.Lineage = lineagecmd.Trace(a.ctx, a.lineage, subjectOf(request))
	return item
}

// selector is what the classes of a verdict ask for; names are apart by commas.
func (a *explainer) selector(names []string) string {
	var all []string
	for _, class := range state.Objects[*v1alpha1.AffinityClass](a.state, state.AffinityClass) {
		text := class.Spec.Text()
		if text != "" && slices.Contains(names, class.Name) {
			all = append(all, text)
		}
	}
	return strings.Join(all, "; ")
}

// subjectOf is the object that a walk starts from.
func subjectOf(request *review.Request) *lineage.Object {
	if request.Template != nil {
		return request.Template.Owner
	}
	m := &request.Pod.Metadata
	return &lineage.Object{GroupKind: state.Pod, Namespace: request.Namespace, Name: cmp.Or(m.Name, m.GenerateName+"*"),
		UID: m.UID, Labels: m.Labels, Annotations: m.Annotations, Owners: m.OwnerReferences}
}

// wrapObjectError says of what kind the object is that has no Pod.
func wrapObjectError(err error, asked string) error {
	if exit.HasCode(err) {
		return err
	}
	if errors.Is(err, audit.ErrNoPod) {
		err = fmt.Errorf("%w; run affinityctl lineage %s, or run affinityctl why on its Pods or workloads", err, asked)
	}
	return fmt.Errorf("%s: %w", asked, err)
}
