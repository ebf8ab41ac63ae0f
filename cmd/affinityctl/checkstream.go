package main

import (
	"errors"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// streamed is from how many bytes on objects are judged as they are read, and none is held.
const streamed = 4 << 20

// ballast is how many bytes more of garbage may gather meanwhile. So little is held that the collector
// would run all the time, and take a fifth of it; a higher GOGC would multiply what is held.
const ballast = 24 << 20

// judgeFiles judges a large input as it is read, where no object is needed for another, and else
// when all of it is there.
func (o *checkOptions) judgeFiles(cmd *cobra.Command, source feed.Source, in check.Input) (*check.Report, error) {
	size, err := source.Size(o.files)
	if err != nil {
		return nil, o.ofChart(err)
	}
	again := func() feed.Source { return source }
	if slices.Contains(o.files, "-") {
		text, more, done, err := feed.Again(source.Stdin, streamed)
		if err != nil {
			return nil, err
		}
		defer done()
		size += more
		again = func() feed.Source { source.Stdin = text(); return source }
	}
	rows := check.NewRows(cmd.OutOrStdout())
	if size >= streamed {
		report, err := o.stream(cmd, again, &in, rows)
		if !errors.Is(err, check.ErrHeld) {
			return report, err
		}
	}
	if err := o.read(again(), &in); err != nil {
		return nil, err
	}
	if err := answerable(&in); err != nil {
		return nil, err
	}
	report, err := check.Run(cmd.Context(), in)
	if err != nil {
		return nil, err
	}
	return report, rows.Rest(report)
}

// stream answers people as it judges. The error is ErrHeld where all has to be held at once.
func (o *checkOptions) stream(cmd *cobra.Command, source func() feed.Source, in *check.Input, rows *check.Rows) (*check.Report, error) {
	defer runtime.KeepAlive(make([]byte, ballast))
	s, err := in.NewStream(cmd.Context(), source(), o.files)
	if err != nil {
		return nil, check.ErrHeld // what is wrong is said by who holds all, with its place
	}
	_, taken := cmd.OutOrStdout().(output.Taker)
	if o.format.Format == output.Text && !taken {
		report, err := s.Run(cmd.Context(), source(), o.files, rows)
		return report, errors.Join(err, rows.Flush())
	}
	var all check.Kept
	report, err := s.Run(cmd.Context(), source(), o.files, &all)
	if err == nil {
		report.Results = all
	}
	return report, err
}
