package feed

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

// Source reads manifests from files.
//
// Deprecated: Use files.Source.
type Source = files.Source

// Files loads manifests into a State.
//
// Deprecated: Use files.Loader.
type Files = files.Loader

// Located is a finding with its position in a file.
//
// Deprecated: Use files.LocatedFinding.
type Located = files.LocatedFinding

// Work converts documents for Parallel and Visit.
//
// Deprecated: Use files.Work.
type Work[T any] = files.Work[T]

// ErrTwice reports two different objects with the same name.
//
// Deprecated: Use files.ErrDuplicate.
var ErrTwice = files.ErrDuplicate

// NewFiles returns a loader for a State.
//
// Deprecated: Use files.NewLoader.
func NewFiles(into *state.State) *Files { return files.NewLoader(into) }

// Inspect reports unknown and duplicate fields.
//
// Deprecated: Use files.Inspect.
func Inspect(d *manifest.Document, strict bool) ([]Located, error) { return files.Inspect(d, strict) }

// Once rejects paths that name standard input twice.
//
// Deprecated: Use files.CheckStdinOnce.
func Once(paths ...string) error { return files.CheckStdinOnce(paths...) }

// Plain decompresses gzip input.
//
// Deprecated: Use files.Decompress.
func Plain(in io.Reader) (io.Reader, error) { return files.Decompress(in) }

// Deliveries reads the delivery configuration.
//
// Deprecated: Use files.ReadDeliveryConfig.
func Deliveries(file string) (delivery.Config, error) { return files.ReadDeliveryConfig(file) }

// Parallel decodes files on all processors and returns the results.
//
// Deprecated: Use files.Parallel.
func Parallel[T any](s Source, paths []string, work Work[T]) ([]T, error) {
	return files.Parallel(s, paths, work)
}

// Visit decodes files on all processors and streams the results.
//
// Deprecated: Use files.Visit.
func Visit[T any](s Source, paths []string, work Work[T], take func([]T) error) error {
	return files.Visit(s, paths, work, take)
}

// Mirror caches decoded objects.
//
// Deprecated: Use ObjectCache.
type Mirror = ObjectCache

// Held is one object in an ObjectCache.
//
// Deprecated: Use CachedObject.
type Held = CachedObject

// Loan gives one caller exclusive use of a cached placement snapshot.
//
// Deprecated: Use SnapshotLease.
type Loan = SnapshotLease

// Shallow limits the nesting depth of API responses.
//
// Deprecated: Use DepthLimitTransport.
func Shallow(next http.RoundTripper) http.RoundTripper { return DepthLimitTransport(next) }

// Narrow strips unused fields from API responses.
//
// Deprecated: Use FieldFilterTransport.
func Narrow(next http.RoundTripper) http.RoundTripper { return FieldFilterTransport(next) }

// Text reads one key of a ConfigMap or Secret.
//
// Deprecated: Use ReadValuesKey.
func Text(ctx context.Context, reader client.Reader, kind string, at client.ObjectKey, key string) ([]byte, bool, error) {
	return ReadValuesKey(ctx, reader, kind, at, key)
}

// Again makes an input stream readable repeatedly, and returns its size. Input that is not a
// regular file is buffered in memory up to bound bytes, and beyond that in an unlinked temporary
// file. Call done to release that file.
//
// Deprecated: Package files reads its input once. There is no replacement.
func Again(in io.Reader, bound int64) (again func() io.Reader, size int64, done func(), err error) {
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			start, err := file.Seek(0, io.SeekCurrent)
			remaining := info.Size() - start
			return func() io.Reader { return io.NewSectionReader(file, start, remaining) }, remaining, func() {}, err
		}
	}

	var buffer bytes.Buffer
	_, err = io.CopyN(&buffer, in, bound)
	if errors.Is(err, io.EOF) { // all input fits in memory
		return func() io.Reader { return bytes.NewReader(buffer.Bytes()) }, int64(buffer.Len()), func() {}, nil
	}
	if err != nil {
		return nil, 0, nil, err
	}

	file, err := os.CreateTemp("", "affinityctl-")
	if err != nil { // no temporary file: the input can be read only once, and its size is reported as 0
		return func() io.Reader { return io.MultiReader(&buffer, in) }, 0, func() {}, nil
	}

	err = os.Remove(file.Name())
	if err == nil {
		size, err = io.Copy(file, io.MultiReader(&buffer, in))
	}
	return func() io.Reader { return io.NewSectionReader(file, 0, size) }, size, func() { file.Close() }, err
}
