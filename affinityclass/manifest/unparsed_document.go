package manifest

import (
	"errors"
	"fmt"
	"io"
)

// Text is one unparsed document of a stream. Parsing is most of the work, and different Texts can be
// parsed concurrently.
type Text struct {
	file, namespace string
	chunk
}

// NextText returns the next document, or io.EOF after the last. Do not mix it with All.
func (r *Reader) NextText() (Text, error) {
	piece, err := r.split.next()
	if errors.Is(err, io.EOF) {
		return Text{}, io.EOF
	}
	if err != nil {
		return Text{}, &Error{File: r.file, Index: 1, Line: piece.line, Err: fmt.Errorf("read: %w", err)}
	}
	return Text{file: r.file, namespace: r.namespace, chunk: piece}, nil
}

// Documents parses the text. On failure it returns the objects before the error. Indexes count from
// 1 within this text; see NumberError.
func (t Text) Documents() ([]Document, error) {
	p := &textParser{Text: t}

	// Only JSON may follow JSON without a document marker. An empty List in front stands for the JSON that
	// was split off: it yields no object, and makes parseValues reject text that is not JSON.
	if t.afterJSONList {
		t.text = append([]byte(`{"kind":"List"}`), t.text...)
	}

	values, errLine, err := parseUTF8(t.text, t.line)
	if err != nil {
		return nil, &Error{File: t.file, Index: 1, Line: errLine, Err: err}
	}

	isListItem := t.list != nil && !t.envelope
	for _, value := range values {
		if isListItem {
			value.apiVersion, value.kind = t.list.apiVersion, t.list.itemKind
		}
		if err := p.add(value); err != nil {
			return p.found, err
		}
	}

	// An envelope is what remains of a large List after its items were split off. If it yields an object, its kind
	// was not a List after all.
	if t.envelope && len(p.found) > 0 {
		return nil, p.found[0].WrapError(ErrNoList)
	}
	return p.found, nil
}

// textParser collects the objects of one Text.
type textParser struct {
	Text
	found []Document
}

// NumberError makes the Index of an error from Text.Documents relative to the file. before is the
// number of objects in the file's earlier texts.
func NumberError(err error, before int) error {
	if located, ok := errors.AsType[*Error](err); ok {
		located.Index += before
	}
	return err
}
