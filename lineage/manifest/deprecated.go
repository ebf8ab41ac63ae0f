// Package manifest forwards to the package of the same name under affinityclass.
//
// Deprecated: Use github.com/cozystack/affinityclass/affinityclass/manifest.
package manifest

import (
	"errors"
	"io"

	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// Aliases of the types that moved.
type (
	// Document is an alias of [manifest.Document].
	Document = manifest.Document
	// Error is an alias of [manifest.Error].
	Error = manifest.Error
	// Index is an alias of [manifest.Index].
	Index = manifest.Index
	// Option is an alias of [manifest.Option].
	Option = manifest.Option
	// Reader is an alias of [manifest.Reader].
	Reader = manifest.Reader
	// Text is an alias of [manifest.Text].
	Text = manifest.Text
)

// These errors are the values of the new package, so errors.Is matches under either name.
var (
	ErrNoAPIVersion = manifest.ErrNoAPIVersion
	ErrNoKind       = manifest.ErrNoKind
	ErrNoList       = manifest.ErrNoList
	ErrNoneOfKind   = manifest.ErrNoneOfKind
	ErrNotAnObject  = manifest.ErrNotAnObject
	ErrPage         = manifest.ErrPage
)

// ErrTooMuchAhead is never returned, because Ahead has no size limit.
var ErrTooMuchAhead = errors.New("too much input to read ahead")

// Ahead calls [manifest.Ahead].
//
// Deprecated: Use [manifest.Reader.All] and filter the documents.
func Ahead(in io.Reader, kinds map[string]bool, options ...Option) ([]Document, error) {
	return manifest.Ahead(in, kinds, options...)
}

// DefaultNamespace calls [manifest.DefaultNamespace].
func DefaultNamespace(namespace string) Option { return manifest.DefaultNamespace(namespace) }

// Find calls [manifest.Find].
func Find(node *yaml.Node, path string) (found *yaml.Node, missing int) {
	return manifest.Find(node, path)
}

// NewIndex calls [manifest.NewIndex].
func NewIndex(documents ...Document) *Index { return manifest.NewIndex(documents...) }

// NewReader calls [manifest.NewReader].
func NewReader(name string, in io.Reader, options ...Option) *Reader {
	return manifest.NewReader(name, in, options...)
}

// NumberError calls [manifest.NumberError].
func NumberError(err error, before int) error { return manifest.NumberError(err, before) }

// Read calls [manifest.Read].
func Read(name string, in io.Reader, options ...Option) ([]Document, error) {
	return manifest.Read(name, in, options...)
}

// Served calls [manifest.Served].
func Served(name string, kind schema.GroupVersionKind, text []byte) (*Document, error) {
	return manifest.Served(name, kind, text)
}
