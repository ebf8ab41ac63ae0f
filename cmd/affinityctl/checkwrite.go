package main

import (
	"io"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// The formats for pipelines.
const (
	junit  output.Format = "junit"
	sarif  output.Format = "sarif"
	github output.Format = "github"
)

func (o *checkCommand) write(w io.Writer, report *check.Report) error {
	switch o.format.Format {
	case junit:
		return check.JUnit(w, report, time.Now())
	case sarif:
		return check.SARIF(w, report)
	case github:
		return check.GitHub(w, report)
	}
	return o.format.Write(w, report)
}
