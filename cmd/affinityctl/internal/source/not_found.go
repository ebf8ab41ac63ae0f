package source

import "fmt"

// NotFoundError is the error of a command whose named object does not exist.
type NotFoundError struct {
	Object  string // the kind and the name, such as "Node worker-1"; empty if the name selects no single object
	message string
}

// NotFound returns a NotFoundError with a formatted message.
func NotFound(object, format string, args ...any) error {
	return &NotFoundError{Object: object, message: fmt.Sprintf(format, args...)}
}

func (e *NotFoundError) Error() string { return e.message }
