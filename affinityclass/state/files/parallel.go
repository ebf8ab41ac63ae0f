package files

import (
	"errors"
	"io"
	"runtime"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file converts the documents of manifest files concurrently.

// Work defines how Visit converts each document. Both functions must be safe for
// concurrent use.
type Work[T any] struct {
	// Reduce converts one document to a result.
	Reduce func(*manifest.Document) (T, error)
	// Number corrects the document index in a result. Reduce sees indexes that restart at 1 in each
	// chunk of a file, and before is the number of objects in the file's earlier chunks.
	Number func(result *T, before int)
}

// job is one chunk of a file, which a worker decodes.
type job[T any] struct {
	text    manifest.Text
	first   bool // the first chunk of its file
	results []T
	err     error
	done    chan struct{} // closed when results and err are set
}

// jobsPerWorker limits how many chunks are read ahead for each worker.
const jobsPerWorker = 2

// Visit decodes the objects in all paths on all processors, and passes the results of work.Reduce to take
// in input order. Only the chunks in progress are kept in memory.
//
// One goroutine splits the files into chunks, and a worker for each processor decodes them. The calling
// goroutine waits for each chunk in turn.
func Visit[T any](s Source, paths []string, work Work[T], take func([]T) error) error {
	stop := make(chan struct{})
	defer close(stop)

	// Each chunk is sent to both channels: to ordered for this goroutine, and to pending for the workers.
	ordered := make(chan *job[T], jobsPerWorker*runtime.GOMAXPROCS(0))
	pending := make(chan *job[T], cap(ordered))
	for range runtime.GOMAXPROCS(0) { // long-lived workers avoid growing a new stack for each chunk
		go work.runWorker(pending)
	}

	var readErr error // from opening or splitting a file; safe to read once ordered is closed
	go func() {
		defer close(ordered)
		defer close(pending)
		readErr = s.forEachReader(paths, func(reader *manifest.Reader) error { return submitJobs(reader, ordered, pending, stop) })
	}()

	before := 0 // the number of objects in the earlier chunks of the current file
	for chunk := range ordered {
		<-chunk.done
		if chunk.first {
			before = 0
		}
		if chunk.err != nil {
			return manifest.NumberError(chunk.err, before)
		}

		for i := range chunk.results {
			work.Number(&chunk.results[i], before)
		}
		before += len(chunk.results)
		if err := take(chunk.results); err != nil {
			return err
		}
	}
	return readErr
}

// errStopped ends the reading of files after Visit has returned.
var errStopped = errors.New("stopped")

// submitJobs splits a file into chunks. It sends each to ordered, which preserves input order and
// limits read-ahead, and to pending, which the workers consume.
func submitJobs[T any](reader *manifest.Reader, ordered, pending chan<- *job[T], stop <-chan struct{}) error {
	for first := true; ; first = false {
		text, err := reader.NextText()
		if errors.Is(err, io.EOF) {
			return nil
		}

		chunk := &job[T]{text: text, first: first, err: err, done: make(chan struct{})}
		select {
		case ordered <- chunk:
		case <-stop:
			return errStopped
		}

		if err != nil {
			close(chunk.done) // no worker gets it, and Visit reports the error
			return err
		}
		pending <- chunk
	}
}

func (w Work[T]) runWorker(pending <-chan *job[T]) {
	for chunk := range pending {
		chunk.results, chunk.err = w.reduceText(chunk.text)
		close(chunk.done)
	}
}

// reduceText parses a chunk and calls Reduce for each of its objects.
func (w Work[T]) reduceText(text manifest.Text) ([]T, error) {
	documents, parseErr := text.Documents()
	results := make([]T, 0, len(documents))
	for i := range documents {
		result, err := w.Reduce(&documents[i])
		if err != nil {
			return nil, err // this error comes earlier in the file than parseErr
		}
		results = append(results, result)
	}
	return results, parseErr
}
