package ui

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// httpError is an error with an HTTP status and a message for the user.
type httpError struct {
	status int
	why    string
	// forbidden is the resource that the user may not read, if that is the cause.
	forbidden string
	// missing is the object that does not exist, if that is the cause.
	missing string
	// dependsOnCluster is true for the error of a command, which a change in the cluster may end.
	dependsOnCluster bool
}

func (f *httpError) Error() string { return f.why }

// invalidInput returns the error for a form that is filled in wrongly.
func invalidInput(format string, args ...any) error {
	return &httpError{status: http.StatusBadRequest, why: fmt.Sprintf(format, args...)}
}

func statusOf(err error) int {
	if f, ok := errors.AsType[*httpError](err); ok {
		return f.status
	}
	return http.StatusServiceUnavailable
}

// commandLineDetails matches the parts of an error that a page must reword, after those that it must keep.
var commandLineDetails = regexp.MustCompile(strings.Join([]string{
	`(?P<kept>"(?:[^"\\]|\\.)*"|(?:affinityctl|kubectl) [^;]*)`, // the user's input, and whole commands
	`<nil>: `, // the missing path in a validation error of Kubernetes
	`(?:[;,] (?:or )?(?:use|raise|override them with|specify them with)| with) --?[a-z][a-z-]*`, // advice to pass a flag
	`(?:^|\B)--(?P<flag>[a-z][a-z-]*)`,
}, "|"))

// forPage rewords the error of a command for a reader who has filled in a form. The name of a flag becomes that of its
// field, such as "priority class".
func forPage(message string) string {
	kept, flag := commandLineDetails.SubexpIndex("kept"), commandLineDetails.SubexpIndex("flag")
	return commandLineDetails.ReplaceAllStringFunc(message, func(match string) string {
		groups := commandLineDetails.FindStringSubmatch(match)
		return groups[kept] + strings.ReplaceAll(groups[flag], "-", " ")
	})
}
