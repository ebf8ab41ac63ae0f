package gather

import (
	"context"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// Gatherer holds the data sources of Pod reviews. review.Options documents them.
type Gatherer struct {
	Settings  Settings
	Owners    sources.Begin
	Policies  sources.Policies
	Deployers sources.Deployers // may be nil
	State     sources.State     // nil turns off the check of required binary affinity
	Admission podmodel.Source
	Nodes     func() []*corev1.Node
	Node      func(name string) *corev1.Node
	ReadNode  func(ctx context.Context, namespace, name string) (*corev1.Node, error)
	Storage   volume.Storage // may be nil
	IsAdmin   func(ctx context.Context, namespace string, user decoded.Creator) bool
	// ReplacedPolicies is nil if no denial asks for a retry.
	ReplacedPolicies func() []*policy.Snapshot
	// RecordedNeighbours, if set, is used in place of State when a review is replayed.
	RecordedNeighbours *Neighbours
}

// Reads makes the reads of one review. It is not safe for concurrent use.
//
// A review builds its Description in steps:
//  1. Owners describes the Pod and its owners.
//  2. Cached adds the cached policy.
//  3. If that leads to a denial, Live reads everything again from the API server, and the review decides again.
//
// SearchOwners is needed only if an owner is missing or unreadable, and IsAdmin only for an outdated injection record.
type Reads struct {
	from      *Gatherer
	ctx       context.Context
	namespace string
	owners    sources.Reads  // reads owners through the cache; nil until cachedOwners is called
	live      lineage.Getter // reads owners from the API server; nil until liveOwners is called
	isAdmin   *bool          // nil until IsAdmin is called

	livePolicy *policy.Snapshot // the result of the last call of readLivePolicy

	volumes   func() ([]volume.Location, error) // the result of the last call of volumeLookup
	volumesOf *Request                          // the argument of that call
}

// Begin starts a review in a namespace.
func (g *Gatherer) Begin(ctx context.Context, namespace string) *Reads {
	return &Reads{from: g, ctx: ctx, namespace: namespace}
}

// Owners describes a Pod from its cached owners, without the policy. An owner that is not cached is read
// from the API server.
func (r *Reads) Owners(req *Request) *Description {
	return r.describe(req, r.cachedOwners())
}

// Cached adds the cached policy to a description from Owners.
func (r *Reads) Cached(d *Description) *Description {
	policies, err := r.from.Policies.Current(r.ctx, r.namespace)
	if err != nil {
		return withPolicyErr(d, err)
	}
	return d.WithPolicy(policies)
}

// Live describes the Pod of a cached description again, with its owners, releases, classes, Tenants and
// pinned node read from the API server. If the owner is unresolved, the policy stays the cached one, and
// OwnerSearch reads it live. Standard mode can deny such a Pod for its class, and therefore always reads the policy.
func (r *Reads) Live(cached *Description) *Description {
	d := r.describe(cached.Request, r.liveOwners())
	if d.Owners.Unresolved && !cached.InStandardMode() {
		return d.WithPolicy(cached.Policy) // the verdict is about the owner, which was read live
	}
	d = r.withLivePolicy(d)
	d.Caches.Policy = cached.Policy // advice needs all classes, and the live policy has only those for the verdict
	return d
}

// SearchOwners starts a search for the releases that may own a Pod whose owner is unresolved.
// d.Lookups.Deployers must be set.
func (r *Reads) SearchOwners(d *Description) (*OwnerSearch, error) {
	policies, err := r.from.Policies.Current(r.ctx, r.namespace)
	if err != nil {
		return nil, err
	}
	return &OwnerSearch{Policy: policies, reads: r, pod: d, namespaces: chainNamespaces([]string{r.namespace}, d.Owners.Chain)}, nil
}

// IsAdmin reports whether the sender of the request is known to be an admin. It asks only once.
//
// A failure is not reported as a failed read. waitForServer would then reject the Pod, and Velero does not retry that.
func (r *Reads) IsAdmin(sender decoded.Creator) bool {
	if r.from.IsAdmin == nil || sender.Username == "" {
		return false
	}
	if r.isAdmin == nil {
		r.isAdmin = new(r.from.IsAdmin(r.ctx, r.namespace, sender))
	}
	return *r.isAdmin
}

// InjectionIsOff reports whether it is known that injection is off for the Pod.
func (r *Reads) InjectionIsOff(d *Description) bool {
	if d.Policy != nil {
		return !d.Injects
	}
	policies, err := r.from.Policies.Current(r.ctx, r.namespace)
	return err == nil && !injectionIsOn(d, policies)
}

// describe walks the Pod's owners with get.
func (r *Reads) describe(req *Request, get lineage.Getter) *Description {
	if req.Kind == TolerationChange { // only reserved nodes matter, which no owner or class changes
		return &Description{Request: req, Settings: &r.from.Settings, Caches: r.from.caches()}
	}

	var outcome lineage.Outcome // stays nil if the caller gives every Pod one class, because owners then do not matter
	if !r.from.Settings.imposesClass() {
		outcome = lineage.Trace(r.ctx, req.Subject(), get)
	}

	d := Describe(req, &r.from.Settings, outcome)
	d.Caches = r.from.caches()
	d.Lookups = Lookups{Node: r.nodeLookup(fromCache), Volumes: r.volumeLookup(req)}
	if d.Owners.Unresolved && r.from.Deployers != nil {
		d.Lookups.Deployers = sync.OnceValues(func() ([]*lineage.Object, error) { return r.from.Deployers.Deploying(r.ctx, r.namespace) })
	}
	return d
}

func (r *Reads) withLivePolicy(d *Description) *Description {
	policies, err := r.readLivePolicy(neededClasses(d))
	if err != nil {
		return withPolicyErr(d, err)
	}
	d = d.WithPolicy(policies)
	d.Lookups.Node = r.nodeLookup(fromAPIServer)
	return d
}

func (r *Reads) readLivePolicy(classes []string) (*policy.Snapshot, error) {
	policies, err := r.from.Policies.Live(r.ctx, r.namespace, classes)
	r.livePolicy = policies
	return policies, err
}

func withPolicyErr(d *Description, err error) *Description {
	failed := *d
	failed.PolicyErr = err
	return &failed
}

func (r *Reads) cachedOwners() sources.Reads {
	if r.owners == nil {
		r.owners = r.from.Owners(r.namespace)
	}
	return r.owners
}

func (r *Reads) liveOwners() lineage.Getter {
	if r.live == nil {
		r.live = r.cachedOwners().Live()
	}
	return r.live
}

// Recorder receives what a review has read besides owners and the policy, so that it can be replayed.
type Recorder interface {
	// Node receives nil for a node that does not exist.
	Node(node *corev1.Node)
	Deployers(namespace string, releases []*lineage.Object)
	Neighbours(found *Neighbours)
}

type recorderKey struct{}

// WithRecorder returns a context whose reviews report their reads to the recorder.
func WithRecorder(ctx context.Context, recorder Recorder) context.Context {
	return context.WithValue(ctx, recorderKey{}, recorder)
}

// RecorderOf returns the recorder of a context, or nil.
func RecorderOf(ctx context.Context) Recorder {
	recorder, _ := ctx.Value(recorderKey{}).(Recorder)
	return recorder
}
