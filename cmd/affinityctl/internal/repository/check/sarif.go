package check

import (
	"fmt"
	"io"
	"net/http"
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
		FullDescription  sarifText `json:"fullDescription"`
		Help             sarifText `json:"help"`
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

// sourceURL is the repository that SARIF reports link to. The release tool replaces it, with the linker
// flag -X, by the one that publishes the release.
var sourceURL = "https://github.com/cozystack/affinityclass"

const (
	sarifSchema = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
	sarifSemver = "2.1.0"
)

// sarifEscaper keeps a viewer from reading "[text](target)" in a message as a link, or "{0}" as a
// placeholder. Messages quote untrusted input. See sections 3.11.5 and 3.11.6 of the specification.
var sarifEscaper = strings.NewReplacer(`\`, `\\`, "[", `\[`, "]", `\]`, "{", "{{", "}", "}}")

// SARIF writes a SARIF log with one result per finding. Each rule is a verdict reason and a Pod field.
func SARIF(w io.Writer, report *Report) error {
	run := sarifRun{
		Tool:        sarifTool{Driver: sarifDriver{Name: "affinityctl", InformationURI: sourceURL, Rules: []sarifRule{}}},
		Invocations: []sarifInvocation{{ExecutionSuccessful: true}},
		Results:     []sarifResult{},
	}
	for i := range report.Results {
		if found, ok := findingOf(&report.Results[i]); ok {
			run.add(&found)
		}
	}
	return output.Object(w, output.JSON, sarifLog{Schema: sarifSchema, Version: sarifSemver, Runs: []sarifRun{run}})
}

func (r *sarifRun) add(f *finding) {
	source := f.result.Source
	name := objectTitle(f.result)
	if f.field != "" {
		name += " " + f.field
	}

	lines := sarifRegion{StartLine: max(1, source.Line), EndLine: source.End} // SARIF does not allow line 0
	r.Results = append(r.Results, sarifResult{
		RuleID:    f.ruleID(),
		RuleIndex: r.ruleIndex(f),
		Level:     f.level(),
		Message:   sarifText{sarifEscaper.Replace(f.text)},
		Locations: []sarifLocation{{
			Physical: sarifPhysical{sarifArtifact{fileURI(source.File)}, lines},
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

	summary, detail, fix := describeRule(f.result.Reason)
	helpURL := sourceURL + "/blob/main/" + helpPage(f.result)
	*rules = append(*rules, sarifRule{
		ID: id, ShortDescription: sarifText{summary}, FullDescription: sarifText{summary + " " + detail},
		Help: sarifText{fix + " See " + helpURL}, HelpURI: helpURL,
	})
	return len(*rules) - 1
}

// helpPage returns the page of the manual that explains a result's reason, relative to the source tree.
func helpPage(r *Result) string {
	if r.Reason == NotChecked {
		return "docs/guides/ci.md#what-is-not-checked"
	}
	// The anchor of a section is made from the code and the reason. An admitted object (code 0) and an invalid one
	// (422) get a link to the whole page.
	if r.Code == 0 || r.Code == http.StatusUnprocessableEntity {
		return "docs/reference/messages.md"
	}
	return fmt.Sprintf("docs/reference/messages.md#%d-%s", r.Code, strings.ToLower(string(r.Reason)))
}

// describeRule returns the summary, the explanation and the fix of the rules for a reason.
func describeRule(reason review.Reason) (summary, detail, fix string) {
	switch reason {
	case review.ContractBroken:
		return "A Pod may be placed on a node outside its AffinityClass.",
			"Its nodeSelector and required node affinity must allow only nodes of the class, or the server denies the Pod.",
			"Set the field that the result names, or turn on injection for the namespace or the release."
	case review.FenceBroken:
		return "A Pod may be placed on a node outside the AffinityClasses of its tenant.",
			"The namespace allows only some classes, and every Pod in it must stay on their nodes.",
			"Name one of the allowed classes, or add its nodeSelector to the Pod."
	case review.ClassReserved:
		return "A Pod may be placed on nodes that an AffinityClass reserves.",
			"It tolerates the taints of the class or names one of its nodes, and its namespace may not use those nodes.",
			"Remove the toleration or nodeName, or ask an administrator to allow the class in the namespace."
	case NotChecked:
		return "The input may create Pods that were not checked.",
			"A chart was not rendered, a kustomization was not built, or the Pod templates of a kind are unknown.",
			"Supply the missing input with the flag that the result names."
	default:
		return "The admission server would deny the object, or the verdict could not be determined: " + string(reason) + ".",
			"affinityctl check evaluates files with the same rules as the server.",
			"The message of the result names the field to change or the input that is missing."
	}
}

// fileURI converts a file path to a URI reference, which is relative if the path is.
func fileURI(file string) string {
	return (&url.URL{Path: filepath.ToSlash(filepath.Clean(file))}).String()
}
