package check

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"time"

	"github.com/cozystack/affinityclass/webhook/review"
)

// This file writes check results as JUnit XML.

// The elements of a JUnit XML report, with the order and the attributes that the strictest published
// schema requires.
type (
	testSuites struct {
		XMLName xml.Name    `xml:"testsuites"`
		Suites  []testSuite `xml:"testsuite"`
	}
	testSuite struct {
		Package    string     `xml:"package,attr"`
		ID         int        `xml:"id,attr"`
		Name       string     `xml:"name,attr"`
		Timestamp  string     `xml:"timestamp,attr"`
		Hostname   string     `xml:"hostname,attr"`
		Tests      int        `xml:"tests,attr"`
		Failures   int        `xml:"failures,attr"`
		Errors     int        `xml:"errors,attr"`
		Skipped    int        `xml:"skipped,attr"`
		Time       string     `xml:"time,attr"`
		Properties struct{}   `xml:"properties"`
		Cases      []testCase `xml:"testcase"`
		Out        []byte     `xml:"system-out"`
		Err        string     `xml:"system-err"`
	}
	testCase struct {
		Name      string   `xml:"name,attr"`
		Classname string   `xml:"classname,attr"`
		Time      string   `xml:"time,attr"`
		Skipped   *problem `xml:"skipped"`
		Error     *problem `xml:"error"`
		Failure   *problem `xml:"failure"`
	}
	problem struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr,omitempty"`
		Text    string `xml:",chardata"`
	}
)

// noTime is the duration of every suite and test. The schema requires one, but a verdict takes only microseconds.
const noTime = "0"

// JUnit writes a JUnit XML report with one suite per file. There is one test per Pod or Pod template.
// Unknown results are errors, and objects that are not governed are skipped.
func JUnit(w io.Writer, report *Report, at time.Time) error {
	var all testSuites
	for i := range report.Results {
		result := &report.Results[i]
		all.suite(cmp.Or(result.Source.File, "input"), at).add(result)
	}

	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	encoder := xml.NewEncoder(w)
	encoder.Indent("", "  ")
	if err := encoder.Encode(all); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// suite returns the suite of a file, adding it if needed. Results are already grouped by file.
func (t *testSuites) suite(file string, at time.Time) *testSuite {
	if n := len(t.Suites); n == 0 || t.Suites[n-1].Name != file {
		t.Suites = append(t.Suites, testSuite{
			Package: "affinityctl.check", ID: n, Name: file, Timestamp: at.UTC().Format("2006-01-02T15:04:05"), Hostname: "localhost", Time: noTime,
		})
	}
	return &t.Suites[len(t.Suites)-1]
}

func (s *testSuite) add(r *Result) {
	name := objectTitle(r)
	if r.Path != "" {
		name += " " + r.Path
	}

	found, hasFinding := findingOf(r)
	test := testCase{Name: name + ": " + string(r.Reason), Classname: s.Name, Time: noTime}
	switch {
	case !r.isAdmitted():
		test.Name = name + ": " + found.ruleID()
		detail := &problem{Message: found.text, Type: found.ruleID(), Text: fmt.Sprintf("%s:%d: %s", s.Name, r.Source.Line, found.text)}
		if r.Verdict == review.Unknown {
			s.Errors++
			test.Error = detail
		} else {
			s.Failures++
			test.Failure = detail
		}
	case hasFinding:
		// JUnit has no warnings, so the test passes, and the finding goes to the suite's output.
		s.Out = fmt.Appendf(s.Out, "warning: %s\n", found.text)
	case r.Verdict == review.NotGoverned:
		s.Skipped++
		test.Skipped = &problem{Message: "no AffinityClass governs it"}
	}

	s.Tests++
	s.Cases = append(s.Cases, test)
}
