package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file splits a large YAML List into its items while reading it, to limit memory use.

// streamListBytes is the size above which a List is split into items while it is read. A smaller
// List is parsed whole, so that YAML aliases can refer across items.
const streamListBytes = 1 << 20

// streamedList is a List that is being split into items. Any JSON List can be split. A YAML List
// must be laid out as kubectl prints it: "items:" in the first column, then a block sequence.
type streamedList struct {
	dash int // the column of the dashes
	// The type that items inherit, if the List declares it before them.
	apiVersion, itemKind string

	head, tail []byte // the text before and after the items
	line       int    // first line
	ended      bool   // all items have been read

	json *jsonItems // set for a JSON List, which does not use dash, head, tail or ended
}

// itemsLine matches the line that introduces the items.
var itemsLine = regexp.MustCompile(`(?m)^items:[ \t\r]*\n`)

// startList starts splitting a List whose beginning is text, at the given line. It returns false if
// the text is not the beginning of a List that can be split.
func (s *splitter) startList(text []byte, line int) bool {
	if first := firstContent(text); bytes.HasPrefix(bytes.TrimSpace(first), []byte("{")) {
		for range firstLine(text) { // skip a document marker and comments
			_, text, _ = bytes.Cut(text, []byte("\n"))
			line++
		}
		return s.startJSONList(text, line)
	}
	at := itemsLine.FindIndex(text)
	if at == nil || s.afterJSONList {
		return false
	}
	before, items := text[:at[0]], text[at[1]:]
	var h struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
	}
	if converted, err := bounded.YAMLToJSON(before); err != nil || json.Unmarshal(converted, &h) != nil {
		return false
	}
	outer := streamedList{dash: bytes.IndexByte(firstContent(items), '-'), head: before, line: line}
	if outer.dash < 0 || !outer.startsItem(firstContent(items)) || !outer.setType(h.APIVersion, h.Kind) {
		return false
	}
	s.list = &outer
	s.line = line + bytes.Count(before, []byte("\n"))
	s.unread(items)
	return true
}

// setType records the type declared before the items. It returns false if the kind is not a List.
func (l *streamedList) setType(apiVersion, kind string) bool {
	item, isList := itemKind(kind)
	l.apiVersion, l.itemKind = apiVersion, item
	return isList || kind == ""
}

// firstContent returns the first line that is not blank or a comment.
func firstContent(text []byte) []byte {
	for row := range bytes.Lines(text) {
		if hasContent(row) {
			return row
		}
	}
	return nil
}

// startsItem reports whether the line starts an item.
func (l *streamedList) startsItem(row []byte) bool {
	if len(row) <= l.dash+1 || row[l.dash] != '-' || len(bytes.TrimLeft(row[:l.dash], " ")) > 0 {
		return false
	}
	return bytes.IndexByte([]byte(" \t\r\n"), row[l.dash+1]) >= 0
}

// endsItems reports whether the line follows the items, that is, has other content in the first column.
func (l *streamedList) endsItems(row []byte) bool {
	return !l.startsItem(row) && bytes.IndexByte([]byte(" \t\r\n#"), row[0]) < 0
}

// item turns the text of an item into a document by blanking its dash.
func (l *streamedList) item(text []byte, line int) chunk {
	text[l.dash] = ' '
	return chunk{text: text, line: line, list: l}
}

// nextItem returns the next item or, after the last one, the List's envelope.
func (s *splitter) nextItem() (chunk, error) {
	if s.list.json != nil {
		return s.nextJSON()
	}
	var text []byte
	line := 0
	for !s.list.ended {
		row, err := s.readLine()
		if err != nil && len(row) == 0 {
			if s.list.ended = true; errors.Is(err, io.EOF) {
				break
			}
			return chunk{line: s.line}, err
		}
		switch {
		case len(text)+len(s.list.tail) > MaxObjectBytes || len(row) > MaxObjectBytes:
			return chunk{line: cmp.Or(line, s.line)}, ErrTooLarge
		case isMarker(row, "---") || isMarker(row, "..."):
			s.unreadLine(row)
			s.list.ended = true
		case len(s.list.tail) > 0 || s.list.endsItems(row):
			s.list.tail = append(s.list.tail, row...)
			if len(text) > 0 {
				return s.list.item(text, line), nil
			}
		case s.list.startsItem(row) && len(text) > 0:
			s.unreadLine(row)
			return s.list.item(text, line), nil
		case s.list.startsItem(row):
			text, line = append(text, row...), s.line
		case len(text) > 0:
			text = append(text, row...)
		}
	}
	if len(text) > 0 {
		return s.list.item(text, line), nil
	}
	return s.envelope(), nil
}

// envelope ends the splitting and returns the List without its items.
func (s *splitter) envelope() chunk {
	l := s.list
	s.list = nil
	text := append(append(append([]byte{}, l.head...), "items: []\n"...), l.tail...)
	return chunk{text: text, line: l.line, list: l, envelope: true}
}
