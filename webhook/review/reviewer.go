package review

import (
	"context"
	"errors"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Reviewer judges requests. It is safe for concurrent use.
type Reviewer struct {
	begin     Begin
	policies  Policies
	options   Options
	previews  chan struct{} // a place for each that is being made
	previewed sync.Map      // the tenants that have one of these places
}

// Options of a Reviewer. A source that is not given is Unread.
type Options struct {
	// Class, when set, governs every Pod, whatever releases it has.
	Class string
	// OwnerKindsRole names the ClusterRole that a message asks to extend when an
	// owner's kind is forbidden to us.
	OwnerKindsRole string
	// Referrers is asked when an AffinityClass is to be deleted.
	Referrers Referrers
	// Subtenants is asked when a Tenant is to be deleted.
	Subtenants Subtenants
	// Releases is asked whom a narrowed Tenant hits.
	Releases Releases
	// Deployers is asked when a Pod's owner is unreadable or missing. Without it, deny mode
	// rejects every such Pod.
	Deployers Deployers
	// ExternalApplicationLabels is set when another webhook derives the application labels of
	// Pods. Exemptions then match those labels as the Pod has them.
	ExternalApplicationLabels bool
	// Nodes are those that are known, for whoever writes a class that none belongs to.
	Nodes func() []*corev1.Node
	policy.Binary
	// State is asked of a Pod that requires something of its neighbours, and for
	// previews; NotAsked where that is not the question.
	State State
	// Deliveries is how classes reach charts, where a release does not say it.
	Deliveries delivery.Config
	// Values is asked for what a release takes values from.
	Values ValuesSource
	// Scheduler is how kube-scheduler is configured, for previews; nil for one without a
	// configuration.
	Scheduler *placement.Scheduler
}

// New makes a Reviewer over these sources.
func New(begin Begin, policies Policies, options Options) *Reviewer {
	options.complete()
	return &Reviewer{begin: begin, policies: policies, options: options, previews: make(chan struct{}, previewsAtWork)}
}

// Reads are one review's reads of lineage: Get may answer from memory, the
// Getter that Live returns reads each object anew, once in the review.
type Reads interface {
	lineage.Getter
	Live() lineage.Getter
}

// Begin starts the reads of one review in a namespace.
type Begin func(namespace string) Reads

// Policies is what is known of classes and tenants. An error of theirs is the API
// server's, or wraps it.
type Policies interface {
	// Current is what is remembered. A namespace that nothing is remembered of is
	// read first: it may be new, and its tenant's.
	Current(ctx context.Context, namespace string) (*policy.Snapshot, error)
	// Live is a snapshot of the named classes, of those that the namespace's tenants
	// allow, and of these tenants alone, read after the call began.
	Live(ctx context.Context, namespace string, classes []string) (*policy.Snapshot, error)
}

// Files begins reviews whose objects all come from one Getter, which has
// nothing newer to offer.
func Files(get lineage.Getter) Begin {
	return func(string) Reads { return static{get} }
}

type static struct{ lineage.Getter }

func (s static) Live() lineage.Getter { return s.Getter }

// Unread is a source of which nothing was read: what rests on it could not be told, and
// nothing is allowed by it. A Reviewer has it in place of each source that it is not
// given.
type Unread struct{}

var errUnread = errors.New("it was not read")

// Read says that nothing is remembered.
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

// Releases are none that are known; whoever asks is to say so.
func (Unread) Releases([]string) []*lineage.Object { return nil }

// Values fails.
func (Unread) Values(context.Context, string, ValuesReference) ([]byte, error) { return nil, errUnread }

// NotAsked is the State where the question is not put: of manifests, which no cluster
// belongs to, and of a Pod that exists and had its answer. A Pod passes, whatever it
// requires of its neighbours, and nothing is previewed.
type NotAsked struct{ Unread }

func (r *Reviewer) asksState() bool {
	_, not := r.options.State.(NotAsked)
	return !not
}

func (o *Options) complete() {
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
	if o.State == nil {
		o.State = Unread{}
	}
}
