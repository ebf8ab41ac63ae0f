package scan

import (
	"errors"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ServerScanner runs audits and impact previews inside one replica of the server. It takes policy from the server's
// State, which must keep complete namespaces and nodes, and lists Pods and workloads from the API
// server. It is safe for concurrent use.
type ServerScanner struct {
	State  *state.State
	Synced func() bool // reports whether the State's watches have synced
	Mapper meta.RESTMapper
	Config *rest.Config
	// Lineage must not be the Reader that admission uses, or audits would consume its rate limits.
	Lineage *cluster.Reader
	// Options are the settings of the server's Reviewer, without its data sources.
	Options review.Options

	previewRunning atomic.Bool
}

var errUnsynced = errors.New("the server's cache has not synced yet")

// Tenants control how many Pods there are and how large they are, so the work is bounded.
const (
	maxPodBytes      = 48 << 20 // per audited namespace and per preview; over 10,000 typical Pods
	namespaceTimeout = 30 * time.Second
)

// newEvaluator returns an Evaluator for a fork of the State, which is a copy that watch events do not change.
func (r *ServerScanner) newEvaluator(known *state.State) *evaluate.Evaluator {
	options := evaluate.Options{
		Options:  r.Options,
		Now:      time.Now(),
		Running:  true,
		Objects:  inventory.ClusterObjects{Config: r.Config, Mapper: r.Mapper},
		InServer: true,
	}
	options.Deployers = state.Fixed{State: known}
	options.State = state.Neighbours{Fixed: state.Fixed{State: known}}
	cachedOwners := owners.Cached(r.Lineage, nil) // none are listed in advance, so each is read on first use
	return evaluate.New(known, cachedOwners, inventory.KnownKinds(), options)
}
