package audit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/manifest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Impact judges what there is twice, by a State as it is and with a change, each time as if
// it were created at that moment. It is used by one goroutine.
type Impact struct {
	state    *state.State
	kinds    *Kinds
	subjects []subject
	notes    []string
}

// subject is a Pod, a Pod template or a release.
type subject struct {
	object  Object
	request *review.Request
	node    string
	release *lineage.Object
}

// NewImpact is for what a State knows, which keeps namespaces, nodes and whatever is to be
// changed whole.
func NewImpact(s *state.State, kinds *Kinds) *Impact { return &Impact{state: s, kinds: kinds} }

// Note adds what was not read: where there is such a thing, not all that changes is known.
func (i *Impact) Note(unread string) { i.notes = append(i.notes, unread) }

// Unread notes the kinds that could not be read for a namespace, or with "" for all.
func (i *Impact) Unread(namespace string, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := i.state.Unread(namespace, kind); missing != nil {
			i.Note(missing.Error())
		}
	}
}

// Add takes up a Pod that has not finished, or whatever has Pod templates; what another
// known kind made is judged there. The releases are the State's.
func (i *Impact) Add(d *manifest.Document) error {
	if d.Object.GroupKind == state.Pod {
		pod, finished, err := readPod(d.JSON)
		if err != nil || finished {
			return err
		}
		pod.Namespace = d.Object.Namespace
		return i.addPod(pod)
	}
	if i.kinds.made(d.Object) {
		return nil
	}
	requests, err := i.kinds.Requests(d)
	for _, request := range requests {
		i.subjects = append(i.subjects, subject{object: ObjectOf(d), request: request})
	}
	return err
}

func (i *Impact) addPod(pod Pod) (err error) {
	if err := meet(i.state, &pod); err != nil {
		return err
	}
	request := &review.Request{Namespace: pod.Namespace, Creator: pod.creator()}
	if request.Pod, err = Completed(pod.Pod); err != nil {
		return err
	}
	i.subjects = append(i.subjects, subject{object: Object{"v1", state.Pod.Kind, pod.Namespace, pod.Metadata.Name}, request: request, node: pod.Node})
	return nil
}

// Change is an object as it is to be, or that is to go.
type Change struct {
	Kind   schema.GroupKind
	Object client.Object
	Gone   bool
}

// Foretell makes the changes in the State, and says whose verdict is another one then. An error
// is that of ctx, or says what of a change cannot be understood.
func (i *Impact) Foretell(ctx context.Context, decision *Decision, changes ...Change) (*ImpactReport, error) {
	for _, release := range i.state.Releases().All() {
		if !release.Release.Remote && !release.Release.Terminating && policy.OfRelease(release).Class != "" {
			object := Object{APIVersion: state.Lookup(state.HelmRelease).GroupVersion().String(), Kind: state.HelmRelease.Kind, Namespace: release.Namespace, Name: release.Name}
			i.subjects = append(i.subjects, subject{object: object, release: release})
		}
	}
	accounts := i.accounts(changes)
	before := i.judge(ctx, decision, accounts)
	for _, change := range changes {
		if change.Gone {
			i.state.Gone(change.Kind, client.ObjectKeyFromObject(change.Object))
		} else if err := i.state.Set(change.Kind, change.Object); err != nil {
			return nil, err
		}
	}
	after := i.judge(ctx, decision, accounts)
	return i.report(accounts, before, after), ctx.Err()
}

// accounts are who may create a Pod, as far as it matters: anybody, and everybody whom an
// exemption names, or will name.
func (i *Impact) accounts(changes []Change) []string {
	found := []string{anybody}
	for _, exemption := range i.state.Policy().Exemptions() {
		found = append(found, exemption.Usernames()...)
	}
	for _, change := range changes {
		if exemption, ok := change.Object.(*v1alpha1.AffinityExemption); ok {
			found = append(found, exemption.Spec.Usernames...)
		}
	}
	slices.Sort(found[1:])
	return slices.Compact(found)
}

// judge gives for each subject how it stands, by who creates it. Whom exemptions name counts
// only where something is wrong.
func (i *Impact) judge(ctx context.Context, decision *Decision, accounts []string) [][]Stand {
	deciders := make([]*Decision, len(accounts))
	for n, account := range accounts {
		deciders[n] = decision.by(someone(account))
	}
	found := make([][]Stand, len(i.subjects))
	workqueue.ParallelizeUntil(ctx, workers, len(i.subjects), func(at int) {
		for n := range accounts {
			found[at] = append(found[at], i.stand(ctx, deciders[n], &i.subjects[at]))
			if n == 0 && (found[at][0].rank() == review.Clean || i.subjects[at].release != nil) {
				break
			}
		}
	})
	return found
}

func (i *Impact) stand(ctx context.Context, decision *Decision, s *subject) Stand {
	namespace := s.object.Namespace
	if _, known := state.Object[*corev1.Namespace](i.state, state.Namespace, types.NamespacedName{Name: namespace}); !known {
		return Stand{Verdict: review.Unknown, Message: "whether its namespace is governed could not be told: Namespace " + namespace + " was not read"}
	}
	if _, governed := decision.Mode(namespace); !governed {
		return Stand{Verdict: review.NotGoverned}
	}
	var v review.Verdict
	if s.release != nil {
		v = decision.Anew(ctx, s.release)
	} else {
		v = decision.Verdict(ctx, s.request)
	}
	return Stand{
		Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Class: v.Facts.Class(), Message: v.Message,
		Outside: s.node != "" && outside(i.state, namespace, s.node, &v), release: ReleaseOf(&v),
	}
}
