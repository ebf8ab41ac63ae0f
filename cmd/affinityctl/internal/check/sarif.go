package check

import (
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file writes check results in SARIF, the format that code scanning tools read.

// The subset of SARIF 2.1.0 that is written, named as in the specification.
type (
	sarifLog struct {
		Schema  string     `json:"$schema"`
		Version string     `json:"version"`
		Runs    []sarifRun `json:"runs"`
	}
	sarifRun struct {
		Tool        sarifTool         `json:"tool"`
		Invocations []sarifInvocation `json:"invocations"`
		Results     []sarifResult     `json:"results"`
	}
	sarifTool struct {
		Driver sarifDriver `json:"driver"`
	}
	sarifDriver struct {
		Name           string      `json:"name"`
		InformationURI string      `json:"informationUri"`
		Rules          []sarifRule `json:"rules"`
	}
	sarifRule struct {
		ID               string    `json:"id"`
		ShortDescription sarifText `json:"shortDescription"`
		HelpURI          string    `json:"helpUri"`
	}
	sarifText struct {
		Text string `json:"text"`
	}
	sarifInvocation struct {
		ExecutionSuccessful bool `json:"executionSuccessful"`
	}
	sarifResult struct {
		RuleID    string          `json:"ruleId"`
		RuleIndex int             `json:"ruleIndex"`
		Level     string          `json:"level"`
		Message   sarifText       `json:"message"`
		Locations []sarifLocation `json:"locations"`
	}
	sarifLocation struct {
		Physical sarifPhysical  `json:"physicalLocation"`
		Logical  []sarifLogical `json:"logicalLocations"`
	}
	sarifPhysical struct {
		Artifact sarifArtifact `json:"artifactLocation"`
		Region   sarifRegion   `json:"region"`
	}
	sarifArtifact struct {
		URI string `json:"uri"`
	}
	sarifRegion struct {
		StartLine int `json:"startLine"`
		EndLine   int `json:"endLine,omitempty"`
	}
	sarifLogical struct {
		FullyQualifiedName string `json:"fullyQualifiedName"`
		Kind               string `json:"kind"`
	}
)

const (
	projectURL  = "https://github.com/cozystack/affinityclass"
	sarifSchema = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
	sarifSemver = "2.1.0"
)

// SARIF writes a SARIF log with one result per finding. Each rule is a verdict reason and a Pod field.
func SARIF(w io.Writer, report *Report) error {
	run := sarifRun{
		Tool:        sarifTool{Driver: sarifDriver{Name: "affinityctl", InformationURI: projectURL, Rules: []sarifRule{}}},
		Invocations: []sarifInvocation{{ExecutionSuccessful: true}},
		Results:     []sarifResult{},
	}
	for i := range report.Results {
		found := findingsOf(&report.Results[i])
		for n := range found {
			run.add(&found[n])
		}
	}
	return output.Object(w, output.JSON, sarifLog{Schema: sarifSchema, Version: sarifSemver, Runs: []sarifRun{run}})
}

func (r *sarifRun) add(f *finding) {
	level := "error"
	if f.result.isAdmitted() {
		level = "warning"
	}
	source := f.result.Source
	name := objectTitle(f.result)
	if f.field != "" {
		name += " " + f.field
	}
	r.Results = append(r.Results, sarifResult{
		RuleID: f.ruleID(), RuleIndex: r.ruleIndex(f), Level: level, Message: sarifText{f.text},
		Locations: []sarifLocation{{
			Physical: sarifPhysical{sarifArtifact{fileURI(source.File)}, sarifRegion{max(1, source.Line), source.End}},
			Logical:  []sarifLogical{{FullyQualifiedName: name, Kind: "resource"}},
		}},
	})
}

// ruleIndex returns the index of the finding's rule, adding the rule if it is new.
func (r *sarifRun) ruleIndex(f *finding) int {
	rules := &r.Tool.Driver.Rules
	id := f.ruleID()
	for i := range *rules {
		if (*rules)[i].ID == id {
			return i
		}
	}
	*rules = append(*rules, sarifRule{ID: id, ShortDescription: sarifText{ruleDescription(f.result.Reason)}, HelpURI: helpURL(f.result)})
	return len(*rules) - 1
}

// helpURL returns the documentation link for a result's reason.
func helpURL(r *Result) string {
	if r.Reason == NotChecked {
		return projectURL + "/blob/main/docs/guides/ci.md#unknown-kinds"
	}
	return fmt.Sprintf("%s/blob/main/docs/reference/messages.md#%d-%s", projectURL, r.Code, strings.ToLower(string(r.Reason)))
}

func ruleDescription(reason review.Reason) string {
	switch reason {
	case review.ContractBroken:
		return "A Pod may be placed on a node outside its AffinityClass."
	case review.FenceBroken:
		return "A Pod may be placed on a node outside the AffinityClasses of its tenant."
	case NotChecked:
		return "A kind appears to create Pods, but the location of their scheduling fields is unknown."
	default:
		return "The admission server would deny the object, or the verdict could not be determined: " + string(reason) + "."
	}
}

// fileURI converts a file path to a URI reference, which is relative if the path is.
func fileURI(file string) string {
	return (&url.URL{Path: filepath.ToSlash(filepath.Clean(file))}).String()
}
