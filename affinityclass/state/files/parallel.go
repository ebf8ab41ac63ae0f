package files

import (
	"errors"
	"io"
	"runtime"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// Work is what is made of each object. Both may be called by many goroutines.
type Work[T any] struct {
	Reduce func(*manifest.Document) (T, error)
	// Number is told how many objects of the file stand before those that were read
	// together with this one; its own number counts only these.
	Number func(made *T, before int)
}

// job is one text of a file, read beside others.
type job[T any] struct {
	text    manifest.Text
	first   bool // of its file
	results []T
	err     error
	done    chan struct{}
}

// jobsPerWorker is how many texts for each processor may be read from files and wait.
const jobsPerWorker = 2

// Parallel reads the objects of every path on all processors, as Read does, and
// gives what was made of them in their order. No more of the text is held than is
// being read.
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

// Visit is Parallel for who keeps nothing: take is given what was made, in order.
func Visit[T any](s Source, paths []string, work Work[T], take func([]T) error) error {
	stop := make(chan struct{})
	defer close(stop)
	ordered := make(chan *job[T], jobsPerWorker*runtime.GOMAXPROCS(0))
	pending := make(chan *job[T], cap(ordered))
	for range runtime.GOMAXPROCS(0) { // a goroutine for each text would grow its stack anew
		go work.runWorker(pending)
	}
	var failed error // before there was a text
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

// errStopped says that nobody waits for more.
var errStopped = errors.New("stopped")

// submitJobs begins to read the texts of a file, as many at a time as there is room for parts.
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
			return nil, err // it stands before what could not be read
		}
		made = append(made, one)
	}
	return made, failed
}
