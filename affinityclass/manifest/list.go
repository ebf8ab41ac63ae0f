package manifest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// large is from how many bytes on a List is cut into its items as it is read. Below
// it a document is read as a whole, so that aliases may lead from item to item.
const large = 1 << 20

// list is a List that is being cut: in YAML in the form in which kubectl prints it,
// items: at the first column and each item from a dash on, in JSON in any.
type list struct {
	dash int // the column of the dashes
	// What its items take from it, where it says so before them.
	apiVersion, itemKind string

	head, tail []byte // what stands before and after the items
	line       int    // where it begins
	ended      bool   // no item follows

	json *jsonItems // of a List in JSON, instead of the above
}

// itemsRow is the row before the items.
var itemsRow = regexp.MustCompile(`(?m)^items:[ \t\r]*\n`)

// cut makes the text, which begins at the line, the beginning of a List that is cut;
// false when it is none.
func (s *splitter) cut(text []byte, line int) bool {
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return s.cutJSON(text, line)
	}
	at := itemsRow.FindIndex(text)
	if at == nil || s.glued {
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
	outer := list{dash: bytes.IndexByte(firstContent(items), '-'), head: before, line: line}
	if outer.dash < 0 || !outer.starts(firstContent(items)) || !outer.named(h.APIVersion, h.Kind) {
		return false
	}
	s.list = &outer
	s.line = line + bytes.Count(before, []byte("\n"))
	s.again(items)
	return true
}

// named takes what the list says before its items; false when its kind is no list's.
func (l *list) named(apiVersion, kind string) bool {
	item, isList := itemKind(kind)
	l.apiVersion, l.itemKind = apiVersion, item
	return isList || kind == ""
}

// firstContent is the first row that holds anything.
func firstContent(text []byte) []byte {
	for row := range bytes.Lines(text) {
		if holdsContent(row) {
			return row
		}
	}
	return nil
}

// starts says whether an item starts with the row.
func (l *list) starts(row []byte) bool {
	if len(row) <= l.dash+1 || row[l.dash] != '-' || len(bytes.TrimLeft(row[:l.dash], " ")) > 0 {
		return false
	}
	return bytes.IndexByte([]byte(" \t\r\n"), row[l.dash+1]) >= 0
}

// ends says whether the row stands after the items: it begins at the first column.
func (l *list) ends(row []byte) bool {
	return !l.starts(row) && bytes.IndexByte([]byte(" \t\r\n#"), row[0]) < 0
}

// item is the text of an item as a document: without its dash.
func (l *list) item(text []byte, line int) piece {
	text[l.dash] = ' '
	return piece{text: text, line: line, list: l}
}

// nextItem gives the next item and, after the last, what remains of the List.
func (s *splitter) nextItem() (piece, error) {
	if s.list.json != nil {
		return s.nextJSON()
	}
	var text []byte
	line := 0
	for !s.list.ended {
		row, err := s.row()
		if err != nil && len(row) == 0 {
			if s.list.ended = true; errors.Is(err, io.EOF) {
				break
			}
			return piece{line: s.line}, err
		}
		switch {
		case isMarker(row, "---") || isMarker(row, "..."):
			s.hold(row)
			s.list.ended = true
		case len(s.list.tail) > 0 || s.list.ends(row):
			s.list.tail = append(s.list.tail, row...)
			if len(text) > 0 {
				return s.list.item(text, line), nil
			}
		case s.list.starts(row) && len(text) > 0:
			s.hold(row)
			return s.list.item(text, line), nil
		case s.list.starts(row):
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

// envelope ends the cutting.
func (s *splitter) envelope() piece {
	l := s.list
	s.list = nil
	text := append(append(append([]byte{}, l.head...), "items: []\n"...), l.tail...)
	return piece{text: text, line: l.line, list: l, envelope: true}
}
