package checkout

import "testing"

func TestRepository_NameOfURLWithoutPathHasNoPassword(t *testing.T) {
	r := Repository{URL: "https://user:secret@example.com"}
	if got, want := r.name(), "example.com"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
