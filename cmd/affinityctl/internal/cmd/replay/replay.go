package replay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Options select the recordings and the policy to replay them against.
type Options struct {
	Recordings []string // files written by the server's --record-reviews
	With       []string // files of objects that replace those of the recorded policy
}

// Run evaluates recorded reviews again, and reports those whose outcome differs.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	override, err := o.policyOverride(src)
	if err != nil {
		return nil, err
	}

	report := &Report{Changed: []ChangedReview{}}
	for _, file := range o.Recordings {
		if err := report.replayFile(ctx, file, override); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	if report.Reviews == 0 {
		return nil, errors.New("the files contain no recorded reviews")
	}
	return report, nil
}

// policyOverride returns a function that applies the --with files to a recorded policy.
func (o *Options) policyOverride(src *source.Source) (func(*policy.Snapshot) *policy.Snapshot, error) {
	if len(o.With) == 0 {
		return func(recorded *policy.Snapshot) *policy.Snapshot { return recorded }, nil
	}

	st := state.New(state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.AffinityClass, state.AffinityExemption}})
	loader := files.NewLoader(st)
	if err := src.FileReader("").Each(o.With, loader.Add); err != nil {
		return nil, err
	}
	if err := source.PrintWarnings(src.Stderr, loader.Findings); err != nil {
		return nil, err
	}

	classes := state.Objects[*v1alpha1.AffinityClass](st, state.AffinityClass)
	exemptions := state.Objects[*v1alpha1.AffinityExemption](st, state.AffinityExemption)
	tenants := st.Policy().TenantNamespaces()
	if len(classes)+len(exemptions)+len(tenants) == 0 {
		return nil, errors.New("the --with files contain no AffinityClass, AffinityExemption or Tenant")
	}

	return func(recorded *policy.Snapshot) *policy.Snapshot {
		for _, class := range classes {
			recorded = recorded.Without(class.Name).With(class)
		}
		for _, exemption := range exemptions {
			recorded = recorded.WithExemption(exemption)
		}
		for _, namespace := range tenants {
			tenant, _ := st.Policy().TenantOf(namespace)
			recorded = recorded.WithTenant(tenant)
		}
		return recorded
	}, nil
}

// replayFile replays the reviews in one file and adds them to the report. The file has one JSON object
// per line. A line holds a review, a basis or both. A basis is the server's policy and settings, and applies to the
// reviews from its line on. The server starts each file with a basis.
func (r *Report) replayFile(ctx context.Context, file string, override func(*policy.Snapshot) *policy.Snapshot) error {
	opened, err := os.Open(file)
	if err != nil {
		return err
	}
	defer opened.Close()
	text, err := files.Decompress(opened)
	if err != nil {
		return err
	}

	var snapshot *policy.Snapshot
	var options review.Options
	lines := json.NewDecoder(manifest.NewTextReader(text))
	for at := 1; ; at++ {
		var line review.Line

		hasReadPolicy := snapshot != nil
		err := lines.Decode(&line)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, io.ErrUnexpectedEOF) && hasReadPolicy: // the server was killed in the middle of a line
			r.Lost++
			return nil
		case err != nil && !hasReadPolicy:
			return fmt.Errorf("not a file written by the server's --record-reviews: line %d: %w", at, err)
		case err != nil:
			return fmt.Errorf("line %d: %w", at, err)
		}

		setsPolicy := line.Basis != nil && line.Basis.Policy != nil
		if setsPolicy {
			snapshot = override(line.Basis.Policy.Snapshot())
			options = line.Basis.Options()
		} else if line.Review == nil || !hasReadPolicy {
			return fmt.Errorf("line %d: not a review recorded by the affinity webhook", at)
		}

		r.Lost += line.Lost
		if line.Review != nil {
			r.replayReview(ctx, line.Review, snapshot, options)
		}
	}
}

func (r *Report) replayReview(ctx context.Context, rec *review.Recording, snapshot *policy.Snapshot, options review.Options) {
	verdict := rec.Replay(ctx, snapshot, options)
	now := verdict.Answer()
	r.Reviews++
	if !sameOutcome(&rec.Answer, &now) {
		subject := verdict.Facts.Subject
		r.Changed = append(r.Changed, ChangedReview{At: rec.Now, Namespace: subject.Namespace, Pod: subject.Name, Then: rec.Answer, Now: now})
	}
}

// sameOutcome compares the verdict, reason, code and class. It ignores messages and warnings, whose
// wording changes between versions.
func sameOutcome(a, b *review.Answer) bool {
	return a.Verdict == b.Verdict && a.Reason == b.Reason && a.Code == b.Code && a.Class == b.Class
}
