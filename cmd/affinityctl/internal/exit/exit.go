// Package exit defines affinityctl's exit statuses, and the error that carries one.
package exit

import (
	"errors"
	"fmt"
)

// The exit codes, the same for every verb.
const (
	CodeNegative    = 1 // the answer is no
	CodeUsage       = 2 // the question was bad: of every error that names no code
	CodeNoCapacity  = 3 // there is no room now
	CodeUnavailable = 4 // the cluster could not be read
)

// Error is an error that ends the program with its code.
type Error struct {
	Code int
	Err  error // nil when all has been said
}

func (e Error) Error() string { return fmt.Sprint(e.Err) }

// Unwrap gives what was wrong.
func (e Error) Unwrap() error { return e.Err }

// Unavailable ends the program because the cluster could not be read.
func Unavailable(err error) error { return Error{Code: CodeUnavailable, Err: err} }

// HasCode reports whether err carries an exit status.
func HasCode(err error) bool {
	var end Error
	return errors.As(err, &end)
}

// CodeOf returns the exit status for err: 0 for nil, and CodeUsage if err carries none.
func CodeOf(err error) int {
	if err == nil {
		return 0
	}
	if end, ok := errors.AsType[Error](err); ok {
		return end.Code
	}
	return CodeUsage
}
