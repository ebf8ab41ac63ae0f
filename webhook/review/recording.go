package review

import (
	"context"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Recording is the review of a Pod, as JSON can hold it, with what its verdict rested on
// beside the policy: so it can be answered again. It has what is judged of the Pod and
// nothing else; no annotation of others, which may hold anything, is among it.
type Recording struct {
	Namespace string    `json:"namespace"`
	Pod       Pod       `json:"pod"`
	Old       *Pod      `json:"old,omitempty"` // of an update
	Creator   Creator   `json:"creator"`
	DryRun    bool      `json:"dryRun,omitempty"`
	Mode      Mode      `json:"mode"`
	Now       time.Time `json:"now"`

	Hops       []Heard     `json:"hops"`                 // owners and releases, in the order of reading
	Neighbours *Neighbours `json:"neighbours,omitempty"` // where it was asked of them
	// Deployers are the releases that the Pod might belong to, by the namespace that they deploy
	// into. It is set only if an owner of the Pod is missing.
	Deployers map[string][]*lineage.Object `json:"deployers,omitempty"`
	Answer    Answer                       `json:"answer"`

	Size int64 `json:"-"` // bytes that it may take in memory
}

// Answer is what the API server and people are told.
type Answer struct {
	Verdict  Kind     `json:"verdict"`
	Reason   Reason   `json:"reason"`
	Code     int32    `json:"code,omitempty"`
	Message  string   `json:"message,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Class    string   `json:"class,omitempty"`
	Exempt   string   `json:"exempt,omitempty"`
}

// Answer is the verdict as it is recorded.
func (v *Verdict) Answer() Answer {
	return Answer{v.Kind, v.Reason, v.Code, v.Message, v.Warnings, v.Facts.Class(), v.Facts.Exempt}
}

// Heard is one read of lineage.
type Heard struct {
	Live   bool            `json:"live,omitempty"`
	Ref    lineage.Ref     `json:"ref"`
	Object *lineage.Object `json:"object,omitempty"` // nil: there was none
}

// Judge is Pod of a creation, which has no old Pod, and Update of others.
func (r *Reviewer) Judge(ctx context.Context, req *Request, old *Pod) Verdict {
	if old == nil {
		return r.Pod(ctx, req)
	}
	return r.Update(ctx, req, old)
}

type listening struct{}

// Record is Judge by a Reviewer whose reads are Overheard, with the recording. That is nil
// where something could not be read: such an answer says nothing of the policy.
func (r *Reviewer) Record(ctx context.Context, req *Request, old *Pod) (Verdict, *Recording) {
	rec := &Recording{Namespace: req.Namespace, Pod: req.Pod, Old: old, Creator: req.Creator, DryRun: req.DryRun, Mode: req.Mode, Now: req.Now, Size: req.Size}
	v := r.Judge(context.WithValue(ctx, listening{}, rec), req, old)
	if v.Facts.Err != nil {
		return v, nil
	}
	rec.Pod.Metadata.Annotations = Legible(rec.Pod.Metadata.Annotations)
	if old != nil {
		before := *old
		before.Metadata.Annotations = Legible(old.Metadata.Annotations)
		rec.Old = &before
	}
	rec.Answer = v.Answer()
	return v, rec
}

// Legible are the annotations that a decision reads; nil for none.
func Legible(all map[string]string) (kept map[string]string) {
	for key, value := range all {
		if !strings.HasPrefix(key, "affinity.cozystack.io/") && key != lineage.AnnotationMirrorPod {
			continue
		}
		if kept == nil {
			kept = map[string]string{}
		}
		kept[key] = value
	}
	return kept
}

// Overheard has what is read be noted in the recording of a review, if there is one.
func Overheard(begin Begin) Begin {
	return func(namespace string) Reads { return overheard{begin(namespace)} }
}

type overheard struct{ Reads }

func (o overheard) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	return hear(ctx, o.Reads, ref, false)
}

func (o overheard) Live() lineage.Getter { return overheardLive{o.Reads.Live()} }

type overheardLive struct{ lineage.Getter }

func (o overheardLive) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	return hear(ctx, o.Getter, ref, true)
}

func hear(ctx context.Context, get lineage.Getter, ref lineage.Ref, live bool) (*lineage.Object, error) {
	object, err := get.Get(ctx, ref)
	if rec, on := ctx.Value(listening{}).(*Recording); on {
		heard := Heard{Live: live, Ref: ref}
		if object != nil {
			kept := *object
			kept.Annotations = Legible(object.Annotations)
			heard.Object = &kept
			rec.Size += int64(object.Size())
		}
		rec.Hops = append(rec.Hops, heard)
	}
	return object, err
}

// recordDeployers adds the releases that deploy into a namespace to the recording, if there is one.
func recordDeployers(ctx context.Context, namespace string, releases []*lineage.Object) {
	rec, on := ctx.Value(listening{}).(*Recording)
	if !on {
		return
	}
	kept := make([]*lineage.Object, 0, len(releases))
	for _, release := range releases {
		stripped := *release
		stripped.Annotations = Legible(release.Annotations)
		kept = append(kept, &stripped)
		rec.Size += int64(stripped.Size())
	}
	if rec.Deployers == nil {
		rec.Deployers = map[string][]*lineage.Object{}
	}
	rec.Deployers[namespace] = kept
}

// recordedDeployers serves the lists of a recording.
type recordedDeployers map[string][]*lineage.Object

func (r recordedDeployers) Deploying(_ context.Context, namespace string) ([]*lineage.Object, error) {
	releases, ok := r[namespace]
	if !ok {
		return nil, errNotRecorded
	}
	return releases, nil
}

// Replay answers the review again, by a policy, with the Options that count of the server's.
func (rec *Recording) Replay(ctx context.Context, by *policy.Snapshot, options Options) Verdict {
	options.State, options.Deployers = remembered{rec.Neighbours}, nil
	if rec.Deployers != nil {
		options.Deployers = recordedDeployers(rec.Deployers)
	}
	r := New(func(string) Reads { return replayed{rec.Hops, false} }, always{by}, options)
	return r.Judge(ctx, &Request{Namespace: rec.Namespace, Pod: rec.Pod, Creator: rec.Creator, DryRun: rec.DryRun, Mode: rec.Mode, Now: rec.Now}, rec.Old)
}

// replayed gives what was read. What was not read live then, since nothing was to be denied,
// is what memory had.
type replayed struct {
	hops []Heard
	live bool
}

func (r replayed) Live() lineage.Getter { return replayed{r.hops, true} }

func (r replayed) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) {
	var found *Heard
	for i := range r.hops {
		if hop := &r.hops[i]; hop.Ref == ref && (found == nil || hop.Live == r.live) {
			found = hop
		}
	}
	switch {
	case found == nil:
		return nil, errNotRecorded
	case found.Object == nil:
		return nil, lineage.ErrNotFound
	}
	return found.Object, nil
}

// always is a policy that does not change.
type always struct{ *policy.Snapshot }

func (a always) Current(context.Context, string) (*policy.Snapshot, error) { return a.Snapshot, nil }

func (a always) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return a.Snapshot, nil
}

// Line is one of a file of recordings.
type Line struct {
	Basis  *Basis     `json:"basis,omitempty"` // what the reviews after it rest on
	Review *Recording `json:"review,omitempty"`
	Lost   int        `json:"lost,omitempty"` // reviews that were answered before and not recorded
}

// Basis is the policy, and the options that a verdict on a Pod depends on.
type Basis struct {
	Policy         *policy.Basis `json:"policy"`
	OwnerKindsRole string        `json:"ownerKindsRole"`
	policy.Binary
}

// Options are those of a Reviewer.
func (b *Basis) Options() Options {
	return Options{OwnerKindsRole: b.OwnerKindsRole, Binary: b.Binary}
}
