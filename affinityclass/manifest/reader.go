package manifest

import (
	"bytes"
	stdjson "encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
)

// Option changes how a file is read.
type Option func(*Reader)

// DefaultNamespace is what an object without a namespace gets, unless its kind
// is known to be cluster-scoped.
func DefaultNamespace(namespace string) Option {
	return func(r *Reader) { r.namespace = namespace }
}

// Reader reads the objects of one file, a document at a time, once.
type Reader struct {
	file      string
	namespace string
	split     *splitter
}

// NewReader reads the file that messages call by the name.
func NewReader(name string, in io.Reader, options ...Option) *Reader {
	r := &Reader{file: name, split: newSplitter(in)}
	for _, option := range options {
		option(r)
	}
	return r
}

// Read gives all objects of a file. With an error, an *Error where the file is
// to blame, it gives those before it.
func Read(name string, in io.Reader, options ...Option) ([]Document, error) {
	var documents []Document
	for document, err := range NewReader(name, in, options...).All() {
		if err != nil {
			return documents, err
		}
		documents = append(documents, document)
	}
	return documents, nil
}

// All gives one object after another; an error is the last that it gives.
func (r *Reader) All() iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		for before := 0; ; {
			text, err := r.NextText()
			if errors.Is(err, io.EOF) {
				return
			}
			var found []Document
			if err == nil {
				found, err = text.Documents()
			}
			for _, document := range found {
				document.Index += before
				if !yield(document, nil) {
					return
				}
			}
			if err != nil {
				yield(Document{}, NumberError(err, before))
				return
			}
			before += len(found)
		}
	}
}

// add takes the object, or each of a List's.
func (r *parsing) add(s value) error {
	if bytes.Equal(bytes.TrimSpace(s.json), []byte("null")) {
		return nil
	}
	document := Document{File: r.file, Index: len(r.found) + 1, Line: s.line, End: s.end, JSON: s.json, Twice: s.twice}
	if s.json[0] != '{' {
		return document.fail(ErrNotAnObject)
	}
	h, err := readHead(s.json)
	if err != nil {
		return document.fail(err)
	}
	if h.APIVersion == "" && h.Kind == "" && s.kind != "" {
		h.APIVersion, h.Kind = s.apiVersion, s.kind
		if err := document.name(s); err != nil {
			return err
		}
	}
	if item, isList := itemKind(h.Kind); isList && (len(h.Items) > 0 || item == "") {
		if h.Metadata.Continue != "" {
			return document.fail(ErrPage)
		}
		return r.list(document, value{json: h.Items, line: s.line, lines: s.lines, apiVersion: h.APIVersion, kind: item, twice: s.twice, depth: s.depth + 1})
	}
	if bytes.IndexByte(h.Items, '{') >= 0 {
		return document.fail(ErrNoList)
	}
	if err := document.describe(h, r.namespace); err != nil {
		return err
	}
	r.found = append(r.found, document)
	return nil
}

// Each List is a copy of all that is in it, and each item gets one of what its List calls it.
const (
	deepestList = 8
	longestType = 512 // of apiVersion and kind together, which Kubernetes keeps shorter
)

// list adds the items one by one.
func (r *parsing) list(document Document, s value) error {
	if s.depth > deepestList {
		return document.fail(fmt.Errorf("more than %d lists stand in one another", deepestList))
	}
	if slices.Contains(s.twice, "items") {
		return document.fail(errTwoItems)
	}
	var items []stdjson.RawMessage
	if len(s.json) > 0 {
		if err := stdjson.Unmarshal(s.json, &items); err != nil {
			return document.fail(fmt.Errorf("read the items of a list: %w", err))
		}
	}
	var lines map[int]int
	if s.lines != nil {
		lines = s.lines()
	}
	for i, item := range items {
		line, known := lines[i]
		if !known {
			line = s.line
		}
		if err := r.add(value{json: bytes.TrimSpace(item), line: line, apiVersion: s.apiVersion, kind: s.kind, twice: within(i, s.twice), depth: s.depth}); err != nil {
			return err
		}
	}
	return nil
}

// name writes into the object the apiVersion and kind that its list gave it.
func (d *Document) name(s value) error {
	if len(s.apiVersion)+len(s.kind) > longestType {
		return d.fail(fmt.Errorf("apiVersion and kind of its list have more than %d bytes", longestType))
	}
	var fields map[string]stdjson.RawMessage
	if err := stdjson.Unmarshal(d.JSON, &fields); err != nil {
		return d.fail(err)
	}
	for key, text := range map[string]string{"apiVersion": s.apiVersion, "kind": s.kind} {
		quoted, err := stdjson.Marshal(text)
		if err != nil {
			return d.fail(err)
		}
		fields[key] = quoted
	}
	named, err := stdjson.Marshal(fields)
	if err != nil {
		return d.fail(err)
	}
	d.JSON = named
	return nil
}
