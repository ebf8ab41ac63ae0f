package why

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
}

func (o *Options) newExplainer(ctx context.Context, src *source.Source) (e *explainer, err error) {
	e = &explainer{ctx: ctx, loaded: map[string]error{}}
	if len(src.Files) > 0 {
		e.inventory, err = openSnapshot(ctx, src, o.Object)
	} else {
		e.inventory, err = o.openCluster(ctx, src)
	}
	if err != nil {
		return nil, err
	}
	options := audit.Options{Mode: o.Mode, Creator: o.Creator}
	e.planned = e.inventory.newEvaluator(options)
	options.Running, options.AssumeNoCreator = true, true
	e.stored = e.inventory.newEvaluator(options)
	return e, e.inventory.loadNodes(ctx)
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
	requests, err := e.stored.Asked(found)
	if errors.Is(err, audit.ErrNoPod) && found.Object.Namespace != "" {
		return e.explainDescendants(report, found.Object)
	}
	if err == nil {
		err = e.explainNamed(report, found, requests)
	}
	if err != nil {
		return wrapObjectError(err, ref.String())
	}
	if item := &report.Items[0]; found.Object.GroupKind == state.Pod {
		if item.Scheduling, item.Next = e.describeScheduling(found.JSON); item.Scheduling == "" {
			item.Placed, item.Next = e.describePlacement(found.Object)
		}
	}
	return nil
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
		diagnosis := e.planned.NewDiagnosis()
		diagnosis.AddIgnored(audit.ObjectOf(d), &v, d.Object.Annotations)
		report.Problems = append(report.Problems, diagnosis.Problems()...)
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
