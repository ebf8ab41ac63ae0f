package main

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
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// asker asks a cluster why.
type asker struct {
	ctx     context.Context
	cluster *cluster
	lineage *lineagecluster.Reader
	state   *state.State
	taken   *taking          // where namespaces are taken for governed
	unread  []string         // of these, and not reported yet
	known   map[string]error // namespaces that were read, with what that ended with
	// planned judges what is yet to be, by what is placed now too; stored what exists,
	// which had its answer to that when it was created.
	planned, stored *audit.Decision
}

func (o *whyOptions) asker(ctx context.Context, src *source) (*asker, error) {
	found, err := src.connect()
	if err != nil {
		return nil, err
	}
	a := &asker{ctx: ctx, cluster: found, known: map[string]error{}}
	rules := src.rules
	rules.Extent, rules.Tentative = state.PoliciesOnly, true
	rules.Whole = []schema.GroupKind{state.Namespace, state.AffinityClass}
	if o.mode != "" {
		a.taken = &taking{cluster: found}
		rules.Observe.Object = a.taken.see
	}
	a.state = state.New(rules)
	if a.lineage, err = found.lineage(a.state.Releases()); err != nil {
		return nil, err
	}
	if err := found.List(a.ctx, a.state, "", state.AffinityClass, state.AffinityExemption); err != nil {
		return nil, err
	}
	unserved(a.state, state.AffinityExemption)
	begin := audit.Once(a.lineage, &audit.Owners{})
	options := audit.Options{Mode: policy.Mode(o.mode), Creator: o.creator, Now: time.Now(), Refusal: found.refusals(a.ctx)}
	options.State = review.NotAsked{}
	kinds := audit.KnownKinds()
	a.stored = audit.NewDecision(a.state, begin, kinds, options)
	options.State = neighbours{found}
	a.planned = audit.NewDecision(a.state, begin, kinds, options)
	return a, nil
}

// neighbours reads what is placed where, of a cluster, for a Pod that is yet to be. It
// remembers nothing.
type neighbours struct{ cluster *cluster }

// Read says that nothing is remembered.
func (neighbours) Read(func(*placement.Snapshot)) bool { return false }

// Live lists the nodes, and the placed Pods of the namespace that bear tags.
func (n neighbours) Live(ctx context.Context, namespace string) (*placement.Snapshot, error) {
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

// know reads once what decides in a namespace.
func (a *asker) know(namespace string) error {
	if _, read := a.known[namespace]; !read {
		err := a.cluster.path(a.ctx, a.state, namespace)
		if missing := a.state.Unread(namespace, state.AffinityClass, state.Namespace); err == nil && missing != nil {
			err = missing
		}
		if missing := a.state.Unread(namespace, a.state.Options().Tenants.Kind().GroupKind()); err == nil && missing != nil && !apierrors.IsForbidden(missing) {
			err = missing // forbidden, the verdict says so
		}
		if err == nil {
			err = a.govern(namespace)
		}
		if err != nil {
			err = unread(fmt.Errorf("could not tell: %w", err))
		}
		a.known[namespace] = err
	}
	return a.known[namespace]
}

// govern gives the releases of a namespace that is only taken for governed the classes that they
// name in what they take values from: no webhook has. Where releases are the source of Tenants,
// what is unread of these is not changed by it.
func (a *asker) govern(namespace string) error {
	governed, _ := a.state.Policy().Namespace(namespace)
	if a.taken == nil || governed.Mode != "" || a.state.Unread(namespace, state.HelmRelease) != nil {
		return nil
	}
	a.taken.asked = []string{namespace}
	err := cmp.Or(a.cluster.List(a.ctx, a.state, namespace, state.HelmRelease), a.taken.name(a.ctx, a.state, namespace))
	if missing := a.state.Unread(namespace, state.HelmRelease, audit.ConfigMap); missing != nil {
		a.unread = append(a.unread, "whether each release names a class: "+missing.Error())
	}
	a.state.SetUnread(state.HelmRelease, namespace, nil)
	return err
}

// ofCluster judges an object of the cluster.
func (a *asker) ofCluster(report *whyReport, arg string) error {
	asked, err := parseNamed(arg)
	if err != nil {
		return err
	}
	found, err := a.cluster.find(a.ctx, asked)
	if err != nil {
		return err
	}
	if found.Object.GroupKind == state.Machine {
		return a.ofMachine(report, asked, found.JSON)
	}
	err = a.judge(report, found, true)
	if errors.Is(err, audit.ErrNoPod) && found.Object.Namespace != "" {
		return a.below(report, found.Object)
	}
	if err != nil {
		return fromKind(err, asked.String())
	}
	if found.Object.GroupKind == state.Pod {
		last := &report.Items[len(report.Items)-1]
		if last.Scheduling, last.Next = a.scheduling(found.JSON); last.Scheduling == "" {
			last.Placed, last.Next = a.placed(found.Object)
		}
	}
	return nil
}

// ofFiles judges the objects of files.
func (a *asker) ofFiles(report *whyReport, src *source, strict bool) error {
	if err := feed.Once(src.files...); err != nil {
		return err
	}
	documents, err := src.text(a.cluster.namespace).Read(src.files)
	if err != nil {
		return err
	}
	for i := range documents {
		d := &documents[i]
		findings, err := feed.Inspect(d, strict)
		if err != nil {
			return err
		}
		if err := warn(src.stderr, findings); err != nil {
			return err
		}
		err = a.judge(report, d, false)
		switch {
		case errors.Is(err, audit.ErrNoPod) && check.MakesPods(d):
			report.unlooked(fmt.Sprintf("%s, of which Pods may come: ask affinityctl check", d.Object))
		case errors.Is(err, audit.ErrNoPod):
			report.Notes = append(report.Notes, fmt.Sprintf("not judged: %s, %s", d.Object, audit.ErrNoPod))
		case isExit(err):
			return err
		case err != nil:
			return &manifest.Error{File: d.File, Index: d.Index, Line: d.Line, Err: err}
		}
	}
	if len(report.Items) == 0 {
		return errors.New("nothing to judge: no Pod and no workload in the files")
	}
	return nil
}

// judge adds the answers about one object, of files or one that is stored.
func (a *asker) judge(report *whyReport, d *manifest.Document, stored bool) error {
	decision := a.planned
	if stored && d.Object.GroupKind == state.Pod {
		decision = a.stored
	}
	requests, err := decision.Asked(d)
	if err == nil {
		err = a.know(d.Object.Namespace)
	}
	if err != nil {
		return err
	}
	for _, what := range a.unread {
		report.unlooked(what)
	}
	a.unread = nil
	name := nameObject(d.Object)
	for _, request := range requests {
		request.Stored = request.Stored && stored // a file may name any uid
		report.Items = append(report.Items, a.item(decision, name, request))
	}
	return nil
}

func (a *asker) item(decision *audit.Decision, name objectName, request *review.Request) whyItem {
	v := decision.Verdict(a.ctx, request)
	item := whyOf(name, request, &v)
	_, item.Governed = decision.Mode(name.Namespace)
	item.Selector = a.selector(v.Facts.Classes)
	item.Object.Name = cmp.Or(name.Name, v.Facts.Subject.Name)
	if request.Template == nil {
		item.Relabel(decision.Labels(a.ctx, request))
	}
	item.Lineage = wayUp(a.ctx, a.lineage, subjectOf(request))
	return item
}

// selector is what the classes of a verdict ask for; names are apart by commas.
func (a *asker) selector(names []string) string {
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

func isExit(err error) bool {
	var end exit
	return errors.As(err, &end)
}

// fromKind says of what kind the object is that has no Pod.
func fromKind(err error, asked string) error {
	if isExit(err) {
		return err
	}
	if errors.Is(err, audit.ErrNoPod) {
		err = fmt.Errorf("%w; see affinityctl lineage %s, or why of its Pods or workloads", err, asked)
	}
	return fmt.Errorf("%s: %w", asked, err)
}
