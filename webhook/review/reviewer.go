package review

import (
	"context"
	"errors"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Reviewer evaluates admission requests. It is safe for concurrent use.
type Reviewer struct {
	begin     Begin
	policies  Policies
	options   Options
	previews  chan struct{} // one slot per running preview
	previewed sync.Map      // the tenants that hold a slot
}

// Options configures a Reviewer. A data source that is left nil is replaced by Unread.
type Options struct {
	// Class, if set, applies to every Pod instead of the classes of its releases.
	Class string
	// Inject turns on injection in every namespace.
	Inject bool
	// NoPodDelivery is set if the installation rejects "delivery: pod", so that no fix recommends it.
	NoPodDelivery bool
	// OwnerKindsRole is the ClusterRole that messages name when the server may not read an owner.
	OwnerKindsRole string
	// Referrers is used when an AffinityClass is deleted.
	Referrers Referrers
	// Subtenants is used when a Tenant is deleted.
	Subtenants Subtenants
	// Releases is used to list the releases that a Tenant change affects.
	Releases Releases
	// Deployers is used when a Pod's owner is unreadable or missing. Without it, deny mode rejects
	// every such Pod.
	Deployers Deployers
	// ExternalApplicationLabels is set when another webhook derives the application labels of
	// Pods. Exemptions then match those labels as the Pod has them.
	ExternalApplicationLabels bool
	// Nodes returns the known nodes, to warn about a class that matches none, and to check the node
	// of a pinned Pod.
	Nodes func() []*corev1.Node
	// Node, if set, returns one of the known nodes or nil, without listing them all.
	Node func(name string) *corev1.Node
	// ReadNode, if set, reads a node that is not known, and reads a node again before a Pod in the
	// namespace is denied for naming it. It returns nil if the node does not exist.
	ReadNode func(ctx context.Context, namespace, name string) (*corev1.Node, error)
	// BoundVolumes returns the volumes that claims are bound to. It is called before a DoNotSchedule
	// spread constraint is injected into a Pod with claims. If it is nil, no claim is bound.
	BoundVolumes func(ctx context.Context, namespace string, claims []string) ([]*corev1.PersistentVolume, error)
	policy.Binary
	// State is used for required binary affinity and for previews. NotAsked turns both off.
	State State
	// Deliveries sets how a class is delivered to charts whose release does not specify it.
	Deliveries delivery.Config
	// Values reads the sources in spec.valuesFrom.
	Values ValuesSource
	// Scheduler is the kube-scheduler configuration for previews. Nil means the defaults.
	Scheduler *placement.Scheduler
	// Admission provides what the API server applies to a Pod before it calls webhooks. It is used
	// for templates and their previews, and never for a Pod that is being admitted.
	Admission podmodel.Source
}

// New returns a Reviewer that reads from the given sources.
func New(begin Begin, policies Policies, options Options) *Reviewer {
	options.setDefaults()
	return &Reviewer{begin: begin, policies: policies, options: options, previews: make(chan struct{}, maxConcurrentPreviews)}
}

// Reads fetches owners and releases for one review. Get may use a cache. The Getter from Live reads
// each object from the API server, once per review.
type Reads interface {
	lineage.Getter
	Live() lineage.Getter
}

// Begin returns the Reads for one review in a namespace.
type Begin func(namespace string) Reads

// Policies provides classes, exemptions and tenants. Its errors wrap those of the API server.
type Policies interface {
	// Current returns the cached policy. A namespace that is not cached is read first, because it
	// may be a new tenant namespace.
	Current(ctx context.Context, namespace string) (*policy.Snapshot, error)
	// Live returns the named classes, the namespace's tenants and the classes that they allow, read
	// after the call began.
	Live(ctx context.Context, namespace string, classes []string) (*policy.Snapshot, error)
}

// Files returns a Begin that serves both cached and live reads from one Getter.
func Files(get lineage.Getter) Begin {
	return func(string) Reads { return fileReads{get} }
}

type fileReads struct{ lineage.Getter }

func (s fileReads) Live() lineage.Getter { return s.Getter }

// Unread is a data source that has no data. Verdicts that depend on it are Unknown.
type Unread struct{}

var errUnread = errors.New("it was not read")

// Read returns false.
func (Unread) Read(func(*placement.Snapshot)) bool { return false }

// Live fails.
func (Unread) Live(context.Context, string) (*placement.Snapshot, error) {
	return nil, errUnread
}

// Referrers fails.
func (Unread) Referrers(context.Context, string, int) ([]string, int, error) {
	return nil, 0, errUnread
}

// Subtenants fails.
func (Unread) Subtenants(context.Context, string, int) ([]string, int, error) {
	return nil, 0, errUnread
}

// Releases returns nothing. Callers must report that no releases were read.
func (Unread) Releases([]string) []*lineage.Object { return nil }

// Values fails.
func (Unread) Values(context.Context, string, ValuesReference) ([]byte, error) { return nil, errUnread }

// NotAsked is a State that turns off the check of required binary affinity, and previews. It is for
// manifests without a cluster, and for Pods that were already admitted.
type NotAsked struct{ Unread }

func (r *Reviewer) usesState() bool {
	_, not := r.options.State.(NotAsked)
	return !not
}

func (o *Options) setDefaults() {
	if o.OwnerKindsRole == "" {
		o.OwnerKindsRole = "affinity-webhook-owner-kinds"
	}
	if o.Referrers == nil {
		o.Referrers = Unread{}
	}
	if o.Subtenants == nil {
		o.Subtenants = Unread{}
	}
	if o.Releases == nil {
		o.Releases = Unread{}
	}
	if o.Values == nil {
		o.Values = Unread{}
	}
	if o.Admission == nil {
		o.Admission = noAdmissionObjects{}
	}
	if o.State == nil {
		o.State = Unread{}
	}
}
