package manifest

import (
	"errors"
	"fmt"
	"io"
)

// Text is one document of a stream that has not been read yet: reading it is most
// of the work, and can be done beside that of others.
type Text struct {
	file, namespace string
	piece
}

// NextText gives the next document of the stream, and io.EOF after the last. Who
// uses it does not use All.
func (r *Reader) NextText() (Text, error) {
	piece, err := r.split.next()
	if errors.Is(err, io.EOF) {
		return Text{}, io.EOF
	}
	if err != nil {
		return Text{}, &Error{File: r.file, Index: 1, Line: piece.line, Err: fmt.Errorf("read: %w", err)}
	}
	return Text{file: r.file, namespace: r.namespace, piece: piece}, nil
}

// Documents reads the objects of the text. They, and the error, count from 1: see
// NumberError. With an error it gives those before it.
func (t Text) Documents() ([]Document, error) {
	p := &parsing{Text: t}
	if t.glued { // it is read as it would be after the whole List
		t.text = append([]byte(`{"kind":"List"}`), t.text...)
	}
	found, at, err := values(t.text, t.line)
	if err != nil {
		return nil, &Error{File: t.file, Index: 1, Line: at, Err: err}
	}
	for _, each := range found {
		if t.list != nil && !t.envelope {
			each.apiVersion, each.kind = t.list.apiVersion, t.list.itemKind
		}
		if err := p.add(each); err != nil {
			return p.found, err
		}
	}
	if t.envelope && len(p.found) > 0 {
		return nil, p.found[0].fail(ErrNoList)
	}
	return p.found, nil
}

// parsing is what has been read of a text so far.
type parsing struct {
	Text
	found []Document
}

// NumberError counts an error of Documents on from the objects before them in their file.
func NumberError(err error, before int) error {
	var where *Error
	if errors.As(err, &where) {
		where.Index += before
	}
	return err
}
