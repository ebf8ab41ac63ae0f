package httpserver

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/util/cert"
)

func TestClientAuth_ValidateReadsTheCA(t *testing.T) {
	valid, _, err := cert.GenerateSelfSignedCertKey("ca", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	const damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

	for text, isValid := range map[string]bool{string(valid): true, string(valid) + damaged: false, "": false} {
		auth := ClientAuth{CAFile: filepath.Join(t.TempDir(), "ca.crt")}
		if err := os.WriteFile(auth.CAFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := auth.Validate(); (err == nil) != isValid || err != nil && !strings.Contains(err.Error(), auth.CAFile) {
			t.Errorf("got %v for this file, want valid: %t, or an error with its path:\n%s", err, isValid, text)
		}
	}
}
