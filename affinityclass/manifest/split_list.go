package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file splits a large YAML List into its items while reading it, to limit memory use.
// The splitter calls startList once, and then nextItem for each item. After the last item, nextItem returns the
// envelope, which is the List without its items.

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
	line       int    // the first line of the List
	ended      bool   // all items have been read

	json *jsonItems // set for a JSON List, which does not use dash, head, tail or ended
}

// itemsLine matches the line that introduces the items.
var itemsLine = regexp.MustCompile(`(?m)^items:[ \t\r]*\n`)

// startList starts splitting a List whose beginning is text, at the given line. It returns false if
// the text is not the beginning of a List that can be split.
func (s *splitter) startList(text []byte, line int) bool {
	isJSON := bytes.HasPrefix(bytes.TrimSpace(firstContent(text)), []byte("{"))
	if isJSON {
		linesBeforeContent := firstLine(text) // a document marker and comments
		for range linesBeforeContent {
			_, text, _ = bytes.Cut(text, []byte("\n"))
			line++
		}
		return s.startJSONList(text, line)
	}

	// YAML may not follow JSON without a document marker. Leave such text unsplit, so that the parser rejects it.
	if s.afterJSONList {
		return false
	}
	at := itemsLine.FindIndex(text)
	if at == nil {
		return false
	}
	head := text[:at[0]]
	items := text[at[1]:]

	// The text before the items must be valid by itself, and may declare the List's type.
	var declared struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
	}
	converted, err := bounded.YAMLToJSON(head)
	if err != nil || json.Unmarshal(converted, &declared) != nil {
		return false
	}

	firstItem := firstContent(items)
	list := streamedList{dash: bytes.IndexByte(firstItem, '-'), head: head, line: line}
	if list.dash < 0 || !list.startsItem(firstItem) {
		return false
	}
	if !list.setType(declared.APIVersion, declared.Kind) {
		return false
	}

	s.list = &list
	s.line = line + bytes.Count(head, []byte("\n")) // the line of "items:", which now counts as the last one read
	s.unread(items)
	return true
}

// setType records the type declared before the items. It returns false if the kind is not a List.
// A missing kind is accepted, because kubectl prints the kind after the items.
func (l *streamedList) setType(apiVersion, kind string) bool {
	item, isList := itemKind(kind)
	l.apiVersion = apiVersion
	l.itemKind = item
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

func (l *streamedList) startsItem(row []byte) bool {
	if len(row) <= l.dash+1 || row[l.dash] != '-' {
		return false
	}
	onlySpacesBefore := len(bytes.TrimLeft(row[:l.dash], " ")) == 0
	return onlySpacesBefore && isBlank(row[l.dash+1])
}

// endsItems reports whether the line follows the items, that is, has other content in the first column.
func (l *streamedList) endsItems(row []byte) bool {
	return !l.startsItem(row) && !isBlank(row[0]) && row[0] != '#'
}

// item turns the text of an item into a document by blanking its dash.
func (l *streamedList) item(text []byte, line int) chunk {
	text[l.dash] = ' '
	return chunk{text: text, line: line, list: l}
}

// nextItem returns the next item or, after the last one, the List's envelope.
func (s *splitter) nextItem() (chunk, error) {
	list := s.list
	if list.json != nil {
		return s.nextJSON()
	}

	var text []byte // the item so far
	line := 0       // its first line, or 0 until an item starts
	for !list.ended {
		row, err := s.readLine()
		if err != nil && len(row) == 0 {
			list.ended = true
			if errors.Is(err, io.EOF) {
				break
			}
			return chunk{line: s.line}, err
		}
		if len(text)+len(list.tail) > MaxObjectBytes || len(row) > MaxObjectBytes {
			return chunk{line: cmp.Or(line, s.line)}, ErrTooLarge
		}

		inItem := len(text) > 0
		pastItems := len(list.tail) > 0
		switch {
		case isDocumentMarker(row):
			s.unreadLine(row)
			list.ended = true
		case pastItems || list.endsItems(row): // a field of the List after its items
			list.tail = append(list.tail, row...)
			if inItem {
				return list.item(text, line), nil
			}
		case list.startsItem(row):
			if inItem {
				s.unreadLine(row)
				return list.item(text, line), nil
			}
			text = append(text, row...)
			line = s.line
		case inItem:
			text = append(text, row...)
		}
	}

	if len(text) > 0 {
		return list.item(text, line), nil
	}
	return s.envelope(), nil
}

// envelope ends the splitting and returns the List without its items.
func (s *splitter) envelope() chunk {
	list := s.list
	s.list = nil

	text := slices.Concat(list.head, []byte("items: []\n"), list.tail)
	return chunk{text: text, line: list.line, list: list, envelope: true}
}
