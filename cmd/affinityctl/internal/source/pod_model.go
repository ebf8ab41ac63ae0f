package source

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file prepares Pods for the commands that simulate scheduling, such as preview and drain. Requests and Request
// are the entry points, and return placement.Requests, which are Pods to schedule. Both pass each new Pod to admit.
// pod_model_webhook.go supplies the webhook's verdict, and pod_model_outcome.go explains the result to the user.

// PodModel builds placement requests for Pods as they would really be created: after the API
// server's admission plugins and the injection of classes, and with the webhook's verdict. The field Admission of
// each request names the input that could not be read. It is not safe for concurrent use.
type PodModel struct {
	// Owners are the owners in a snapshot, from CollectOwners.
	Owners *SnapshotOwners

	ctx     context.Context
	source  *Source
	state   *state.State
	cluster *Cluster        // see isOffline
	applied []appliedObject // the arguments of Apply

	evaluator    *evaluate.Evaluator // created for the first verdict
	policyErrors map[string]error    // the results of loadPolicy, by namespace

	notes    []string
	outcomes map[*corev1.Pod]*outcome // by the Pod of a request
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

	// A failure is only a note, because the model can work with what st already has.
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

// isOffline reports whether the model is limited to the objects that are already loaded, because it reads a snapshot or
// could not connect to the cluster.
func (m *PodModel) isOffline() bool { return m.cluster == nil }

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
	// A snapshot without Namespaces may have the whole kind marked as unread, but this Namespace is now known. verdict
	// reports each Namespace that is still missing.
	if kind == state.Namespace && m.isOffline() {
		m.state.MarkRead(kind, "")
	}
	return m.state.Set(kind, object)
}

// Requests is like placement.FromObject for a document. The bool reports whether the document has a Pod spec. sample is
// a running Pod of the workload, which shows what other webhooks add.
func (m *PodModel) Requests(d *manifest.Document, sample nextpod.Sample, copies placement.Copies) ([]*placement.Request, bool, error) {
	template := templateOf(d)
	admitted := &outcome{} // shared by all copies

	isExistingPod := template == nil && d.Object.UID != "" // it has passed admission already
	if !isExistingPod {
		copies.Admit = func(pod *corev1.Pod) podmodel.Result {
			uninjected := sample
			uninjected.Pod = nextpod.WithoutInjection(sample.Pod)
			nextpod.Build(pod, nextpod.Spec{Sample: uninjected}, m.state) // FromObject sets the controller's fields

			prediction := m.admit(pod, template)
			admitted.add(&prediction)
			return prediction.Result
		}
	}

	requests, hasPodSpec, err := placement.FromObject(d.JSON, copies)
	for _, request := range requests {
		m.outcomes[request.Pod] = admitted
	}
	return requests, hasPodSpec, err
}

// templateOf locates the Pod template of a built-in workload. It returns nil for any other document.
func templateOf(d *manifest.Document) *review.Template {
	path := workload.Path(d.Object.GroupKind)
	if path == "" {
		return nil
	}

	template := &review.Template{Owner: d.Object, Path: path}
	// The jobTemplate of a CronJob can name the class. FromObject reports a workload that cannot be decoded.
	if request, err := review.NewTemplate(d.Object.Namespace, d.Object.Group, d.JSON); err == nil {
		template.Child, template.ClaimTemplates = request.Template.Child, request.Template.ClaimTemplates
	}
	return template
}

// Request returns the request for a Pod that is about to be created. It takes ownership of pod.
func (m *PodModel) Request(pod *corev1.Pod) (*placement.Request, error) {
	admitted := &outcome{}
	request, err := placement.FromAdmittedPod(pod, func(pod *corev1.Pod) podmodel.Result {
		prediction := m.admit(pod, nil)
		admitted.add(&prediction)
		return prediction.Result
	})
	if err != nil {
		return nil, err
	}
	m.outcomes[request.Pod] = admitted
	return request, nil
}

// admit modifies a new Pod as admission would. template is the one from which the Pod was built, or nil for a bare Pod.
func (m *PodModel) admit(pod *corev1.Pod, template *review.Template) review.Prediction {
	prediction := review.Predict(pod, template, m.state, m.verdict)
	m.noteMissingInput(pod, &prediction.Result)
	return prediction
}

// Notes returns what could not be read for the requests so far, and what was assumed instead.
func (m *PodModel) Notes() []string { return m.notes }

func (m *PodModel) note(text string) {
	if !slices.Contains(m.notes, text) {
		m.notes = append(m.notes, text)
	}
}

// noteMissingInput adds a note for each kind that the admission plugins needed for a Pod, but did not have.
func (m *PodModel) noteMissingInput(pod *corev1.Pod, result *podmodel.Result) {
	if m.isOffline() && m.state.Count(state.LimitRange) == 0 && slices.ContainsFunc(pod.Spec.Containers, lacksRequests) {
		m.note("the snapshot has no LimitRanges: containers get no default requests")
	}

	for _, kind := range state.Admission() {
		unread := m.state.Unread(pod.Namespace, kind)
		_, needed := result.UnreadKinds[kind.Kind]
		if unread == nil || !needed {
			continue
		}
		if m.isOffline() {
			m.note(fmt.Sprintf("the snapshot has no %ses: add %s to it", kind.Kind, state.Resource(kind)))
		} else {
			m.note(unread.Error())
		}
	}
}

func lacksRequests(c corev1.Container) bool { return len(c.Resources.Requests) == 0 }
