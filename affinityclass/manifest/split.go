package manifest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// MaxObjectBytes is the size limit for the text of one object, about five times the API server's
// limit for a request. Parsing YAML can take a hundred times the size of the text. The limit applies
// to each item of a List if the List is JSON, or YAML laid out as kubectl prints it.
const MaxObjectBytes = 16 << 20

// ErrTooLarge is the error for an object that exceeds MaxObjectBytes.
var ErrTooLarge = fmt.Errorf("the object is larger than the limit of %d MiB; the API server accepts at most 3 MiB", MaxObjectBytes>>20)

// splitter splits a YAML stream into documents, and a large List into its items, without parsing them.
//
// next collects lines until a document marker. Once a document exceeds listThreshold, next tries to avoid
// holding all of it. If it is a List, s.list is set and later calls return one item each (split_list.go and
// split_json_list.go). If it is a sequence of JSON objects, next returns those that are complete. In both
// cases, the text that was read too far is put back with unread.
type splitter struct {
	in     *bufio.Reader // reads from source
	source *pushbackReader
	line   int    // the number of the line last read
	held   []byte // a line that unreadLine has put back

	listThreshold int  // size above which a List is split
	concatenated  bool // objects may follow each other without a marker

	list          *streamedList // the List being split, or nil
	afterJSONList bool          // a JSON List or JSON values were split off, and no document marker has followed yet
	size          int           // size of the previous document, as a capacity hint
}

func newSplitter(r io.Reader) *splitter {
	source := &pushbackReader{in: r}
	return &splitter{in: bufio.NewReaderSize(source, 64<<10), source: source, listThreshold: streamListBytes}
}

// pushbackReader reads pending, and then in.
type pushbackReader struct {
	pending []byte
	in      io.Reader
}

func (r *pushbackReader) Read(p []byte) (int, error) {
	if len(r.pending) == 0 {
		return r.in.Read(p)
	}
	n := copy(p, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}

// chunk is the text of one document or one List item.
type chunk struct {
	text []byte
	line int           // first line
	list *streamedList // the List that it belongs to, or nil
	// envelope is true for the remainder of a List after its items were split off.
	envelope bool
	// afterJSONList is true if the chunk follows JSON that was split off, either a List or plain objects, with
	// no document marker in between. Such a chunk must be JSON too.
	afterJSONList bool
}

// next returns the next chunk, skipping documents that hold only comments. It returns io.EOF at the end.
//
// startList, startJSONList and splitJSONValues take over the text that they are given if they succeed. They put
// the items or objects that are still to be returned back into the stream, so next can then discard row and doc.
func (s *splitter) next() (chunk, error) {
	if s.list != nil {
		return s.nextItem()
	}

	// Expect a document like the previous one, with an eighth to spare.
	doc := partialDocument{text: make([]byte, 0, s.size+s.size/8)}
	defer func() { s.size = len(doc.text) }()

	for {
		// 1. Read a line.
		row, err := s.readLineUpTo(s.listThreshold)
		if errors.Is(err, bufio.ErrBufferFull) {
			// The line is very long. An API server writes a whole List on one line, so try to split that.
			if !doc.hasContent {
				if s.startJSONList(row, s.line) {
					return s.nextItem()
				}
				if values, ok := s.splitJSONValues(row, s.line); ok {
					return values, nil
				}
			}
			row, err = s.readRestOfLine(row, MaxObjectBytes)
		}

		// 2. Stop at a zero byte, at the size limit, at the end of the stream, or at the end of the document.
		if bytes.IndexByte(row, 0) >= 0 {
			return chunk{line: s.line}, errZeroByte
		}
		if len(doc.text)+len(row) > MaxObjectBytes {
			return chunk{line: cmp.Or(doc.line, s.line)}, ErrTooLarge
		}
		// A last line without a line ending comes together with io.EOF. Ignore an error that comes with text,
		// because the next read returns it again.
		if err != nil && len(row) == 0 {
			if doc.hasContent && errors.Is(err, io.EOF) {
				return s.finish(&doc), nil
			}
			return chunk{line: s.line}, err
		}
		if doc.hasContent && s.endsDocument(doc.text, row) {
			s.unreadLine(row)
			return s.finish(&doc), nil
		}

		// 3. Add the line. Once the document is large, split it if it is a List or a sequence of JSON values.
		s.appendLine(&doc, row)
		if len(doc.text) <= s.listThreshold {
			continue
		}
		if !doc.triedList {
			doc.triedList = true
			if s.startList(doc.text, doc.line) {
				return s.nextItem()
			}
		}
		if len(doc.text) > doc.nextJSONAttempt {
			doc.nextJSONAttempt = 2 * len(doc.text) // doubling keeps the total work linear
			if values, ok := s.splitJSONValues(doc.text, doc.line); ok {
				return values, nil
			}
		}
	}
}

// partialDocument is the document that splitter.next is reading.
type partialDocument struct {
	text       []byte
	line       int  // its first line; 0 until it has one
	hasContent bool // it has more than comments, directives and markers
	hasMarker  bool // it has a "---" line

	triedList       bool // startList has been called for it
	nextJSONAttempt int  // the size of text at which to look for complete JSON values again
}

// finish returns the document as a chunk.
func (s *splitter) finish(doc *partialDocument) chunk {
	return chunk{text: doc.text, line: doc.line, afterJSONList: s.afterJSONList}
}

// endsDocument reports whether a line no longer belongs to the document in text.
func (s *splitter) endsDocument(text, row []byte) bool {
	if isDocumentMarker(row) {
		return true
	}
	return s.concatenated && startsNextObject(text, row)
}

// appendLine adds a line to the document. A marker gets here only while the document has no content, because
// otherwise it ends the document.
func (s *splitter) appendLine(doc *partialDocument, row []byte) {
	switch {
	case isMarker(row, "..."):
		s.afterJSONList = false
		if !hasContent(row[len("..."):]) {
			return
		}
	case isMarker(row, "---"):
		s.afterJSONList = false
		if doc.hasMarker { // the previous document was empty, so start again
			doc.text = doc.text[:0]
			doc.line = 0
		}
		doc.hasMarker = true
	}

	if doc.line == 0 {
		doc.line = s.line
	}
	doc.text = append(doc.text, row...)

	if !doc.hasContent {
		// JSON has no comments, so directly after JSON anything but white space is content.
		continuesJSON := s.afterJSONList && len(bytes.Trim(row, " \t\r\n")) > 0
		doc.hasContent = continuesJSON || hasContent(row)
	}
}

// startsNextObject reports whether a line starts another object after the one in text. kubectl sorts the fields,
// so it starts each object with its apiVersion.
func startsNextObject(text, row []byte) bool {
	first := []byte("apiVersion:")
	if !bytes.HasPrefix(row, first) {
		return false
	}
	for line := range bytes.Lines(text) {
		if hasContent(line) {
			return bytes.HasPrefix(line, first)
		}
	}
	return false
}

// splitJSONValues returns the complete JSON objects at the start of text, if another object follows
// them, and puts the rest back. A long sequence of objects, as jq prints it, is thus read in parts.
func (s *splitter) splitJSONValues(text []byte, line int) (chunk, bool) {
	startsObject := func(at int64) bool { return bytes.HasPrefix(bytes.TrimLeft(text[at:], " \t\r\n"), []byte("{")) }

	// Advance end past each object that is complete and is followed by another.
	decoder := json.NewDecoder(bytes.NewReader(text))
	var end int64
	for startsObject(end) {
		err := decoder.Decode(&bounded.Unread{}) // checks the syntax and discards the value
		if err != nil || !startsObject(decoder.InputOffset()) {
			break
		}
		end = decoder.InputOffset()
	}
	if end == 0 {
		return chunk{}, false
	}

	s.unread(text[end:])
	// Subtract 1, because reading the rest of the current line increments s.line again.
	s.line = line + bytes.Count(text[:end], []byte("\n")) - 1
	s.afterJSONList = true
	return chunk{text: text[:end], line: line}, true
}

// readLine returns the next line, with its line ending and without a byte order mark. The result is
// valid until the next call. A line longer than MaxObjectBytes is cut somewhere after that length.
func (s *splitter) readLine() ([]byte, error) { return s.readLineUpTo(MaxObjectBytes) }

// readLineUpTo is like readLine, but may return only the start of a line longer than limit bytes,
// together with bufio.ErrBufferFull.
func (s *splitter) readLineUpTo(limit int) ([]byte, error) {
	if s.held != nil {
		row := s.held
		s.held = nil
		return row, nil
	}

	row, err := s.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		row, err = s.readRestOfLine(bytes.Clone(row), limit)
	}
	if len(row) > 0 {
		s.line++
	}
	return bytes.TrimPrefix(row, []byte("\ufeff")), err // each of several concatenated files may start with one
}

// readRestOfLine appends to row until the line ends or row is longer than limit bytes.
func (s *splitter) readRestOfLine(row []byte, limit int) ([]byte, error) {
	err := bufio.ErrBufferFull
	for errors.Is(err, bufio.ErrBufferFull) && len(row) <= limit {
		var more []byte
		more, err = s.in.ReadSlice('\n')
		row = append(row, more...)
	}
	return row, err
}

// unread puts text back at the front of the stream.
func (s *splitter) unread(text []byte) {
	buffered, _ := s.in.Peek(s.in.Buffered()) // cannot fail
	s.source.pending = slices.Concat(text, buffered, s.source.pending)
	s.in.Reset(s.source)
}

// unreadLine puts back the line that was just read.
func (s *splitter) unreadLine(row []byte) { s.held = row }

// isMarker reports whether a line starts with the marker, followed by white space or nothing.
func isMarker(row []byte, marker string) bool {
	if len(row) < len(marker) || string(row[:len(marker)]) != marker {
		return false
	}
	return len(row) == len(marker) || isBlank(row[len(marker)])
}

// isDocumentMarker reports whether a line starts or ends a YAML document.
func isDocumentMarker(row []byte) bool { return isMarker(row, "---") || isMarker(row, "...") }

func isBlank(b byte) bool { return b == ' ' || b == '\t' || b == '\r' || b == '\n' }

// hasContent reports whether a line is more than white space, a comment, a
// directive or a bare marker. A comment or directive also ends at an unusual line break, such as CR. A
// line with such a break counts as content, so that the parser decides whether the document is empty.
func hasContent(row []byte) bool {
	if isMarker(row, "---") {
		row = row[len("---"):]
	}
	row = bytes.TrimSpace(row)
	if len(row) == 0 {
		return false
	}
	isCommentOrDirective := row[0] == '#' || row[0] == '%'
	return !isCommentOrDirective || hasUnusualLineBreak(row)
}
