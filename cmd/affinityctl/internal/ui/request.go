package ui

import (
	"context"
	"fmt"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// Request is one invocation of a command. Requests with equal exported fields share a cached result.
type Request struct {
	Command   string // such as "nodes"
	Options   any    // as passed to the command
	Namespace string // as --namespace
	Stdin     string

	run func(context.Context, *source.Source) (output.Report, error)
	// sendsDryRuns is set if the admission server logs each run, so a page must not repeat it for every change.
	sendsDryRuns bool
	// isFresh, if set, reports whether the command may reuse a scan that ran earlier.
	isFresh func(freshness) bool
}

// newRequest returns a request that calls a command's Run function with options.
func newRequest[O any, R output.Report](command string, run func(context.Context, *source.Source, O) (R, error), options O) Request {
	return Request{Command: command, Options: options, run: func(ctx context.Context, src *source.Source) (output.Report, error) {
		report, err := run(ctx, src, options)
		if err != nil {
			return nil, err // a nil pointer of type R would be a non-nil Report
		}
		return report, nil
	}}
}

// query is a Request and how a view uses its result. The zero value stands for an empty form.
type query struct {
	Request
	// filter, if set, selects a part of the cached report. It must not modify the report.
	filter func(output.Report) (output.Report, error)
	// subject, if set, describes the input for the headline of the page.
	subject string
	// live is set for a page, which shows the age of its data and refreshes itself. It is not set for JSON.
	live bool
	// large is set if a form can send any number of such requests, each with a result as large as
	// the cluster.
	large bool
}

// empty reports whether there is nothing to run.
func (q *query) empty() bool { return q.Command == "" }

// withFilter returns q with a filter that calls a report's Filter method.
func withFilter[R output.Report, F any](q query, apply func(R, F) (R, error), filter F) query {
	q.filter = func(report output.Report) (output.Report, error) {
		typed, err := reportAs[R](report)
		if err != nil {
			return nil, err
		}
		return apply(typed, filter)
	}
	return q
}

func reportAs[R any](report output.Report) (R, error) {
	typed, ok := report.(R)
	if !ok {
		return typed, fmt.Errorf("unexpected report type %T", report)
	}
	return typed, nil
}

// queryIn returns the query for a request in a namespace, or in all if it is "".
func queryIn(namespace string, request Request) query {
	request.Namespace = namespace
	return query{Request: request}
}
