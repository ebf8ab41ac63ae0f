package bounded

import "io"

// This file truncates deeply nested JSON, so that untrusted input stays within a decoder's depth
// limit.

// Layers is the nesting depth that Shallow preserves.
const Layers = 1000

// Shallow filters a stream of JSON values, replacing the contents of every list and object nested
// deeper than Layers with spaces.
//
// JSON decoders, including the API server's, fail at 10,000 levels. An object stored just below
// that limit exceeds it inside a list or a watch event, which would make the rest of the stream
// unreadable.
func Shallow(text io.ReadCloser) io.ReadCloser { return &depthLimiter{ReadCloser: text} }

type depthLimiter struct {
	io.ReadCloser
	depth   int  // number of open lists and objects
	quoted  bool // inside a string
	escaped bool // after a backslash in a string
}

func (s *depthLimiter) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	for i, c := range p[:n] {
		before := s.depth
		s.advance(c)
		// The brackets of the first level beyond Layers stay, so that value becomes an empty one.
		if min(before, s.depth) > Layers {
			p[i] = ' '
		}
	}
	return n, err
}

// advance updates the state with the next byte of the text.
func (s *depthLimiter) advance(c byte) {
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
