package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policyreport"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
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

// PolicyReports audits each governed namespace separately and in its own mode, so that one namespace
// cannot spoil the report of another. It calls take with each report and with the error, if any,
// that made the report incomplete. An incomplete report also contains an error result. PolicyReports
// itself returns an error if some namespaces may not have been audited.
func (r *ServerScanner) PolicyReports(ctx context.Context, take func(*policyreport.Report, error)) error {
	if !r.Synced() {
		return errUnsynced
	}

	operatorResources, discoveryErr := feed.Served(r.Mapper, workload.Operators().Kinds()...)
	known := r.State.Fork()
	forkedAt := time.Now()
	for namespace := range known.Policy().Governed() {
		if ctx.Err() != nil {
			break
		}
		if time.Since(forkedAt) > time.Second { // a long audit must not use a stale policy
			known = r.State.Fork()
			forkedAt = time.Now()
		}

		report, err := r.auditNamespace(ctx, known, operatorResources, namespace)
		err = cmp.Or(err, discoveryErr)
		if err != nil {
			report.Summary.unread = []string{namespace}
			err = fmt.Errorf("namespace %s: %w", namespace, err)
		}
		const name, source = policyreport.Name, policyreport.Name
		reports := report.PolicyReports(name, source, time.Now())
		take(reports[0], err) // the audit of one namespace has exactly one PolicyReport
	}
	return ctx.Err()
}

// auditNamespace audits one namespace. On error it also returns a report, which may be partial.
func (r *ServerScanner) auditNamespace(ctx context.Context, known *state.State, operatorResources []feed.Resource, namespace string) (*Report, error) {
	ctx, stop := context.WithTimeout(ctx, namespaceTimeout)
	defer stop()

	evaluator := r.newEvaluator(known)
	scanner := NewScanner(known, evaluator.Kinds)
	scanner.inventory.MaxBytes = maxPodBytes
	defer scanner.inventory.RemovePods()
	var noCache *feed.ObjectCache // list every kind from the API server
	if err := scanner.Load(ctx, inventory.ClusterObjects{Config: r.Config, Custom: operatorResources}, noCache, namespace); err != nil {
		scanner.noteUnreadObjects(state.Pod, namespace, err)
	}

	report, err := New(evaluator, known).Report(ctx, scanner, namespace)
	if err != nil {
		return &Report{Namespace: namespace}, err
	}
	if report.Summary.Unread() {
		err = errors.New(bounded.JoinTruncated(report.Notes, advise.MaxNames, len(report.Notes)))
	}
	return report, err
}
