package manifest

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

// plain turns YAML into JSON as the library does, to the byte and many times faster, where
// the text has the forms that kubectl, Helm and kustomize print: blocks of mappings and
// sequences. Of anything else it says false, and the library has to read it.
func plain(text []byte) (json []byte, ok bool) {
	if !printable(text) {
		return nil, false
	}
	p := &plainText{rest: text, out: make([]byte, 0, len(text)+len(text)/8), tabs: bytes.IndexByte(text, '\t') >= 0}
	p.advance()
	if p.indent == 0 && string(p.line) == "---" {
		p.advance()
	}
	return p.out, p.line != nil && p.node() && p.line == nil
}

// printable says whether a text has no other characters than those that stand for
// themselves, and tabs. Of what Unicode takes for the end of a line, only \n is one here.
func printable(text []byte) bool {
	for i := 0; i < len(text); i++ {
		if kinds[text[i]]&rare == 0 {
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		if size == 1 || r < 0xa0 || r == 0x2028 || r == 0x2029 || r == 0xfeff || r == 0xfffe || r == 0xffff {
			return false
		}
		i += size - 1
	}
	return true
}

// plainText is a text while it is read, line by line.
type plainText struct {
	line   []byte // without what it is indented by, and the blanks at its end; nil after the last
	indent int    // of the line; -1 after the last
	rest   []byte // the lines after it
	out    []byte // JSON so far
	tabs   bool   // there are any
	fields []field
	moved  []byte // room for those that are sorted
	depth  int
}

// field is one of a mapping, and where it stands in what is written.
type field struct {
	key        []byte
	start, end int
}

// deep is how far blocks may be nested here; the library allows more.
const deep = 100

// advance goes to the next line that holds more than a comment.
func (p *plainText) advance() {
	for len(p.rest) > 0 {
		row := p.rest
		if end := bytes.IndexByte(row, '\n'); end >= 0 {
			row, p.rest = row[:end], row[end+1:]
		} else {
			p.rest = nil
		}
		if content := unindented(row); len(content) > 0 && content[0] != '#' {
			if p.line, p.indent = content, len(row)-len(content); content[len(content)-1] == ' ' {
				p.line = bytes.TrimRight(content, " ")
			}
			return
		}
	}
	p.line, p.indent = nil, -1
}

// unindented is bytes.TrimLeft of blanks, which the compiler does not take in.
func unindented(text []byte) []byte {
	at := 0
	for at < len(text) && text[at] == ' ' {
		at++
	}
	return text[at:]
}

// node is the block that begins with the line.
func (p *plainText) node() bool {
	if isDash(p.line) {
		return p.sequence(p.indent)
	}
	return p.mapping(p.indent)
}

func (p *plainText) mapping(indent int) bool {
	if p.depth++; p.depth > deep {
		return false
	}
	before := len(p.fields)
	p.out = append(p.out, '{')
	for p.indent == indent {
		key, value, ok := cutKey(p.line)
		if !ok || p.tabbed(key) {
			return false
		}
		start := len(p.out)
		p.out = append(appendString(p.out, key), ':')
		if !p.value(value, indent) {
			return false
		}
		p.out = append(p.out, ',')
		p.fields = append(p.fields, field{key, start, len(p.out)})
	}
	if p.indent > indent || !p.sort(p.fields[before:]) {
		return false
	}
	p.out[len(p.out)-1] = '}'
	p.fields = p.fields[:before]
	p.depth--
	return true
}

// sort puts the fields that were written last into the order of their keys; false when
// two have one key.
func (p *plainText) sort(fields []field) bool {
	sorted := true
	for i := 1; i < len(fields); i++ {
		sorted = sorted && bytes.Compare(fields[i-1].key, fields[i].key) < 0
	}
	if sorted {
		return true
	}
	start := fields[0].start
	p.moved = append(p.moved[:0], p.out[start:]...)
	slices.SortFunc(fields, func(a, b field) int { return bytes.Compare(a.key, b.key) })
	p.out = p.out[:start]
	for i, f := range fields {
		if i > 0 && bytes.Equal(fields[i-1].key, f.key) {
			return false
		}
		p.out = append(p.out, p.moved[f.start-start:f.end-start]...)
	}
	return true
}

// value is what stands after a key: on its line, or in the lines that follow.
func (p *plainText) value(text []byte, indent int) bool {
	if len(text) > 0 && text[0] != '#' {
		return p.scalar(text, indent)
	}
	p.advance()
	if p.indent == indent && isDash(p.line) {
		return p.sequence(indent)
	}
	return p.below(indent)
}

// below is the block that is indented by more, or null when there is none.
func (p *plainText) below(indent int) bool {
	if p.indent > indent {
		return p.node()
	}
	p.out = append(p.out, "null"...)
	return true
}

func (p *plainText) sequence(indent int) bool {
	if p.depth++; p.depth > deep {
		return false
	}
	p.out = append(p.out, '[')
	for p.indent == indent && isDash(p.line) {
		if !p.item(indent) {
			return false
		}
		p.out = append(p.out, ',')
	}
	p.out[len(p.out)-1] = ']'
	p.depth--
	return p.indent <= indent
}

// item is what stands after a dash, and may be the first line of a block.
func (p *plainText) item(indent int) bool {
	text := unindented(p.line[1:])
	if len(text) == 0 || text[0] == '#' {
		p.advance()
		return p.below(indent)
	}
	if _, _, isKey := cutKey(text); !isKey && !isDash(text) {
		return p.scalar(text, indent)
	}
	p.indent += len(p.line) - len(text)
	p.line = text
	return p.node()
}

func isDash(line []byte) bool {
	return len(line) > 0 && line[0] == '-' && (len(line) == 1 || line[1] == ' ')
}
