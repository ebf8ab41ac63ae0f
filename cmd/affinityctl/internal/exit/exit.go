// Package exit defines affinityctl's exit statuses, and the error that carries one.
package exit

import (
	"errors"
	"fmt"
)

// The exit statuses. Each command's help says which of them it uses, and when.
const (
	CodeNegative    = 1 // a negative result, such as a denial
	CodeUsage       = 2 // invalid usage or input; the default for errors without a status
	CodeNoCapacity  = 3 // the Pods would fit, but there is no capacity now
	CodeUnavailable = 4 // the cluster could not be read
)

// Error is an error that carries an exit status.
type Error struct {
	Code int
	Err  error // nil if there is nothing more to print
}

func (e Error) Error() string { return fmt.Sprint(e.Err) }

// Unwrap returns the underlying error.
func (e Error) Unwrap() error { return e.Err }

// Unavailable wraps an error from reading the cluster with CodeUnavailable.
func Unavailable(err error) error { return Error{Code: CodeUnavailable, Err: err} }

// HasCode reports whether err carries an exit status.
func HasCode(err error) bool {
	var exitErr Error
	return errors.As(err, &exitErr)
}

// CodeOf returns the exit status for err: 0 for nil, and CodeUsage if err carries none.
func CodeOf(err error) int {
	if err == nil {
		return 0
	}
	if exitErr, ok := errors.AsType[Error](err); ok {
		return exitErr.Code
	}
	return CodeUsage
}
