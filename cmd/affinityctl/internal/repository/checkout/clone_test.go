package checkout

import "testing"

func TestWithoutCredentials(t *testing.T) {
	for _, tt := range []struct{ address, want string }{
		{"https://user:secret@example.com/repo", "https://example.com/repo"},
		{"https://token@example.com/repo@v1", "https://example.com/repo@v1"},
		{"https://user:se@cret@example.com/repo", "https://example.com/repo"},
		{"ssh://git:secret@example.com:22/repo", "ssh://git@example.com:22/repo"},

		// These do not parse as URLs.
		{"https://user:100%secret@example.com/repo", "https://example.com/repo"},
		{"https://user:se/cr#et@example.com/repo", "https://example.com/repo"},
		{"https://user:secret@${HOST}/repo", "https://${HOST}/repo"},
		{"ssh://git:secret@example.com:owner/repo", "ssh://git@example.com:owner/repo"},

		// These have no credentials.
		{"ssh://git@example.com/repo", "ssh://git@example.com/repo"},
		{"git@example.com:owner/repo", "git@example.com:owner/repo"},
		{"oci://example.com/chart@sha256:0a", "oci://example.com/chart@sha256:0a"},
		{"https://${HOST}/repo", "https://${HOST}/repo"},
	} {
		if got := WithoutCredentials(tt.address); got != tt.want {
			t.Errorf("WithoutCredentials(%q) = %q, want %q", tt.address, got, tt.want)
		}
	}
}

func TestRepository_NameOfURLWithoutPathHasNoPassword(t *testing.T) {
	r := Repository{URL: "https://user:secret@example.com"}
	if got, want := r.name(), "example.com"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
