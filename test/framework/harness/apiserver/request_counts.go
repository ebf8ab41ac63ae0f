package apiserver

// This file lets tests ask how many requests the fake API server has received.

// RequestCount returns the number of requests for a path.
func (s *Server) RequestCount(path string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.asked[path]
}

// Reads returns the number of requests, not counting /api, /apis and /readyz.
func (s *Server) Reads() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	total := 0
	for path, count := range s.asked {
		if path != "/api" && path != "/apis" && path != "/readyz" {
			total += count
		}
	}
	return total
}

// Largest returns the number of items in the largest list response so far.
func (s *Server) Largest() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.largest
}
