package manifest

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// keyLength is up to where a key is read here; the library's limit is 1024.
const keyLength = 1000

// What a byte may be in a text; most are none of it.
const (
	rare    = 1 << iota // no printable one of ASCII, nor a tab or the end of a line
	escaped             // in JSON, by encoding/json
	parting             // may end an unquoted text
)

var kinds = func() (of [256]uint8) {
	for b := range of {
		if (b < ' ' || b > '~') && b != '\n' && b != '\t' {
			of[b] = rare
		}
	}
	for _, b := range "\"\\\t<>&" {
		of[b] = escaped
	}
	of['#'], of[':'] = parting, parting
	return of
}()

// kindsIn are those of all bytes of a text together.
func kindsIn(text []byte) (all uint8) {
	for _, b := range text {
		all |= kinds[b]
	}
	return all
}

// cutKey divides a line at the colon of its key. A key that might be no string, or is
// quoted, is none here.
func cutKey(line []byte) (key, value []byte, ok bool) {
	at := 0
	for {
		colon := bytes.IndexByte(line[at:], ':')
		if colon < 0 {
			return nil, nil, false
		}
		if at += colon + 1; at == len(line) || line[at] == ' ' {
			break
		}
	}
	key = line[:at-1]
	ok = len(key) > 0 && len(key) < keyLength && key[len(key)-1] != ' ' && isText(key)
	return key, unindented(line[at:]), ok
}

// isText says that what stands unquoted can be nothing but a string that ends with its
// line: no number, no boolean, no other form of YAML.
func isText(text []byte) bool {
	first := text[0]
	letter := 'a' <= first|0x20 && first|0x20 <= 'z'
	digit := '0' <= first && first <= '9'
	if !letter && !digit && first != '/' && first != '_' && first < utf8.RuneSelf {
		return false
	}
	if len(text) <= len("false") && letter && isWord(text) || digit && !hasLetter(text) {
		return false
	}
	return kindsIn(text)&parting == 0 || !bytes.Contains(text, []byte(" #")) && !bytes.Contains(text, []byte(": ")) && text[len(text)-1] != ':'
}

// isWord knows what YAML 1.1 takes for a boolean or null, in any case, among texts of five bytes at most.
func isWord(text []byte) bool {
	var lower [len("false")]byte
	for i, b := range text {
		lower[i] = b | 0x20 // of what is no letter it makes none
	}
	switch string(lower[:len(text)]) {
	case "y", "n", "yes", "no", "on", "off", "true", "false", "null":
		return true
	}
	return false
}

// hasLetter says whether there is a letter that no number has, in no base.
func hasLetter(text []byte) bool {
	return slices.ContainsFunc(text, func(b byte) bool {
		lower := b | 0x20
		return 'g' <= lower && lower <= 'z' && lower != 'o' && lower != 'x'
	})
}

// scalar writes a value that begins on the line of its key or dash. What its look does not
// settle is the library's to read, by itself. Should the value go on, the next line is
// indented by more, which no caller takes.
func (p *plainText) scalar(text []byte, indent int) bool {
	if text[0] == '|' || text[0] == '>' {
		return p.literal(text, indent)
	}
	if text[0] == '\t' || !p.simple(text) && !p.library(text) {
		return false
	}
	p.advance()
	return true
}

// tabbed says whether a text has a tab, which is space at some places and text at others.
func (p *plainText) tabbed(text []byte) bool { return p.tabs && bytes.IndexByte(text, '\t') >= 0 }

func (p *plainText) simple(text []byte) bool {
	last := len(text) - 1
	switch {
	case p.tabbed(text):
		return false
	case text[0] == '"' && last > 0 && text[last] == '"' && bytes.IndexByte(text[1:last], '"') < 0 && bytes.IndexByte(text, '\\') < 0,
		text[0] == '\'' && last > 0 && text[last] == '\'' && bytes.IndexByte(text[1:last], '\'') < 0:
		p.out = appendString(p.out, text[1:last])
	case isText(text):
		p.out = appendString(p.out, text)
	case isCount(text), string(text) == "true", string(text) == "false", string(text) == "{}", string(text) == "[]":
		p.out = append(p.out, text...)
	default:
		return false
	}
	return true
}

// isCount says whether it is a whole number as JSON writes it, of at most 18 digits.
func isCount(text []byte) bool {
	return len(text) <= 18 && (text[0] != '0' || len(text) == 1) &&
		!slices.ContainsFunc(text, func(b byte) bool { return b < '0' || b > '9' })
}

// library has the value of a key read by the library.
func (p *plainText) library(value []byte) bool {
	text := append([]byte("k: "), value...)
	json, err := bounded.YAMLToJSONStrict(text) // a field that stands twice is told of elsewhere
	field, found := bytes.CutPrefix(json, []byte(`{"k":`))
	if err != nil || !found {
		return false
	}
	p.out = append(p.out, field[:len(field)-1]...)
	return true
}

// literal is text in lines of its own, which are all that are indented by more. A digit
// after the sign would count from where the key stands.
func (p *plainText) literal(sign []byte, indent int) bool {
	if bytes.ContainsAny(sign, "0123456789") {
		return false
	}
	end := 0
	for end < len(p.rest) {
		row := p.rest[end:]
		if newline := bytes.IndexByte(row, '\n'); newline >= 0 {
			row = row[:newline+1]
		} else {
			return false // whether a last line ends counts
		}
		if content := bytes.TrimLeft(row, " "); content[0] != '\n' && len(row)-len(content) <= indent {
			break
		}
		end += len(row)
	}
	block := p.rest[:end]
	p.rest = p.rest[end:]
	if !p.lines(sign, block) && !p.library(append(append(bytes.Clone(sign), '\n'), block...)) {
		return false
	}
	p.advance()
	return true
}

// lines writes a block that is kept as it is, but for its indentation, that of its first
// line, and the empty lines at its end.
func (p *plainText) lines(sign, block []byte) bool {
	strip := string(sign) == "|-"
	if !strip && string(sign) != "|" {
		return false
	}
	block = bytes.TrimRight(block, "\n")
	indent := len(block) - len(bytes.TrimLeft(block, " "))
	if indent == len(block) || block[indent] == '\n' || block[indent] == '\t' {
		return false
	}
	before := len(p.out)
	p.out = append(p.out, '"')
	for row := range bytes.SplitSeq(block, []byte("\n")) {
		if len(row) > 0 && (len(row) <= indent || len(bytes.TrimLeft(row[:indent], " ")) > 0 || len(bytes.TrimLeft(row, " ")) == 0) {
			p.out = p.out[:before]
			return false
		}
		p.out = append(appendText(p.out, row[min(indent, len(row)):]), `\n`...)
	}
	if strip {
		p.out = p.out[:len(p.out)-len(`\n`)]
	}
	p.out = append(p.out, '"')
	return true
}

// appendString writes a string as encoding/json does, of which the library makes use.
func appendString(out, text []byte) []byte {
	return append(appendText(append(out, '"'), text), '"')
}

// appendText writes what stands between the quotes.
func appendText(out, text []byte) []byte {
	if kindsIn(text)&escaped == 0 {
		return append(out, text...)
	}
	written := 0
	for i, b := range text {
		switch b {
		case '"', '\\':
			out = append(append(out, text[written:i]...), '\\', b)
		case '\t':
			out = append(append(out, text[written:i]...), `\t`...)
		case '<', '>', '&':
			out = append(append(out, text[written:i]...), `\u00`...)
			out = append(out, "0123456789abcdef"[b>>4], "0123456789abcdef"[b&15])
		default:
			continue
		}
		written = i + 1
	}
	return append(out, text[written:]...)
}
