package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file prepares Pods for the commands that simulate scheduling, such as preview and drain. Requests and Request
// are the entry points. Both pass each new Pod to admit, which applies the API server's admission plugins and calls
// evaluate in place of the webhook. evaluate loads the policy of a namespace when it first needs it.
//
// Two kinds of request appear here. A placement.Request is a Pod to schedule, and a review.Request is an admission
// request for the webhook.

// PodModel builds placement requests for Pods as they would really be created: after the API
// server's admission plugins and the injection of classes, and with the webhook's verdict. The field Admission of
// each request names the input that could not be read. It is not safe for concurrent use.
type PodModel struct {
	// Owners are the owners in a snapshot, from CollectOwners.
	Owners *SnapshotOwners

	ctx          context.Context
	source       *Source
	state        *state.State
	cluster      *Cluster // nil for a snapshot, or if the connection failed
	evaluator    *evaluate.Evaluator
	policyErrors map[string]error // by namespace; an entry is nil if its policy was loaded without error
	applied      []appliedObject
	notes        []string
	outcomes     map[*corev1.Pod]*outcome // by the Pod of a request
}

// NewPodModel returns a PodModel for a State that s has loaded with its Namespaces. It adds the
// state.Admission kinds to the State now, and the policy when a governed namespace first needs it.
func (s *Source) NewPodModel(ctx context.Context, st *state.State, owners *SnapshotOwners) *PodModel {
	m := &PodModel{
		Owners:       owners,
		ctx:          ctx,
		source:       s,
		state:        st,
		policyErrors: map[string]error{},
		outcomes:     map[*corev1.Pod]*outcome{},
	}

	if len(s.Files) > 0 {
		for _, kind := range append(state.Admission(), state.HelmRelease) {
			st.RecordRead(kind, "", notInSnapshot(st, kind))
		}
		return m
	}

	// A failure is only a note. If Connect fails, m.cluster stays nil, and the model works with what st already has,
	// as it does for a snapshot.
	var err error
	m.cluster, err = s.Connect()
	if err == nil {
		err = m.cluster.List(ctx, st, "", state.Admission()...)
	}
	if err != nil {
		m.note(err.Error())
	}
	IgnoreUnserved(st, state.Admission()...)
	return m
}

// isSnapshot reports whether the model is limited to the objects that are already loaded. That is so if it reads
// files, and also if NewPodModel could not connect to the cluster.
func (m *PodModel) isSnapshot() bool { return m.cluster == nil }

// notInSnapshot returns an error if the snapshot has no object of a kind.
func notInSnapshot(st *state.State, kind schema.GroupKind) error {
	if st.Count(kind) > 0 {
		return nil
	}
	return fmt.Errorf("%s: %w", state.Resource(kind), state.ErrNotInFiles)
}

// appliedObject is an object that does not exist yet, or not in this form.
type appliedObject struct {
	kind   schema.GroupKind
	object client.Object
}

// Apply adds an object to the State as if it were applied before any Pod is created. It takes
// precedence over the stored object, even if that is read later.
func (m *PodModel) Apply(kind schema.GroupKind, object client.Object) error {
	m.applied = append(m.applied, appliedObject{kind, object})
	// A snapshot without Namespaces may have the whole kind marked as unread, but this Namespace is now known. Clear
	// the mark. admit reports each Namespace that is still missing.
	if kind == state.Namespace && m.isSnapshot() {
		m.state.MarkRead(kind, "")
	}
	return m.state.Set(kind, object)
}

// Requests is like placement.FromObject for a document. The bool reports whether the document has a Pod spec.
// A Pod that has a UID exists already, so admission does not apply to it.
func (m *PodModel) Requests(d *manifest.Document, sample nextpod.Sample, copies placement.Copies) ([]*placement.Request, bool, error) {
	var template *review.Template
	if path := workload.Path(d.Object.GroupKind); path != "" {
		template = &review.Template{Owner: d.Object, Path: path}
		// The jobTemplate of a CronJob can name the class. FromObject reports a workload that cannot be decoded.
		if request, err := review.NewTemplate(d.Object.Namespace, d.Object.Group, d.JSON); err == nil {
			template.Child, template.ClaimTemplates = request.Template.Child, request.Template.ClaimTemplates
		}
	}

	var all outcome // of all copies, with the first denial
	isExistingPod := template == nil && d.Object.UID != ""
	if !isExistingPod {
		copies.Admit = func(pod *corev1.Pod) podmodel.Result {
			uninjected := sample
			uninjected.Pod = nextpod.WithoutInjection(sample.Pod)
			nextpod.Build(pod, nextpod.Spec{Sample: uninjected}, m.state) // FromObject sets the controller's fields
			return m.admit(pod, template, &all)
		}
	}

	requests, ok, err := placement.FromObject(d.JSON, copies)
	for _, request := range requests {
		m.outcomes[request.Pod] = &all
	}
	return requests, ok, err
}

// Request returns the request for a Pod that is about to be created. It takes ownership of pod.
func (m *PodModel) Request(pod *corev1.Pod) (*placement.Request, error) {
	var admitted outcome
	request, err := placement.FromAdmittedPod(pod, func(pod *corev1.Pod) podmodel.Result { return m.admit(pod, nil, &admitted) })
	if err != nil {
		return nil, err
	}
	m.outcomes[request.Pod] = &admitted
	return request, nil
}

// outcome is what admission did to a Pod, in words that are the same for all Pods of a workload.
type outcome struct {
	denial  *advise.Advice // nil unless the webhook denies the Pod
	warned  bool           // the webhook admits the Pod with a warning
	reason  review.Reason  // of the denial or the warning
	problem string         // likewise
	remarks []string
}

// Remarks returns the notes on the admission of requests that a user can act on. Unlike the requests' own notes, they
// leave out the injected classes and the names of the Pods. Namespaces with the same warning share a note, which does not
// repeat the problem of a denial.
func (m *PodModel) Remarks(requests ...*placement.Request) (remarks []string) {
	var warned []*placement.Request
	denied := map[string]bool{} // by problem
	for _, r := range requests {
		admitted := cmp.Or(m.outcomes[r.Pod], &outcome{})
		remarks = append(remarks, admitted.remarks...)
		if admitted.denial != nil {
			denied[admitted.problem] = true
		} else if admitted.warned {
			warned = append(warned, r)
		}
	}

	const maxNamespaces = 3
	for _, same := range output.GroupBy(warned, func(r *placement.Request) string { return m.outcomes[r.Pod].problem }) {
		namespaces := sets.List(sets.New(output.MapSlice(same, func(r *placement.Request) string { return r.Object.Namespace })...))
		where, first := "namespace "+output.Some(namespaces, maxNamespaces), m.outcomes[same[0].Pod]
		if denied[first.problem] {
			remarks = append(remarks, fmt.Sprintf("in %s, the affinity webhook only warns about %s, and admits the Pods", where, first.reason))
		} else {
			remarks = append(remarks, fmt.Sprintf("the affinity webhook warns in %s: %s", where, first.problem))
		}
	}
	return remarks
}

// Notes returns what could not be read for the requests so far, and what was assumed instead.
func (m *PodModel) Notes() []string { return m.notes }

// Rejection explains why the Pod of a request would not be created. It is zero if the Pod is admitted.
func (m *PodModel) Rejection(r *placement.Request) advise.Advice {
	if admitted := m.outcomes[r.Pod]; admitted != nil && admitted.denial != nil {
		return *admitted.denial
	}
	return advise.Advice{Problem: r.Admission.Rejected}
}

func (m *PodModel) note(text string) {
	if !slices.Contains(m.notes, text) {
		m.notes = append(m.notes, text)
	}
}

// admit modifies a new Pod as admission would. template is the one from which the Pod was built, or nil for a bare
// Pod. admit adds its findings to admitted.
func (m *PodModel) admit(pod *corev1.Pod, template *review.Template, admitted *outcome) podmodel.Result {
	builtIn := review.Predict(pod.DeepCopy(), template, m.state, nil) // shows which notes are not the webhook's

	// review.Predict calls the webhook but does not return its verdict, so capture that to explain a denial.
	var verdict review.Verdict
	var capturing func(*review.Request) review.Verdict
	if webhook := m.webhookFor(pod, template); webhook != nil {
		capturing = func(request *review.Request) review.Verdict {
			verdict = webhook(request)
			return verdict
		}
	}

	result := review.Predict(pod, template, m.state, capturing)
	remarks := slices.DeleteFunc(builtIn.Notes, func(note string) bool { return !slices.Contains(result.Notes, note) })
	problem := cmp.Or(verdict.Problem, verdict.Message)
	switch {
	case verdict.Kind == review.Denied && admitted.denial == nil:
		admitted.reason, admitted.problem = verdict.Reason, problem
		admitted.denial = &advise.Advice{
			Problem: fmt.Sprintf("the affinity webhook denies it (%s): %s", verdict.Reason, verdict.Problem),
			Fixes:   advise.OfVerdict(&verdict).Fixes,
		}
	case verdict.Kind == review.Warned:
		admitted.warned, admitted.reason, admitted.problem = true, verdict.Reason, problem
	case slices.Contains(result.Unread, review.UnreadVerdict):
		remarks = append(remarks, fmt.Sprintf("the affinity webhook's verdict is unknown (%s): %s", verdict.Reason, problem))
	}
	for _, remark := range remarks {
		if !slices.Contains(admitted.remarks, remark) {
			admitted.remarks = append(admitted.remarks, remark)
		}
	}

	m.noteMissingInput(pod, &result)
	return result
}

// webhookFor returns the function that stands in for the server when a Pod is created, or nil if the server would not
// be called.
func (m *PodModel) webhookFor(pod *corev1.Pod, template *review.Template) func(*review.Request) review.Verdict {
	namespace, _ := m.state.Policy().Namespace(pod.Namespace)
	isGoverned := namespace.Mode != ""

	_, hasNoClasses := errors.AsType[unusedClassesError](UnreadError(m.state, state.AffinityClass))
	needsClasses := namesClass(pod, template) || namespace.DefaultClass != "" || namespace.Restricted

	switch {
	case hasNoClasses && !needsClasses:
		return nil
	case isGoverned:
		return m.evaluate
	case m.lacksNamespace(pod.Namespace):
		// Whether the namespace is governed is unknown. That is assumed to matter only for a Pod that names a class.
		if !namesClass(pod, template) {
			return nil
		}
		return func(*review.Request) review.Verdict {
			return unknownVerdict(fmt.Errorf("the snapshot lacks Namespace %s, whose labels decide whether a class applies", pod.Namespace))
		}
	case m.state.Options().Scope.ReservedNodes != "":
		// The namespace is not governed, but the server keeps every Pod off reserved nodes. So only that rule or a
		// failed read counts. Any other verdict says what governing the namespace would do, and is dropped.
		return func(request *review.Request) review.Verdict {
			verdict := m.evaluate(request)
			isPolicyUnread := m.policyErrors[pod.Namespace] != nil
			if verdict.Facts.ReservedNodesOnly || isPolicyUnread {
				return verdict
			}
			return review.Verdict{}
		}
	}
	return nil
}

// noteMissingInput adds a note for each kind that the admission plugins needed for a Pod, but did not have.
func (m *PodModel) noteMissingInput(pod *corev1.Pod, result *podmodel.Result) {
	if m.isSnapshot() && m.state.Count(state.LimitRange) == 0 && slices.ContainsFunc(pod.Spec.Containers, lacksRequests) {
		m.note("the snapshot has no LimitRanges: containers get no default requests")
	}

	for _, kind := range state.Admission() {
		unread := m.state.Unread(pod.Namespace, kind)
		_, needed := result.UnreadKinds[kind.Kind]
		if unread == nil || !needed {
			continue
		}
		if m.isSnapshot() {
			m.note(fmt.Sprintf("the snapshot has no %ses: add %s to it", kind.Kind, state.Resource(kind)))
		} else {
			m.note(unread.Error())
		}
	}
}

// lacksNamespace reports whether a snapshot is known to lack a Namespace. That can be known only if the State keeps
// Namespace objects (Options.Whole), because the lookup otherwise finds none.
func (m *PodModel) lacksNamespace(name string) bool {
	_, found := state.Object[*corev1.Namespace](m.state, state.Namespace, client.ObjectKey{Name: name})
	return m.isSnapshot() && !found && slices.Contains(m.state.Options().Whole, state.Namespace)
}

func lacksRequests(c corev1.Container) bool { return len(c.Resources.Requests) == 0 }

// namesClass reports whether a Pod or its workload has the class annotation.
func namesClass(pod *corev1.Pod, template *review.Template) bool {
	var chain namedclass.Chain
	if template != nil {
		chain = namedclass.ChainOf(template.Child, template.Owner)
	}
	return namedclass.Find(pod.Annotations, chain).Class != ""
}

func unknownVerdict(err error) review.Verdict {
	return review.Verdict{Kind: review.Unknown, Reason: review.ClassUnreadable, Message: err.Error()}
}

// evaluate returns the verdict that the webhook would give if the Pod's namespace were governed. It loads the policy
// of the namespace on first use, and records the outcome in m.policyErrors.
func (m *PodModel) evaluate(request *review.Request) review.Verdict {
	err, loaded := m.policyErrors[request.Namespace]
	if !loaded {
		err = m.loadPolicy(request.Namespace)
		m.policyErrors[request.Namespace] = err
	}
	isBarePod := request.Template == nil
	if err == nil && isBarePod {
		// Add the affinity terms that the server derives from the binary affinity annotation. This changes the
		// request.
		request.Pod, err = podrequest.Completed(request.Pod)
	}
	if err != nil {
		return unknownVerdict(err)
	}

	verdict := m.evaluator.Verdict(m.ctx, request)
	if injection := verdict.Facts.Injection; injection != nil && injection.VolumesErr != nil {
		m.note("a default class or a spread is assumed to be only a preference, because the volumes could not be read: " + injection.VolumesErr.Error())
	}

	// A snapshot without AffinityClasses is probably incomplete. If the Pod has a class or a problem, the verdict
	// may only reflect the missing classes, so it is Unknown.
	noClasses := notInSnapshot(m.state, state.AffinityClass)
	if m.isSnapshot() && noClasses != nil {
		hasProblem := verdict.HasViolation() // a denial, or a tolerated violation
		if len(verdict.Facts.Classes) > 0 || hasProblem {
			return unknownVerdict(noClasses)
		}
		m.note("the snapshot has no AffinityClasses: no nodes are assumed to be reserved")
	}
	return verdict
}

// loadPolicy reads the Tenants of a namespace and, on first use, everything else that verdicts need.
func (m *PodModel) loadPolicy(namespace string) error {
	if m.evaluator == nil {
		if err := m.setUpEvaluator(); err != nil {
			return err
		}
	}

	// A snapshot is already loaded. A tenant's namespace cannot be evaluated if the snapshot has no Tenants.
	if m.isSnapshot() {
		if settings, _ := m.state.Policy().Namespace(namespace); settings.Tenant {
			return notInSnapshot(m.state, m.state.Options().Tenants.Kind().GroupKind())
		}
		return nil
	}

	err := m.cluster.LoadNamespace(m.ctx, m.state, namespace)
	settings, _ := m.state.Policy().Namespace(namespace)
	if apierrors.IsNotFound(err) && !settings.Tenant {
		err = nil // the namespace does not exist yet, and Apply has added it
	}

	// The read may have replaced objects that were applied.
	for _, applied := range m.applied {
		err = cmp.Or(err, m.state.Set(applied.kind, applied.object))
	}
	return err
}

// setUpEvaluator creates the evaluator. From a cluster, it first reads the classes and exemptions.
func (m *PodModel) setUpEvaluator() error {
	options := evaluate.Options{Options: m.source.Settings.ReviewOptions(), Now: time.Now(), Running: true}
	options.State = review.NotAsked{} // placement evaluates binary affinity itself
	options.Admission = m.state
	options.Nodes = m.state.Placement().NodeObjects

	if m.isSnapshot() {
		options.Deployers = state.Fixed{State: m.state}
		m.evaluator = evaluate.New(m.state, review.Files(m.Owners), inventory.KnownKinds(), options)
		return nil
	}

	err := m.cluster.List(m.ctx, m.state, "", state.AffinityClass, state.AffinityExemption)
	if err != nil {
		return err
	}
	IgnoreUnserved(m.state, state.AffinityClass, state.AffinityExemption)

	m.evaluator, _, err = m.cluster.newEvaluator(m.ctx, m.state, nil, options)
	return err
}
