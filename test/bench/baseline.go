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
	"strconv"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlwebhook "sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// This file implements the minimal webhook servers that the benchmark compares the real server
// with.

const (
	stock      = "stock"
	bare       = "bare"
	reviewPath = "/validate-pod"
	// patchPath is followed by the name of a file in the certificate directory. The bare server
	// responds with the JSON patch in that file.
	patchPath   = "/patch/"
	patchSuffix = ".patch"
)

// serve runs the server that -serve names until ctx is cancelled.
func serve(ctx context.Context, o options) error {
	ctrl.SetLogger(logr.Discard())
	switch o.baseline {
	case stock:
		return serveStock(ctx, o)
	case bare:
		return serveBare(ctx, o)
	case inMemory:
		return serveMemory(ctx, o)
	}
	return fmt.Errorf("unknown server %q: use stock, bare or memory", o.baseline)
}

func serveStock(ctx context.Context, o options) error {
	host, port, err := net.SplitHostPort(o.address)
	if err != nil {
		return err
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return err
	}
	server := ctrlwebhook.NewServer(ctrlwebhook.Options{Host: host, Port: number, CertDir: o.certs})
	server.Register(reviewPath, &admission.Webhook{Handler: admission.HandlerFunc(
		func(context.Context, admission.Request) admission.Response { return admission.Allowed("") })})
	return server.Start(ctx)
}

func serveBare(ctx context.Context, o options) error {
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
		Addr: o.address, Handler: mux, ReadHeaderTimeout: 10 * time.Second,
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
