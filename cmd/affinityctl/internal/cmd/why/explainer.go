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

// explainer evaluates objects against the policy of a live cluster, and builds the report items.
type explainer struct {
	ctx        context.Context
	cluster    *source.Cluster
	lineage    *lineagecluster.Reader
	state      *state.State
	valuesFrom *source.ValuesFromResolver // set with --mode, which treats namespaces as governed
	unread     []string                   // failures of valuesFrom that are not in the report yet
	loaded     map[string]error           // the result of loading each namespace
	// planned evaluates new Pods and templates, and checks their binary affinity against scheduled
	// Pods. stored evaluates existing Pods, which passed that check when they were created.
	planned, stored *audit.Evaluator
}

func (o *Options) newExplainer(ctx context.Context, src *source.Source) (*explainer, error) {
	found, err := src.Connect()
	if err != nil {
		return nil, err
	}
	e := &explainer{ctx: ctx, cluster: found, loaded: map[string]error{}}
	rules := src.Rules
	rules.Extent, rules.Tentative = state.PoliciesOnly, true
	rules.Whole = []schema.GroupKind{state.Namespace, state.AffinityClass}
	if o.Mode != "" {
		e.valuesFrom = &source.ValuesFromResolver{Cluster: found}
		rules.Observe.Object = e.valuesFrom.Observe
	}
	e.state = state.New(rules)
	if e.lineage, err = found.NewLineageReader(e.state.Releases()); err != nil {
		return nil, err
	}
	if err := found.List(e.ctx, e.state, "", state.AffinityClass, state.AffinityExemption); err != nil {
		return nil, err
	}
	source.IgnoreUnserved(e.state, state.AffinityExemption)
	begin := audit.Once(e.lineage, &audit.Owners{})
	options := audit.Options{Mode: policy.Mode(o.Mode), Creator: o.Creator, Now: time.Now(), Refusal: found.OwnerKindChecker(e.ctx)}
	options.State = review.NotAsked{}
	options.Deployers = audit.ListDeployers(found.Cluster)
	kinds := audit.KnownKinds()
	e.stored = audit.NewEvaluator(e.state, begin, kinds, options)
	options.State = liveNeighbours{found}
	e.planned = audit.NewEvaluator(e.state, begin, kinds, options)
	return e, nil
}

// liveNeighbours lists the nodes and scheduled Pods that are needed to check the binary affinity of
// a new Pod. It has no cache.
type liveNeighbours struct{ cluster *source.Cluster }

// Read returns false, because there is no cached snapshot.
func (liveNeighbours) Read(func(*placement.Snapshot)) bool { return false }

// Live lists the nodes, and the scheduled Pods in the namespace that have tags.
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

// loadNamespace loads the Namespace and its Tenants on first use.
func (e *explainer) loadNamespace(namespace string) error {
	if _, read := e.loaded[namespace]; !read {
		err := e.cluster.LoadNamespace(e.ctx, e.state, namespace)
		if missing := e.state.Unread(namespace, state.AffinityClass, state.Namespace); err == nil && missing != nil {
			err = missing
		}
		if missing := e.state.Unread(namespace, e.state.Options().Tenants.Kind().GroupKind()); err == nil && missing != nil && !apierrors.IsForbidden(missing) {
			err = missing // if forbidden, the verdict reports it
		}
		if err == nil {
			err = e.resolveValuesFrom(namespace)
		}
		if err != nil {
			err = exit.Unavailable(fmt.Errorf("could not determine the verdict: %w", err))
		}
		e.loaded[namespace] = err
	}
	return e.loaded[namespace]
}

// resolveValuesFrom finds the classes that releases name through valuesFrom, in a namespace that
// only --mode treats as governed. The webhook has not labelled those releases. It does nothing if
// HelmReleases are already unread, so that a failure to read Tenants from them is not cleared.
func (e *explainer) resolveValuesFrom(namespace string) error {
	governed, _ := e.state.Policy().Namespace(namespace)
	if e.valuesFrom == nil || governed.Mode != "" || e.state.Unread(namespace, state.HelmRelease) != nil {
		return nil
	}
	e.valuesFrom.AssumeGoverned = []string{namespace}
	err := cmp.Or(e.cluster.List(e.ctx, e.state, namespace, state.HelmRelease), e.valuesFrom.Resolve(e.ctx, e.state, namespace))
	if missing := e.state.Unread(namespace, state.HelmRelease, audit.ConfigMap); missing != nil {
		e.unread = append(e.unread, "the classes named by releases: "+missing.Error())
	}
	e.state.SetUnread(state.HelmRelease, namespace, nil)
	return err
}

// explainObject adds the verdicts for an object in the cluster, given as KIND/NAME.
func (e *explainer) explainObject(report *Report, arg string) error {
	ref, err := source.ParseObjectRef(arg)
	if err != nil {
		return err
	}
	found, err := e.cluster.GetObject(e.ctx, ref)
	if err != nil {
		return err
	}
	if found.Object.GroupKind == state.Machine {
		return e.explainMachine(report, ref, found.JSON)
	}
	err = e.evaluate(report, found, true)
	if errors.Is(err, audit.ErrNoPod) && found.Object.Namespace != "" {
		return e.explainDescendants(report, found.Object)
	}
	if err != nil {
		return wrapObjectError(err, ref.String())
	}
	if found.Object.GroupKind == state.Pod {
		last := &report.Items[len(report.Items)-1]
		if last.Scheduling, last.Next = e.describeScheduling(found.JSON); last.Scheduling == "" {
			last.Placed, last.Next = e.describePlacement(found.Object)
		}
	}
	return nil
}

// explainFiles adds the verdicts for the objects in the source's files.
func (e *explainer) explainFiles(report *Report, src *source.Source, strict bool) error {
	if err := files.CheckStdinOnce(src.Files...); err != nil {
		return err
	}
	documents, err := src.FileReader(e.cluster.Namespace).Read(src.Files)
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
		err = e.evaluate(report, d, false)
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

// evaluate adds a report item for each Pod or Pod template in d. stored is true if d exists in the
// cluster.
func (e *explainer) evaluate(report *Report, d *manifest.Document, stored bool) error {
	decision := e.planned
	if stored && d.Object.GroupKind == state.Pod {
		decision = e.stored
	}
	requests, err := decision.Asked(d)
	if err == nil {
		err = e.loadNamespace(d.Object.Namespace)
	}
	if err != nil {
		return err
	}
	for _, what := range e.unread {
		report.noteUnevaluated(what)
	}
	e.unread = nil
	name := lineagecmd.NameOf(d.Object)
	for _, request := range requests {
		request.Stored = request.Stored && stored // a uid in a file does not prove that the object exists
		report.Items = append(report.Items, e.newItem(decision, name, request))
	}
	return nil
}

func (e *explainer) newItem(decision *audit.Evaluator, name lineagecmd.ObjectName, request *review.Request) Item {
	v := decision.Verdict(e.ctx, request)
	item := itemFromVerdict(name, request, &v)
	_, item.Governed = decision.Mode(name.Namespace)
	item.Selector = e.describeSelectors(v.Facts.Classes)
	item.Object.Name = cmp.Or(name.Name, v.Facts.Subject.Name)
	if request.Template == nil {
		item.setLabelChanges(decision.Labels(e.ctx, request))
	}
	item.Lineage = lineagecmd.Trace(e.ctx, e.lineage, subjectOf(request))
	return item
}

// describeSelectors returns the node selectors of the named classes as text.
func (e *explainer) describeSelectors(names []string) string {
	var all []string
	for _, class := range state.Objects[*v1alpha1.AffinityClass](e.state, state.AffinityClass) {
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
// Pod template.
func wrapObjectError(err error, ref string) error {
	if exit.HasCode(err) {
		return err
	}
	if errors.Is(err, audit.ErrNoPod) {
		err = fmt.Errorf("%w; run affinityctl lineage %s, or run affinityctl why on its Pods or workloads", err, ref)
	}
	return fmt.Errorf("%s: %w", ref, err)
}
