package ui

import (
	"errors"
	"fmt"
	"net/http"
)

// httpError is an error with an HTTP status and a message for the user.
type httpError struct {
	status int
	why    string
	// forbidden is the resource that the user may not read, if that is the cause.
	forbidden string
	// missing is the object that does not exist, if that is the cause.
	missing string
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
