package review

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/typo"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// Recording is a serializable Pod review, with the owners and neighbours that it read, so that it
// can be replayed under another policy. It holds only the evaluated fields. Third-party annotations
// are dropped, because they may contain secrets.
type Recording struct {
	Namespace string    `json:"namespace"`
	Pod       Pod       `json:"pod"`
	Old       *Pod      `json:"old,omitempty"` // set for an update
	Creator   Creator   `json:"creator"`
	DryRun    bool      `json:"dryRun,omitempty"`
	Mode      Mode      `json:"mode"`
	Now       time.Time `json:"now"`

	Hops       []RecordedRead `json:"hops"`                 // owners and releases, in the order read
	Neighbours *Neighbours    `json:"neighbours,omitempty"` // set if required tags were checked
	// Deployers are the releases that the Pod might belong to, by the namespace that they deploy
	// into. It is set only if an owner of the Pod is missing.
	Deployers map[string][]*lineage.Object `json:"deployers,omitempty"`
	// Node is set if the node of a pinned Pod was looked up. It has no name if there was none.
	Node   *metav1.ObjectMeta `json:"node,omitempty"`
	Answer Answer             `json:"answer"`

	Size int64 `json:"-"` // approximate memory use in bytes
}

// Answer is the recorded form of a verdict.
type Answer = verdict.Answer

// Neighbours is the result of checking a Pod's required tags against the scheduled Pods.
type Neighbours = gather.Neighbours

// RecordedRead is one recorded read of an owner or release.
type RecordedRead struct {
	Live   bool            `json:"live,omitempty"`
	Ref    lineage.Ref     `json:"ref"`
	Object *lineage.Object `json:"object,omitempty"` // nil if it was not found
}

// RelevantAnnotations returns the annotations that can affect a verdict or its warnings, or nil if there are none.
func RelevantAnnotations(all map[string]string) (kept map[string]string) {
	for key, value := range all {
		isMeantForUs := strings.HasPrefix(key, "affinity.cozystack.io/") || typo.HasWrongPrefix(key)
		if !isMeantForUs && key != lineage.AnnotationMirrorPod {
			continue
		}
		if kept == nil {
			kept = map[string]string{}
		}
		kept[key] = value
	}
	return kept
}

// RecordReads wraps begin so that each read is added to the review's recording, if it has one.
func RecordReads(begin Begin) Begin {
	return func(namespace string) Reads { return recordingReads{begin(namespace)} }
}

type recordingReads struct{ Reads }

func (o recordingReads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	return recordRead(ctx, o.Reads, RecordedRead{Ref: ref})
}

func (o recordingReads) Live() lineage.Getter { return recordingLiveReads{o.Reads.Live()} }

type recordingLiveReads struct{ lineage.Getter }

func (o recordingLiveReads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	return recordRead(ctx, o.Getter, RecordedRead{Live: true, Ref: ref})
}

// recordRead reads the owner or release that hop.Ref names. If the context has a recording, it adds hop to it, with
// the object that was read.
func recordRead(ctx context.Context, get lineage.Getter, hop RecordedRead) (*lineage.Object, error) {
	object, err := get.Get(ctx, hop.Ref)
	rec, isRecording := gather.RecorderOf(ctx).(recorder)
	if !isRecording {
		return object, err
	}

	if object != nil {
		stripped := *object
		stripped.Annotations = RelevantAnnotations(object.Annotations)
		hop.Object = &stripped
		rec.Size += int64(object.Size())
	}
	rec.Hops = append(rec.Hops, hop)
	return object, err
}

// recorder adds the reads of nodes, neighbours and deployers to the recording of a review.
type recorder struct{ *Recording }

func (rec recorder) Node(node *corev1.Node) {
	rec.Recording.Node = &metav1.ObjectMeta{} // without a name, it records that the node does not exist
	if node != nil {
		rec.Recording.Node.Name = node.Name
		rec.Recording.Node.Labels = node.Labels
	}
}

func (rec recorder) Neighbours(found *Neighbours) { rec.Recording.Neighbours = found }

func (rec recorder) Deployers(namespace string, releases []*lineage.Object) {
	kept := make([]*lineage.Object, 0, len(releases))
	for _, release := range releases {
		stripped := *release
		stripped.Annotations = RelevantAnnotations(release.Annotations)
		kept = append(kept, &stripped)
		rec.Size += int64(stripped.Size())
	}

	if rec.Recording.Deployers == nil {
		rec.Recording.Deployers = map[string][]*lineage.Object{}
	}
	rec.Recording.Deployers[namespace] = kept
}

// Line is one line of a review log.
type Line struct {
	Basis  *Basis     `json:"basis,omitempty"` // the policy for the reviews that follow
	Review *Recording `json:"review,omitempty"`
	Lost   int        `json:"lost,omitempty"` // number of earlier reviews that were not recorded
}

// Basis holds the policy and the server options that a Pod's verdict depends on.
type Basis struct {
	Policy         *policy.Basis `json:"policy"`
	OwnerKindsRole string        `json:"ownerKindsRole"`
	policy.Binary
	ExternalApplicationLabels bool             `json:"externalApplicationLabels,omitempty"`
	Deliveries                *delivery.Config `json:"delivery,omitempty"` // a pointer keeps Basis comparable
}

// Basis returns the options that a review log records, without a policy.
func (o *Options) Basis() Basis {
	return Basis{
		OwnerKindsRole:            o.OwnerKindsRole,
		Binary:                    o.Binary,
		ExternalApplicationLabels: o.ExternalApplicationLabels,
		Deliveries:                new(o.Deliveries),
	}
}

// Options returns the Reviewer options of the basis.
func (b *Basis) Options() Options {
	options := Options{
		OwnerKindsRole:            b.OwnerKindsRole,
		Binary:                    b.Binary,
		ExternalApplicationLabels: b.ExternalApplicationLabels,
	}
	if b.Deliveries != nil {
		options.Deliveries = *b.Deliveries
	}
	return options
}
