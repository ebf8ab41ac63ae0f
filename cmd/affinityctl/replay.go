package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// replayOptions select the recordings and the policy to replay them against.
type replayOptions struct {
	recordings []string // files written by the server's --record-reviews
	with       []string // files of objects that replace those of the recorded policy
}

// replayCommand holds the parsed flags.
type replayCommand struct {
	commonFlags
	replayOptions
}

func (o *replayCommand) run(cmd *cobra.Command, files []string) error {
	o.recordings = files
	report, err := runReplay(cmd.Context(), o.sourceFor(cmd), o.replayOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, len(report.Changed) > 0)
}

func newReplay() *cobra.Command {
	o := &replayCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "replay FILE...",
		Short: "Answer recorded reviews again, by the same policy or by another",
		Long: `Answer again the reviews of Pods that the server wrote to files (--record-reviews), and list
those whose answer is another. By the same policy there are none, unless the program is
another version. With --with the AffinityClasses, AffinityExemptions and Tenants of files take
the place of those of their names: what last week would have been under them. Each Pod is
judged as it was sent then; charts that are given the class might have sent another.

Files that are compressed by gzip are read as they are. No cluster is asked.

Exit codes: 0 all answers are the same, 1 some are not, 2 the question was bad.`,
		Example: `  # what a change of a class would have refused
  affinityctl replay reviews.jsonl --with class-v2.yaml`,
		Args: needing("files of recorded reviews", cobra.ArbitraryArgs),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.with, "with", nil, "file or directory of what takes the place of the recorded policy, - for standard input; may be repeated")
	f.BoolVarP(&o.recursive, "recursive", "R", false, "look into the directories of a directory")
	f.VarP(&o.format, "output", "o", o.format.Usage())
	return cmd
}

// runReplay evaluates recorded reviews again, and reports those whose outcome differs.
func runReplay(ctx context.Context, src *source, o replayOptions) (*replay, error) {
	change, err := o.change(src)
	if err != nil {
		return nil, err
	}
	report := &replay{Changed: []replayedReview{}}
	for _, file := range o.recordings {
		if err := report.read(ctx, file, change); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	if report.Reviews == 0 {
		return nil, errors.New("no review is recorded in the files")
	}
	return report, nil
}

// change is what --with makes of a policy.
func (o *replayOptions) change(src *source) (func(*policy.Snapshot) *policy.Snapshot, error) {
	if len(o.with) == 0 {
		return func(then *policy.Snapshot) *policy.Snapshot { return then }, nil
	}
	read := state.New(state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.AffinityClass, state.AffinityExemption}})
	files := feed.NewFiles(read)
	if err := (feed.Source{Stdin: src.stdin, Recursive: src.recursive}).Each(o.with, files.Add); err != nil {
		return nil, err
	}
	if err := warn(src.stderr, files.Findings); err != nil {
		return nil, err
	}
	classes, exemptions := state.Objects[*v1alpha1.AffinityClass](read, state.AffinityClass), state.Objects[*v1alpha1.AffinityExemption](read, state.AffinityExemption)
	tenants := read.Policy().TenantNamespaces()
	if len(classes)+len(exemptions)+len(tenants) == 0 {
		return nil, errors.New("nothing to take the place of: no AffinityClass, AffinityExemption or Tenant in the files of --with")
	}
	return func(then *policy.Snapshot) *policy.Snapshot {
		for _, class := range classes {
			then = then.Without(class.Name).With(class)
		}
		for _, exemption := range exemptions {
			then = then.WithExemption(exemption)
		}
		for _, namespace := range tenants {
			tenant, _ := read.Policy().TenantOf(namespace)
			then = then.WithTenant(tenant)
		}
		return then
	}, nil
}

// read answers the reviews of a file.
func (r *replay) read(ctx context.Context, file string, change func(*policy.Snapshot) *policy.Snapshot) error {
	opened, err := os.Open(file)
	if err != nil {
		return err
	}
	defer opened.Close()
	text, err := feed.Plain(opened)
	if err != nil {
		return err
	}
	var by *policy.Snapshot
	var options review.Options
	lines := json.NewDecoder(text)
	for at := 1; ; at++ {
		var line review.Line
		switch err := lines.Decode(&line); {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, io.ErrUnexpectedEOF) && by != nil: // the server was killed while it wrote
			r.Lost++
			return nil
		case err != nil && by == nil:
			return fmt.Errorf("this is no file of recorded reviews, which the server writes with --record-reviews: line %d: %w", at, err)
		case err != nil:
			return fmt.Errorf("line %d: %w", at, err)
		case line.Basis != nil && line.Basis.Policy != nil:
			by, options = change(line.Basis.Policy.Snapshot()), line.Basis.Options()
		case line.Review == nil || by == nil:
			return fmt.Errorf("line %d: no recording of the affinity webhook", at)
		}
		r.Lost += line.Lost
		if line.Review == nil {
			continue
		}
		if err := r.judge(ctx, line.Review, by, options); err != nil {
			return fmt.Errorf("line %d: %w", at, err)
		}
	}
}

func (r *replay) judge(ctx context.Context, rec *review.Recording, by *policy.Snapshot, options review.Options) error {
	verdict := rec.Replay(ctx, by, options)
	now := verdict.Answer()
	then, err := json.Marshal(rec.Answer)
	if err != nil {
		return err
	}
	again, err := json.Marshal(now)
	if err != nil {
		return err
	}
	r.Reviews++
	if !bytes.Equal(then, again) {
		subject := verdict.Facts.Subject
		r.Changed = append(r.Changed, replayedReview{At: rec.Now, Namespace: subject.Namespace, Pod: subject.Name, Then: rec.Answer, Now: now})
	}
	return nil
}
