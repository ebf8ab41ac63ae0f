package main

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// This file implements the empty webhooks that the benchmark compares the real server with.

const (
	reviewPath = "/validate-pod"
	// patchPath is followed by the name of a file in the certificate directory. The empty webhook
	// responds with the JSON patch in that file.
	patchPath   = "/patch/"
	patchSuffix = ".patch"
)

// startEmptyWebhooks runs the empty webhooks in a child process, and returns their URL.
func startEmptyWebhooks(ctx context.Context, cp *controlplane.ControlPlane) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	port, err := controlplane.FreePort()
	if err != nil {
		return "", err
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	return "https://" + address, cp.Run(ctx, controlplane.Process{
		Name: "empty-webhooks", Path: self, Args: []string{"-serve", address, "-certs", filepath.Join(cp.Dir(), "serving")},
		Ready: func(context.Context) error {
			conn, err := net.Dial("tcp", address)
			if err != nil {
				return err
			}
			return conn.Close()
		},
	})
}

func serveEmptyWebhooks(ctx context.Context, o options) error {
	mux := http.NewServeMux()
	mux.HandleFunc(reviewPath, allowWith(""))
	patches, err := filepath.Glob(filepath.Join(o.certs, "*"+patchSuffix))
	if err != nil {
		return err
	}
	for _, file := range patches {
		patch, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		mux.HandleFunc(patchPath+filepath.Base(file), allowWith(`,"patchType":"JSONPatch","patch":"`+base64.StdEncoding.EncodeToString(patch)+`"`))
	}
	server := &http.Server{
		Addr: o.serve, Handler: mux, ReadHeaderTimeout: 10 * time.Second,
		TLSConfig: &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2"}},
	}
	context.AfterFunc(ctx, func() { server.Close() })
	err = server.ListenAndServeTLS(filepath.Join(o.certs, "tls.crt"), filepath.Join(o.certs, "tls.key"))
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// allowWith returns a handler that allows every request, with extra members in its response.
func allowWith(members string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { serveAllow(w, r, members) }
}

func serveAllow(w http.ResponseWriter, r *http.Request, members string) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var in struct {
		Request struct {
			UID string `json:"uid"`
		} `json:"request"`
	}
	if err := json.Unmarshal(body, &in); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","response":{"uid":%q,"allowed":true%s}}`, in.Request.UID, members)
}
