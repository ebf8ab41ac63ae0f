package manifest

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"unicode"
)

// Ahead gives the objects of some kinds that a stream may hold, wherever they stand in it, and
// reads no other: it looks for the kinds' names after the word kind. Objects of other kinds may be
// among them, and one that is written in an odd way may be missing: who goes by them reads
// the stream as well, and holds against them what comes. Their places are not the stream's.
// Of an io.SectionReader two halves are looked through at once: the first answer waits for this.
func Ahead(in io.Reader, kinds map[string]bool, options ...Option) ([]Document, error) {
	first := &ahead{kinds: kinds, options: options, left: aheadMost}
	file, _ := in.(*io.SectionReader)
	half := middle(file)
	if half == 0 {
		err := first.read(in)
		return first.found, err
	}
	first.left /= 2
	second, failed := new(*first), make(chan error)
	go func() { failed <- second.read(io.NewSectionReader(file, half, file.Size()-half)) }()
	err := cmp.Or(first.read(io.NewSectionReader(file, 0, half)), <-failed)
	return append(first.found, second.found...), err
}

// middle is where a document begins near that of a file; 0 for nowhere.
func middle(file *io.SectionReader) int64 {
	if file == nil {
		return 0
	}
	text := make([]byte, 64<<10)
	read, _ := file.ReadAt(text, file.Size()/2) // an error is met again
	if at := nextDocument(text[:read]); at+len("---") < read {
		return file.Size()/2 + int64(at)
	}
	return 0
}

func (a *ahead) read(in io.Reader) error {
	buffer := make([]byte, aheadAtOnce)
	held := 0
	for {
		read, err := io.ReadFull(in, buffer[held:])
		ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !ended {
			return err
		}
		text := buffer[:held+read]
		if ended {
			return a.look(text)
		}
		whole := lastDocument(text, len(text)-1)
		if whole == 0 {
			return ErrTooMuchAhead
		}
		if err := a.look(text[:whole]); err != nil {
			return err
		}
		held = copy(buffer, text[whole:])
	}
}

// ErrTooMuchAhead says that a stream has to be read in its order: a document is larger than what
// is looked through at once, or most of them would be read twice.
var ErrTooMuchAhead = errors.New("too much of the stream counts")

const (
	aheadAtOnce = 1 << 20
	// aheadMost is how many bytes may be read twice.
	aheadMost = 16 << 20
	// around is how far from the word kind the name of one may stand.
	around = 100
)

type ahead struct {
	kinds   map[string]bool
	options []Option
	found   []Document
	left    int // bytes that may be read
}

// look reads those of whole documents that mention a kind.
func (a *ahead) look(text []byte) error {
	for from := 0; ; {
		at := bytes.Index(text[from:], []byte("kind"))
		if at < 0 {
			return nil
		}
		if from += at + len("kind"); !a.mentions(text[from:]) {
			continue
		}
		start, end := lastDocument(text, from), from+nextDocument(text[from:])
		if a.left -= end - start; a.left < 0 {
			return ErrTooMuchAhead
		}
		documents, err := Read("", bytes.NewReader(text[start:end]), a.options...)
		if err != nil {
			return err
		}
		a.found = append(a.found, documents...)
		from = end
	}
}

// mentions says whether one of the kinds follows: at once, or among what may stand around it.
func (a *ahead) mentions(after []byte) bool {
	if rest, ok := bytes.CutPrefix(after, []byte(": ")); ok {
		line, _, _ := bytes.Cut(rest[:min(len(rest), around)], []byte("\n"))
		if line = bytes.TrimRight(line, " \r"); len(line) > 0 && len(line) < around && !bytes.ContainsFunc(line, func(r rune) bool { return !unicode.IsLetter(r) }) {
			return a.kinds[string(line)]
		}
	}
	after = after[:min(len(after), around)]
	for kind := range a.kinds {
		if bytes.Contains(after, []byte(kind)) {
			return true
		}
	}
	return false
}

// lastDocument is where the last document of a text begins that does so before a place; 0 for
// the first.
func lastDocument(text []byte, before int) int {
	for before > 0 {
		before = bytes.LastIndex(text[:before], []byte("\n---"))
		if before >= 0 && isMarker(text[before+1:], "---") {
			return before + 1
		}
	}
	return 0
}

// nextDocument is where the next document begins, or the text ends.
func nextDocument(text []byte) int {
	for from := 0; ; {
		at := bytes.Index(text[from:], []byte("\n---"))
		if at < 0 {
			return len(text)
		}
		if from += at + 1; isMarker(text[from:], "---") {
			return from
		}
	}
}
