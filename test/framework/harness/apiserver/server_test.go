package apiserver

import "testing"

func TestNew_NeverReusesAnAddress(t *testing.T) {
	seen := map[string]bool{}
	for range 1000 {
		s := New(t, "")
		s.Close()
		if seen[s.URL] {
			t.Fatalf("two servers had the address %s", s.URL)
		}
		seen[s.URL] = true
	}
}
