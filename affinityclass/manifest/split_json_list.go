package manifest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"github.com/go-json-experiment/json/jsontext"
)

// This file splits a large JSON List into its items while reading it, to limit memory use.
// The splitter calls startJSONList once, and then nextJSON for each item. After the last item, nextJSON
// returns the envelope, which is the List without its items, and puts back what the decoder has read too far.

// jsonItems streams the items of a JSON List.
type jsonItems struct {
	decoder *jsontext.Decoder
	lines   *lineCounter
	rest    map[string]json.RawMessage // the other fields of the List
	inside  bool                       // open has found the start of the items array
}

// lineCounter is a reader that records the offsets of newlines, to map offsets to lines.
type lineCounter struct {
	in      io.Reader
	offset  int64
	pending []int64 // offsets of the newlines not yet counted in passed
	passed  int     // the number of newlines before the offset last given to lineCounter.before
	limit   int64   // reading beyond this offset fails with ErrTooLarge
}

func (n *lineCounter) Read(into []byte) (int, error) {
	if n.offset > n.limit {
		return 0, ErrTooLarge
	}

	read, err := n.in.Read(into)
	for at, b := range into[:read] {
		if b == '\n' {
			n.pending = append(n.pending, n.offset+int64(at))
		}
	}
	n.offset += int64(read)
	return read, err
}

// before returns the number of newlines before an offset. Offsets must not decrease between calls.
func (n *lineCounter) before(offset int64) int {
	for len(n.pending) > 0 && n.pending[0] < offset {
		n.pending = n.pending[1:]
		n.passed++
	}
	return n.passed
}

// startJSONList starts splitting a JSON List. text is the part of the stream that has been read so far, and begins
// at the given line. If it is the beginning of a List, startJSONList puts it back, sets s.list and returns true.
func (s *splitter) startJSONList(text []byte, line int) bool {
	// Look at a copy first, so that nothing is consumed from the stream unless this is a List.
	probe := newJSONItems(bytes.NewReader(text))
	if !probe.open() {
		return false
	}
	list := streamedList{line: line, json: newJSONItems(s.in)}
	if !list.setType(probe.stringField("apiVersion"), probe.stringField("kind")) {
		return false
	}

	s.list = &list
	s.unread(text)
	return list.json.open()
}

func newJSONItems(in io.Reader) *jsonItems {
	lines := &lineCounter{in: in, limit: MaxObjectBytes}
	decoder := jsontext.NewDecoder(lines, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	return &jsonItems{decoder: decoder, lines: lines, rest: map[string]json.RawMessage{}}
}

// open reads up to the first item. It returns false if the value has no items array.
func (j *jsonItems) open() bool {
	if token, err := j.decoder.ReadToken(); err != nil || token.Kind() != '{' {
		return false
	}
	if found, err := j.readFields(); err != nil || !found {
		return false
	}

	token, err := j.decoder.ReadToken()
	j.inside = err == nil && token.Kind() == '['
	return j.inside
}

// readFields reads fields until it reaches "items", and reports whether it did.
func (j *jsonItems) readFields() (bool, error) {
	for j.decoder.PeekKind() != '}' {
		token, err := j.decoder.ReadToken()
		if err != nil {
			return false, err
		}
		name := token.String()
		if name == "items" {
			return true, nil
		}

		value, err := j.decoder.ReadValue()
		if err != nil {
			return false, err
		}
		j.rest[name] = bytes.Clone(value)
	}
	return false, nil
}

// stringField returns a field of the List that has already been read, or "" if it is not a string.
func (j *jsonItems) stringField(field string) (text string) {
	_ = json.Unmarshal(j.rest[field], &text)
	return text
}

// next returns the next item and the number of lines before it, or io.EOF after the last item.
func (j *jsonItems) next() (item json.RawMessage, linesBefore int, err error) {
	// Move the read limit forward, so that MaxObjectBytes applies to each item and not to the whole List.
	j.lines.limit = j.decoder.InputOffset() + MaxObjectBytes
	if !j.inside || j.decoder.PeekKind() == ']' {
		return nil, 0, io.EOF
	}

	value, err := j.decoder.ReadValue()
	if err != nil {
		return nil, 0, err
	}
	start := j.decoder.InputOffset() - int64(len(value))
	return bytes.Clone(value), j.lines.before(start), nil
}

// nextJSON returns the next item or, after the last one, the List's envelope.
func (s *splitter) nextJSON() (chunk, error) {
	item, linesBefore, err := s.list.json.next()
	if err == nil {
		return chunk{text: item, line: s.list.line + linesBefore, list: s.list}, nil
	}
	if !errors.Is(err, io.EOF) {
		return s.failJSON(err)
	}

	if err := s.list.json.close(); err != nil {
		return s.failJSON(err)
	}
	return s.closeJSON()
}

var errDuplicateItems = errors.New("the List has a duplicate items field")

// close reads from the end of the items to the end of the List.
func (j *jsonItems) close() error {
	if _, err := j.decoder.ReadToken(); err != nil { // the closing bracket
		return err
	}

	foundItems, err := j.readFields()
	if err != nil {
		return err
	}
	if foundItems {
		return errDuplicateItems
	}

	_, err = j.decoder.ReadToken() // the closing brace
	return err
}

// failJSON returns an error with its line. Inside a List, the end of the stream is unexpected.
func (s *splitter) failJSON(err error) (chunk, error) {
	items := s.list.json
	offset := items.decoder.InputOffset()

	syntax, isSyntaxError := errors.AsType[*jsontext.SyntacticError](err)
	switch {
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		err = io.ErrUnexpectedEOF
	case isSyntaxError:
		offset = syntax.ByteOffset
		err = syntax.Err
	case errors.Is(err, ErrTooLarge):
		offset += int64(skipSeparators(items.decoder.UnreadBuffer(), 0)) // where the large item starts
		err = ErrTooLarge                                                // without the decoder's wrapping
	}
	return chunk{line: s.list.line + items.lines.before(offset)}, err
}

// closeJSON returns the List's envelope and resumes normal splitting after the List.
func (s *splitter) closeJSON() (chunk, error) {
	list := s.list
	items := list.json

	items.rest["items"] = json.RawMessage("[]")
	text, err := json.Marshal(items.rest)
	if err != nil {
		return s.failJSON(err)
	}

	// Subtract 1, because reading the rest of the List's last line increments s.line again.
	s.line = list.line + items.lines.before(items.decoder.InputOffset()) - 1
	s.unread(items.decoder.UnreadBuffer())
	s.list = nil
	s.afterJSONList = true
	return chunk{text: text, line: list.line, list: list, envelope: true}, nil
}
