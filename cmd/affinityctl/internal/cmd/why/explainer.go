package why

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// explainer evaluates objects against the policy of a cluster or snapshot, and builds the report items.
type explainer struct {
	ctx       context.Context
	inventory inventory
	// planned evaluates objects in files. stored evaluates existing objects, whose controllers reveal
	// who creates their Pods.
	planned, stored *audit.Evaluator
	loaded          map[string]error // the result of loading each namespace
	nodesLoaded     bool

	diagnosis *audit.Diagnosis
	// workloads and releases are diagnosed last, because a Diagnosis needs the Pods first.
	workloads  []checkedWorkload
	controlled []*audit.Templates // workloads of which only the volumes are checked
	releases   map[string]checkedRelease
	strays     map[audit.Object]bool // objects that were evaluated only because they have no release
}

type checkedWorkload struct {
	templates *audit.Templates
	verdict   *review.Verdict
}

type checkedRelease struct {
	object   *lineage.Object
	complete bool // all its Pods were evaluated
}

func (o *Options) newExplainer(ctx context.Context, src *source.Source) (e *explainer, err error) {
	e = &explainer{ctx: ctx, loaded: map[string]error{}, releases: map[string]checkedRelease{}, strays: map[audit.Object]bool{}}
	if len(src.Files) > 0 {
		e.inventory, err = openSnapshot(src)
	} else {
		e.inventory, err = o.openCluster(ctx, src)
	}
	if err != nil {
		return nil, err
	}
	options := audit.Options{Mode: o.Mode, Creator: o.Creator}
	e.planned = e.inventory.newEvaluator(options)
	options.Running = true
	e.stored = e.inventory.newEvaluator(options)
	e.diagnosis = e.stored.NewDiagnosis()
	if len(e.inventory.policies().Policy().Exclusive()) > 0 { // verdicts then depend on nodes
		e.nodesLoaded, err = true, e.inventory.loadNodes(ctx)
	}
	return e, err
}

// loadNamespace loads the Namespace and its Tenants on first use.
func (e *explainer) loadNamespace(report *Report, namespace string) error {
	if _, read := e.loaded[namespace]; !read {
		var unread []string
		unread, e.loaded[namespace] = e.inventory.loadNamespace(e.ctx, namespace)
		for _, what := range unread {
			report.noteUnevaluated(what)
		}
	}
	return e.loaded[namespace]
}

// loadNodes loads the nodes when the first existing object has a class or a fence.
func (e *explainer) loadNodes(namespace string, v *review.Verdict) error {
	if e.nodesLoaded || len(v.Facts.Classes) == 0 && !e.inventory.policies().Policy().Tenancy(namespace).Restricted {
		return nil
	}
	e.nodesLoaded = true
	return e.inventory.loadNodes(e.ctx)
}

// explainObject adds the verdicts for an existing object, given as KIND/NAME.
func (e *explainer) explainObject(report *Report, arg string) error {
	ref, err := source.ParseObjectRef(arg)
	if err != nil {
		return err
	}
	found, err := e.inventory.getObject(e.ctx, ref)
	if err != nil {
		return err
	}
	if found.Object.GroupKind == state.Machine {
		return e.explainMachine(report, ref, found.JSON)
	}
	_, err = e.stored.Asked(found)
	if errors.Is(err, audit.ErrNoPod) && found.Object.Namespace != "" {
		if found.Object.GroupKind == lineage.HelmRelease {
			e.diagnosis.Releases = append(e.diagnosis.Releases, found.Object)
		}
		return e.explainDescendants(report, found.Object)
	}
	if err == nil {
		report.Items, err = e.explainStored(report, found, true)
	}
	if err != nil {
		return wrapObjectError(err, ref.String())
	}
	if item := &report.Items[0]; found.Object.GroupKind == state.Pod {
		if item.Scheduling, item.Next = e.describeScheduling(found.JSON); item.Scheduling == "" {
			item.Placed, item.Next = e.describePlacement(found.Object)
		}
		return nil
	}
	e.explainControlled(report, found.Object)
	return nil
}

// explainStored returns the items for an existing Pod or workload, and passes it to the diagnosis.
// Unless it was asked for by name, it skips a finished Pod, and a workload that its controller stands for.
func (e *explainer) explainStored(report *Report, d *manifest.Document, named bool) (items []Item, err error) {
	templates := e.stored.Templates(d)
	requests, err := templates.Requests()
	var pod audit.Pod
	isPod, finished := d.Object.GroupKind == state.Pod, false
	if isPod {
		if pod, finished, err = audit.ReadPod(d); finished && !named {
			return nil, nil
		}
	}
	if err == nil && named {
		requests, err = e.stored.Requests(d)
	}
	if err == nil {
		err = e.loadNamespace(report, d.Object.Namespace)
	}
	if err != nil {
		return nil, err
	}
	if len(requests) == 0 {
		e.controlled = append(e.controlled, templates)
	}
	for _, request := range requests {
		request.Stored = isPod
		v := e.stored.Verdict(e.ctx, request)
		if err := e.loadNodes(request.Namespace, &v); err != nil {
			return nil, err
		}
		if release := v.Facts.Release; release != nil {
			e.releases[release.String()] = checkedRelease{object: release}
		}
		if !isPod {
			e.workloads = append(e.workloads, checkedWorkload{templates, &v})
			items = append(items, e.newItem(e.stored, d.Object, request, &v))
			continue
		}
		stranded := !finished && e.diagnosis.AddPod(e.ctx, &pod, &v)
		outdated := e.stored.Supersede(e.ctx, &pod, &v) || e.stored.PredatesInjection(&pod.Pod, &v)
		item := e.newItem(e.stored, d.Object, request, &v)
		item.Node, item.Outdated, item.Outside = pod.Node, outdated, e.stored.Outside(pod.Namespace, pod.Node, &v)
		item.stranded, item.nodeUnread = stranded, e.nodesLoaded && e.inventory.policies().Unread("", state.Node) != nil
		items = append(items, item)
	}
	return items, nil
}

// addProblems finishes the diagnosis, and adds the problems of the explained objects to the report.
func (e *explainer) addProblems(report *Report) {
	for _, w := range e.workloads {
		e.diagnosis.AddTemplate(e.ctx, w.templates, w.verdict)
	}
	for _, templates := range e.controlled {
		e.diagnosis.AddControlled(e.ctx, templates)
	}
	for _, name := range slices.Sorted(maps.Keys(e.releases)) {
		if release := e.releases[name]; e.loadNamespace(report, release.object.Namespace) == nil {
			e.diagnosis.AddRelease(e.ctx, release.object, release.complete)
		}
	}
	report.Problems = slices.DeleteFunc(e.diagnosis.Problems(), func(p audit.Problem) bool {
		return e.strays[p.Objects[0]] && p.Reason != audit.HookWithoutRelease
	})
	report.Notes = append(report.Notes, e.diagnosis.Unread()...)
}

// explainFiles adds the verdicts for the objects in files, as if they were created now.
func (e *explainer) explainFiles(report *Report, src *source.Source, names []string, strict bool) error {
	documents, err := src.ManifestReader(e.inventory.namespace()).Read(names)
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
		err = e.explainPlanned(report, d)
		switch {
		case errors.Is(err, audit.ErrNoPod) && check.MakesPods(d):
			report.noteUnevaluated(fmt.Sprintf("%s, which may create Pods; use affinityctl check", d.Object))
		case errors.Is(err, audit.ErrNoPod):
			report.Notes = append(report.Notes, fmt.Sprintf("skipped %s: %s", d.Object, audit.ErrNoPod))
		case exit.HasCode(err):
			return err
		case err != nil:
			return d.WrapError(err)
		}
	}
	if len(report.Items) == 0 {
		return errors.New("nothing to evaluate: the files contain no Pods or workloads")
	}
	return nil
}

// explainPlanned adds a report item for each Pod or Pod template of an object that is not created yet.
func (e *explainer) explainPlanned(report *Report, d *manifest.Document) error {
	requests, err := e.planned.Asked(d)
	if err == nil {
		err = e.loadNamespace(report, d.Object.Namespace)
	}
	if err != nil {
		return err
	}
	for _, request := range requests {
		request.Stored = false // a uid in a file does not prove that the object exists
		v := e.planned.Verdict(e.ctx, request)
		e.diagnosis.AddIgnored(audit.ObjectOf(d), &v, d.Object.Annotations)
		report.Items = append(report.Items, e.newItem(e.planned, d.Object, request, &v))
	}
	return nil
}

func (e *explainer) newItem(evaluator *audit.Evaluator, object *lineage.Object, request *review.Request, v *review.Verdict) Item {
	item := itemFromVerdict(lineagecmd.NameOf(object), request, v)
	_, item.Governed = evaluator.Mode(object.Namespace)
	item.Selector = e.describeSelectors(v.Facts.Classes)
	item.Object.Name = cmp.Or(object.Name, v.Facts.Subject.Name)
	if request.Template == nil {
		item.setLabelChanges(evaluator.Labels(e.ctx, request))
	}
	item.Lineage = e.inventory.trace(e.ctx, subjectOf(request))
	return item
}

// describeSelectors returns the node selectors of the named classes as text.
func (e *explainer) describeSelectors(names []string) string {
	var all []string
	for _, class := range state.Objects[*v1alpha1.AffinityClass](e.inventory.policies(), state.AffinityClass) {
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
