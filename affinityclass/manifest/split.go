package manifest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math"
)

// splitter splits a YAML stream into documents, and a large List into its items, without parsing them.
type splitter struct {
	in            *bufio.Reader
	line          int // the number of the line last read
	held          []byte
	listThreshold int           // size above which a List is split
	list          *streamedList // the List being split, or nil
	afterJSONList bool          // a JSON List has ended and no document marker has followed it yet
	size          int           // size of the previous document, as a capacity hint
}

func newSplitter(r io.Reader) *splitter {
	return &splitter{in: bufio.NewReaderSize(r, 64<<10), listThreshold: streamListBytes}
}

// chunk is the text of one document or one List item.
type chunk struct {
	text []byte
	line int           // first line
	list *streamedList // the List that it belongs to, or nil
	// envelope is true for the remainder of a List after its items were split off.
	envelope bool
	// afterJSONList is true if it follows a JSON List without a marker, which only JSON may do.
	afterJSONList bool
}

// next returns the next chunk, skipping documents that hold only comments. It returns io.EOF at the end.
func (s *splitter) next() (chunk, error) {
	if s.list != nil {
		return s.nextItem()
	}
	text := make([]byte, 0, s.size+s.size/8)
	defer func() { s.size = len(text) }()
	line, content, begun, small := 0, false, false, true
	for {
		row, err := s.readLineUpTo(s.listThreshold)
		if errors.Is(err, bufio.ErrBufferFull) { // an API server writes a whole List on one line
			if len(text) == 0 && s.startJSONList(row, s.line) {
				return s.nextItem()
			}
			var rest []byte
			rest, err = s.in.ReadBytes('\n')
			row = append(row, rest...)
		}
		if err != nil && len(row) == 0 {
			if content && errors.Is(err, io.EOF) {
				return chunk{text: text, line: line, afterJSONList: s.afterJSONList}, nil
			}
			return chunk{line: s.line}, err
		}
		if content && (isMarker(row, "---") || isMarker(row, "...")) {
			s.unreadLine(row)
			return chunk{text: text, line: line, afterJSONList: s.afterJSONList}, nil
		}
		s.afterJSONList = s.afterJSONList && !isMarker(row, "---") && !isMarker(row, "...")
		if isMarker(row, "...") {
			continue
		}
		if isMarker(row, "---") {
			if begun { // the previous document was empty
				text, line = text[:0], 0
			}
			begun = true
		}
		if line == 0 {
			line = s.line
		}
		text = append(text, row...)
		content = content || hasContent(row) || s.afterJSONList && len(bytes.Trim(row, " \t\r\n")) > 0
		if small && len(text) > s.listThreshold {
			small = false
			if s.startList(text, line) {
				return s.nextItem()
			}
		}
	}
}

// readLine returns the next line, with its line ending and without a byte order mark. The result is
// valid until the next call.
func (s *splitter) readLine() ([]byte, error) { return s.readLineUpTo(math.MaxInt) }

// readLineUpTo is like readLine, but may return only the start of a line longer than most bytes,
// together with bufio.ErrBufferFull.
func (s *splitter) readLineUpTo(most int) ([]byte, error) {
	if s.held != nil {
		row := s.held
		s.held = nil
		return row, nil
	}
	row, err := s.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		row = bytes.Clone(row)
	}
	for errors.Is(err, bufio.ErrBufferFull) && len(row) <= most {
		var more []byte
		more, err = s.in.ReadSlice('\n')
		row = append(row, more...)
	}
	if len(row) > 0 {
		s.line++
	}
	if s.line == 1 {
		row = bytes.TrimPrefix(row, []byte("\ufeff"))
	}
	return row, err
}

// unread puts text back at the front of the stream.
func (s *splitter) unread(text []byte) {
	s.in = bufio.NewReader(io.MultiReader(bytes.NewReader(text), s.in))
}

func (s *splitter) unreadLine(row []byte) { s.held = row }

// isMarker reports whether a line starts with the marker, followed by white space or nothing.
func isMarker(row []byte, marker string) bool {
	return len(row) >= len(marker) && string(row[:len(marker)]) == marker && (len(row) == len(marker) || isBlank(row[len(marker)]))
}

func isBlank(b byte) bool { return b == ' ' || b == '\t' || b == '\r' || b == '\n' }

// hasContent reports whether a line is more than white space, a comment, a
// directive or a bare marker.
func hasContent(row []byte) bool {
	if isMarker(row, "---") {
		row = row[len("---"):]
	}
	row = bytes.TrimSpace(row)
	return len(row) > 0 && row[0] != '#' && row[0] != '%'
}
