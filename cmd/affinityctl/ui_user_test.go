package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestAllAccountsOfATenantHaveOneShareOfThePage(t *testing.T) {
	cluster := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview","status":{"userInfo":{"username":%q}}}`, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	}))
	defer cluster.Close()
	o, ui := &uiOptions{commonFlags: newFlags(), proxied: true}, newUI()
	if err := ui.ParseFlags([]string{"--server=" + cluster.URL, "--insecure-skip-tls-verify", "--cache-dir=" + t.TempDir()}); err != nil {
		t.Fatal(err)
	}
	ui.Flags().Visit(func(flag *pflag.Flag) { o.set = append(o.set, flag) })
	for user, want := range map[string]string{
		"jane": "user jane", "system:serviceaccount:shop:a": "accounts of shop", "system:serviceaccount:tenant-acme-lab:b": "accounts of tenant-acme",
	} {
		if share, err := o.Share(t.Context(), user); share != want || err != nil {
			t.Errorf("%s: %q, %v", user, share, err)
		}
	}
}
