package files

import (
	"errors"
	"io"
	"runtime"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file converts the documents of manifest files concurrently.

// Work defines how Parallel and Visit convert each document. Both functions must be safe for
// concurrent use.
type Work[T any] struct {
	Reduce func(*manifest.Document) (T, error)
	// Number corrects the document index in a result. Reduce sees indexes that restart at 1 in each
	// chunk of a file, and before is the number of objects in the file's earlier chunks.
	Number func(made *T, before int)
}

// job is one chunk of a file, which a worker decodes.
type job[T any] struct {
	text    manifest.Text
	first   bool // the first chunk of its file
	results []T
	err     error
	done    chan struct{}
}

// jobsPerWorker limits how many chunks are read ahead for each worker.
const jobsPerWorker = 2

// Parallel decodes the objects in all paths on all processors, and returns the results of
// work.Reduce in input order. Only the chunks in progress are kept in memory.
func Parallel[T any](s Source, paths []string, work Work[T]) ([]T, error) {
	var all []T
	err := Visit(s, paths, work, func(made []T) error {
		all = append(all, made...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// Visit is like Parallel, but passes the results to take in input order instead of collecting them.
func Visit[T any](s Source, paths []string, work Work[T], take func([]T) error) error {
	stop := make(chan struct{})
	defer close(stop)
	ordered := make(chan *job[T], jobsPerWorker*runtime.GOMAXPROCS(0))
	pending := make(chan *job[T], cap(ordered))
	for range runtime.GOMAXPROCS(0) { // long-lived workers avoid growing a new stack for each chunk
		go work.runWorker(pending)
	}
	var failed error // an error opening or splitting a file
	go func() {
		defer close(ordered)
		defer close(pending)
		failed = s.forEachReader(paths, func(reader *manifest.Reader) error { return submitJobs(reader, ordered, pending, stop) })
	}()
	before := 0
	for p := range ordered {
		<-p.done
		if p.first {
			before = 0
		}
		if p.err != nil {
			return manifest.NumberError(p.err, before)
		}
		for i := range p.results {
			work.Number(&p.results[i], before)
		}
		before += len(p.results)
		if err := take(p.results); err != nil {
			return err
		}
	}
	return failed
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
		p := &job[T]{text: text, first: first, err: err, done: make(chan struct{})}
		select {
		case ordered <- p:
		case <-stop:
			return errStopped
		}
		if err != nil {
			close(p.done)
			return err
		}
		pending <- p
	}
}

func (w Work[T]) runWorker(pending <-chan *job[T]) {
	for p := range pending {
		p.results, p.err = w.reduceText(p.text)
		close(p.done)
	}
}

func (w Work[T]) reduceText(text manifest.Text) ([]T, error) {
	documents, failed := text.Documents()
	made := make([]T, 0, len(documents))
	for i := range documents {
		one, err := w.Reduce(&documents[i])
		if err != nil {
			return nil, err // this error comes earlier in the file than failed
		}
		made = append(made, one)
	}
	return made, failed
}
