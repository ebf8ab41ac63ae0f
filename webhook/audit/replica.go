package audit

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Replica audits for a replica of the server: by the State that it keeps, with namespaces and
// nodes whole, and by lists of what runs. It is safe for concurrent use.
type Replica struct {
	State  *state.State
	Synced func() bool // whether the State has all that it follows
	feed.Cluster
	Config *rest.Config
	// Lineage is not the reader of reviews: their turns are not to be taken.
	Lineage *cluster.Reader

	foretelling atomic.Bool
}

var errUnsynced = errors.New("the cluster has not been read yet")

func (r *Replica) decision(known *state.State, options Options) *Decision {
	options.Now, options.Running = time.Now(), true
	options.State = state.Neighbours{Fixed: state.Fixed{State: known}}
	return NewDecision(known, Once(r.Lineage, options.Owners), KnownKinds(), options)
}

// ReportName is the name, and the source, of the PolicyReports that the server writes.
const ReportName = "affinity-webhook"

// PolicyReports are those of the governed namespaces, each judged in its own mode; nil while it
// is not known which these are. The error says what could not be read; the reports then say that
// there is such a thing.
func (r *Replica) PolicyReports(ctx context.Context) ([]*PolicyReport, error) {
	if !r.Synced() {
		return nil, errUnsynced
	}
	known := r.State.Fork()
	report, err := r.audit(ctx, known)
	if err != nil {
		report = &Report{Summary: Summary{unread: []string{""}}}
	} else if report.Summary.Unread() {
		err = errors.New(bounded.Some(report.Notes, Shown, len(report.Notes)))
	}
	report.Namespaces = slices.Collect(maps.Keys(maps.Collect(known.Policy().Governed())))
	report.redact()
	return report.PolicyReports(ReportName, ReportName, time.Now()), err
}

func (r *Replica) audit(ctx context.Context, known *state.State) (*Report, error) {
	owners, err := ListOwners(ctx, r.Cluster, "")
	if err != nil {
		return nil, err
	}
	return New(r.decision(known, Options{Owners: owners, Governed: true}), known).Run(ctx, r.Config, r.Mapper, "", func(int) {})
}

// redact leaves what the people of a governed namespace may be told. Why something could not be
// told names accounts, and has the words of a read that was made with the server's rights.
func (r *Report) redact() {
	const untold = "affinityctl why says what it rests on"
	r.Releases = slices.DeleteFunc(r.Releases, func(release Release) bool { return release.Mode == "" })
	for _, release := range r.Releases {
		for i := range release.Findings {
			if f := &release.Findings[i]; f.Verdict == review.Unknown {
				f.Message = untold
			}
		}
		for i := range release.Workloads {
			if w := &release.Workloads[i]; w.Verdict == review.Unknown {
				w.Message = untold
			}
		}
	}
}
