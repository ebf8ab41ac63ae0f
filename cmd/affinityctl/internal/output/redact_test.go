package output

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

func TestRedactText(t *testing.T) {
	for _, tt := range []struct{ text, want string }{
		{"refers to git::https://bot:secret@host/base//web?ref=v1, and", "refers to git::https://host/base//web?ref=v1, and"},
		{"https://host/a?private_token=se.cret&ref=v1&sig=c2U=, and", "https://host/a?private_token=REDACTED&ref=v1&sig=REDACTED, and"},
		{"git@host:repo?token=secret", "git@host:repo?token=REDACTED"},
		{"https://a:secret@one/x,https://secret@two/y", "https://one/x,https://two/y"},

		// Shell and JSON quoting stay intact.
		{`git clone 'https://bot:se'\''cret@host/a?token=secret' 'a b'`, `git clone 'https://host/a?token=REDACTED' 'a b'`},
		{`{"url":"https://host?ref=v1\u0026token=secret","to":"a@b"}`, `{"url":"https://host?ref=v1\u0026token=REDACTED","to":"a@b"}`},
		{`"url: \"https://host?token=secret\""`, `"url: \"https://host?token=REDACTED\""`},
	} {
		if got := redactText(tt.text); got != tt.want {
			t.Errorf("redactText(%q) = %q, want %q", tt.text, got, tt.want)
		}
	}
}

func TestRedactText_KeepsOtherText(t *testing.T) {
	for _, text := range []string{
		"git clone ssh://git@host/repo .charts/repo@v1",
		"oci://host:5000/chart@sha256:0a",
		"oci://{{.registry}}/chart@sha256:0a",
		"https://host/?app={{ .name }}",
		`"https://host:80\nadmin@host"`,
		"did you mean example.com/zone? set zone=a",
	} {
		if got := redactText(text); got != text {
			t.Errorf("redactText(%q) = %q", text, got)
		}
	}
}
