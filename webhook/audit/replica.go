package audit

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
	"github.com/cozystack/affinityclass/lineage/cluster"
)

// Replica audits for a replica of the server: by the State that it keeps, with namespaces and
// nodes whole, and by lists of what runs. It is safe for concurrent use.
type Replica struct {
	State  *state.State
	Synced func() bool // whether the State has all that it follows
	Mapper meta.RESTMapper
	Config *rest.Config
	// Lineage is not the reader of reviews: their turns are not to be taken.
	Lineage *cluster.Reader

	foretelling atomic.Bool
}

var errUnsynced = errors.New("the server's cache has not synced yet")

// What one namespace may cost an audit, and a dry run in all: tenants write what is judged.
const (
	mostHeld = 48 << 20 // bytes of Pods, by their weight: more than 10,000 common ones
	patience = 30 * time.Second
)

// decision asks a fork of the State.
func (r *Replica) decision(known *state.State) *Evaluator {
	options := Options{Now: time.Now(), Running: true, serverCredentials: true}
	options.Deployers = state.Fixed{State: known}
	options.State = state.Neighbours{Fixed: state.Fixed{State: known}}
	return NewEvaluator(known, Once(r.Lineage, &Owners{}), KnownKinds(), options)
}

// PolicyReports audits each governed namespace by itself and in its own mode, so that nothing in one
// can spoil the report of another. take is given each report, and what could not be read for it; the
// report then says that there is such a thing. The error says that not all namespaces had their turn.
func (r *Replica) PolicyReports(ctx context.Context, take func(*policyreport.Report, error)) error {
	if !r.Synced() {
		return errUnsynced
	}
	operated, undiscovered := feed.Served(r.Mapper, workload.Operators().Kinds()...)
	known, forked := r.State.Fork(), time.Now()
	for namespace := range known.Policy().Governed() {
		if ctx.Err() != nil {
			break
		}
		if time.Since(forked) > time.Second {
			known, forked = r.State.Fork(), time.Now()
		}
		report, err := r.audit(ctx, known, operated, namespace)
		if err = cmp.Or(err, undiscovered); err != nil {
			report.Summary.unread, err = []string{namespace}, fmt.Errorf("namespace %s: %w", namespace, err)
		}
		take(report.PolicyReports(policyreport.Name, policyreport.Name, time.Now())[0], err)
	}
	return ctx.Err()
}

// audit gives what was found, also where not all could be read.
func (r *Replica) audit(ctx context.Context, known *state.State, operated []feed.Resource, namespace string) (*Report, error) {
	ctx, stop := context.WithTimeout(ctx, patience)
	defer stop()
	a := New(r.decision(known), known)
	a.most = mostHeld
	report, err := a.Run(ctx, r.Config, operated, namespace, func(int) {})
	if err != nil {
		return a.report(namespace), err
	}
	if report.Summary.Unread() {
		err = errors.New(bounded.JoinTruncated(report.Notes, Shown, len(report.Notes)))
	}
	return report, err
}
