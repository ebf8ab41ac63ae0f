package manifest

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// This file converts the encodings and line ends in which manifests are saved.

// NewTextReader returns a reader of in as UTF-8 with LF or CRLF line ends.
//
// Like kubectl, it accepts UTF-8 and UTF-16, drops a leading byte order mark, and replaces invalid
// bytes with U+FFFD. It also accepts UTF-16 without a byte order mark, and CR as a line end.
func NewTextReader(in io.Reader) io.Reader { return &textReader{in: in} }

// textReader detects the encoding on the first read, so that creating it does not block.
type textReader struct{ in, decoded io.Reader }

var errUTF32 = errors.New("the file is encoded as UTF-32; save it as UTF-8 or UTF-16")

func (r *textReader) Read(p []byte) (int, error) {
	if r.decoded == nil {
		decoded, err := newDecodingReader(r.in)
		if err != nil {
			return 0, err
		}
		r.decoded = decoded
	}
	return r.decoded.Read(p)
}

// newDecodingReader detects the encoding from the first four bytes of in, and returns a reader that converts it.
func newDecodingReader(in io.Reader) (io.Reader, error) {
	buffered := bufio.NewReaderSize(in, 64<<10)
	start, err := buffered.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}

	isUTF32 := bytes.HasPrefix(start, []byte("\xff\xfe\x00\x00")) || bytes.HasPrefix(start, []byte("\x00\x00\xfe\xff"))
	if isUTF32 {
		return nil, errUTF32
	}

	// A manifest starts with ASCII characters, so in UTF-16 every second byte is zero.
	encoding := unicode.UTF8
	switch {
	case len(start) == 4 && start[0] != 0 && start[1] == 0 && start[3] == 0:
		encoding = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case len(start) == 4 && start[0] == 0 && start[1] != 0 && start[2] == 0:
		encoding = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}

	decoder := unicode.BOMOverride(encoding.NewDecoder()) // a byte order mark takes precedence
	return lineEndReader{bufio.NewReader(transform.NewReader(buffered, decoder))}, nil
}

// lineEndReader replaces each CR that no LF follows with LF.
type lineEndReader struct{ in *bufio.Reader }

func (r lineEndReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)

	rest := p[:n]
	for {
		at := bytes.IndexByte(rest, '\r')
		if at < 0 {
			return n, err
		}

		// If the CR is the last byte read, an LF may still follow. Peek reports an error such as io.EOF only once,
		// so it becomes the error of this Read.
		next := rest[at+1:]
		if len(next) == 0 && err == nil {
			next, err = r.in.Peek(1)
		}
		if len(next) == 0 || next[0] != '\n' {
			rest[at] = '\n'
		}
		rest = rest[at+1:]
	}
}
