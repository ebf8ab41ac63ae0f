package bounded

import "io"

// Layers is how many lists and objects within one another Shallow leaves as they are.
const Layers = 1000

// Shallow reads JSON, of one value or many, with every list and object below Layers emptied;
// spaces stand for what it held. Readers of JSON end at 10,000 layers, the API server's too: what it
// has just been able to store, nobody can read in a list or an event, nor anything after it.
func Shallow(text io.ReadCloser) io.ReadCloser { return &shallow{ReadCloser: text} }

type shallow struct {
	io.ReadCloser
	depth           int
	quoted, escaped bool
}

func (s *shallow) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	for i, c := range p[:n] {
		before := s.depth
		if s.pass(c); min(before, s.depth) > Layers {
			p[i] = ' '
		}
	}
	return n, err
}

func (s *shallow) pass(c byte) {
	switch {
	case s.escaped:
		s.escaped = false
	case c == '"':
		s.quoted = !s.quoted
	case s.quoted:
		s.escaped = c == '\\'
	case c == '{' || c == '[':
		s.depth++
	case c == '}' || c == ']':
		s.depth--
	}
}
