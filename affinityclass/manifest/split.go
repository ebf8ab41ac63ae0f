package manifest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math"
)

// splitter cuts a stream of YAML into the texts of its documents, and a large List
// into those of its items.
type splitter struct {
	in    *bufio.Reader
	line  int // the number of the line last read
	held  []byte
	large int   // from how many bytes on a List is cut
	list  *list // being cut; nil: none is
	glued bool  // the stream stands at the end of a List in JSON, and no marker has come since
	size  int   // of the document before, which the next is likely to have too
}

func newSplitter(r io.Reader) *splitter {
	return &splitter{in: bufio.NewReaderSize(r, 64<<10), large: large}
}

// piece is the text of a document, or of an item of a List.
type piece struct {
	text []byte
	line int   // that it begins at
	list *list // that it is of; nil: it is a document
	// envelope is what remains of the List without its items.
	envelope bool
	// glued follows a List in JSON without a marker, as only JSON may.
	glued bool
}

// next gives a document that holds more than comments, or a part of one. At the end
// it gives io.EOF.
func (s *splitter) next() (piece, error) {
	if s.list != nil {
		return s.nextItem()
	}
	text := make([]byte, 0, s.size+s.size/8)
	defer func() { s.size = len(text) }()
	line, content, begun, small := 0, false, false, true
	for {
		row, err := s.rowUpTo(s.large)
		if errors.Is(err, bufio.ErrBufferFull) { // as a List is that an API server has written
			if len(text) == 0 && s.cutJSON(row, s.line) {
				return s.nextItem()
			}
			var rest []byte
			rest, err = s.in.ReadBytes('\n')
			row = append(row, rest...)
		}
		if err != nil && len(row) == 0 {
			if content && errors.Is(err, io.EOF) {
				return piece{text: text, line: line, glued: s.glued}, nil
			}
			return piece{line: s.line}, err
		}
		if content && (isMarker(row, "---") || isMarker(row, "...")) {
			s.hold(row)
			return piece{text: text, line: line, glued: s.glued}, nil
		}
		s.glued = s.glued && !isMarker(row, "---") && !isMarker(row, "...")
		if isMarker(row, "...") {
			continue
		}
		if isMarker(row, "---") {
			if begun { // the document before holds nothing
				text, line = text[:0], 0
			}
			begun = true
		}
		if line == 0 {
			line = s.line
		}
		text = append(text, row...)
		content = content || holdsContent(row) || s.glued && len(bytes.Trim(row, " \t\r\n")) > 0
		if small && len(text) > s.large {
			small = false
			if s.cut(text, line) {
				return s.nextItem()
			}
		}
	}
}

// row reads one line with its end, without a byte order mark. It is good until the next.
func (s *splitter) row() ([]byte, error) { return s.rowUpTo(math.MaxInt) }

// rowUpTo is row, but of a line that has more bytes it may give the beginning, with bufio.ErrBufferFull.
func (s *splitter) rowUpTo(most int) ([]byte, error) {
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

// again makes a text that was read already the next of the stream.
func (s *splitter) again(text []byte) {
	s.in = bufio.NewReader(io.MultiReader(bytes.NewReader(text), s.in))
}

func (s *splitter) hold(row []byte) { s.held = row }

// isMarker reports whether a line begins with the marker and ends or goes on
// with white space after it.
func isMarker(row []byte, marker string) bool {
	return len(row) >= len(marker) && string(row[:len(marker)]) == marker && (len(row) == len(marker) || isBlank(row[len(marker)]))
}

func isBlank(b byte) bool { return b == ' ' || b == '\t' || b == '\r' || b == '\n' }

// holdsContent reports whether a line is more than white space, a comment, a
// directive or a bare marker.
func holdsContent(row []byte) bool {
	if isMarker(row, "---") {
		row = row[len("---"):]
	}
	row = bytes.TrimSpace(row)
	return len(row) > 0 && row[0] != '#' && row[0] != '%'
}
