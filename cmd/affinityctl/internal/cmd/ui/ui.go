package ui

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/ui"
)

// Options select where the web UI listens and how it authenticates.
type Options struct {
	Address     string
	Port        int      // 0 for any free port
	BehindProxy bool     // use the bearer token of each request, and no other credentials
	Hosts       []string // with BehindProxy, the accepted Host headers; empty for any
}

// Run serves the web UI until ctx is cancelled. It prints the address to stdout once it is ready.
func Run(ctx context.Context, src *source.Source, o Options, stdout io.Writer) error {
	if err := o.validate(src); err != nil {
		return err
	}
	subject, err := o.pinSource(src)
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", net.JoinHostPort(o.Address, strconv.Itoa(o.Port)))
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("port %d is in use: choose another with --port, or omit the flag to use a free port", o.Port)
	}
	if err != nil {
		return err
	}
	defer listener.Close()

	fmt.Fprintf(src.Stderr, "Reading %s.\n", subject)
	logError := newErrorLogger(src.Stderr)
	backend := ui.NewSourceBackend(src, o.BehindProxy, logError)
	// If the user interrupts the load and it returns no error, stop with status 0 instead of serving.
	if err := backend.Load(ctx); err != nil || ctx.Err() != nil {
		return err
	}

	address := listener.Addr().String()
	config := ui.Config{
		Backend:   backend,
		Subject:   subject,
		Namespace: *src.Namespace,
		Static:    len(src.Files) > 0,
		Hosts:     o.Hosts,
		LogError:  logError,
	}
	banner := fmt.Sprintf("The web UI is listening on %s and uses the bearer token of each request.\n", address)
	if !o.BehindProxy {
		// The UI has the user's credentials, so only a browser that has this URL may use it.
		_, port, _ := net.SplitHostPort(address)
		config.Token = rand.Text()
		config.Root = "/" + strings.ToLower(rand.Text())
		config.Hosts = []string{address, "localhost:" + port}
		query := "token=" + config.Token
		if config.Namespace != "" {
			query += "&namespace=" + url.QueryEscape(config.Namespace)
		}
		banner = fmt.Sprintf("Open the web UI at\n  http://%s%s/?%s\nIt uses your credentials and is read-only. Press Ctrl-C to stop.\n", address, config.Root, query)
	}

	handler := ui.New(config)
	ui.Prefetch(ctx, handler)
	fmt.Fprint(stdout, banner)

	server := &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       time.Minute,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          log.New(io.Discard, "", 0),
	}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// validate rejects the options with which the UI would expose credentials or data, or could not work.
func (o *Options) validate(src *source.Source) error {
	if o.BehindProxy {
		switch {
		case *src.APIServer == "":
			return errors.New("--behind-proxy needs --server: the kubeconfig is not read, so that its credentials are never used for a request")
		case !strings.HasPrefix(*src.APIServer, "https://"):
			return errors.New("--behind-proxy needs a --server with https://: bearer tokens are sent only over TLS")
		case len(src.Files) > 0:
			return errors.New("--behind-proxy cannot be used with --snapshot: without an API server to verify tokens, anyone could read the snapshot")
		}
		return nil
	}

	if host := net.ParseIP(o.Address); host == nil || !host.IsLoopback() {
		return fmt.Errorf("--address %s: the web UI uses your credentials, so it must listen on a loopback address unless --behind-proxy is set", o.Address)
	}
	if slices.Contains(src.Files, "-") {
		return errors.New("--snapshot cannot read standard input; specify a file")
	}
	return nil
}

// pinSource returns the name of the cluster or files, for the page header. Each request reads the kubeconfig again, so
// pinSource selects its current context in src. Otherwise "kubectl config use-context" would change the cluster.
func (o *Options) pinSource(src *source.Source) (string, error) {
	if len(src.Files) > 0 {
		return strings.Join(output.MapSlice(src.Files, filepath.Base), ", "), nil
	}
	if o.BehindProxy {
		return *src.APIServer, nil
	}

	cluster, err := src.Connect()
	if err != nil {
		return "", err
	}
	if raw, err := src.ToRawKubeConfigLoader().RawConfig(); err == nil {
		src.Context = new(cmp.Or(*src.Context, raw.CurrentContext))
	}
	return cmp.Or(*src.Context, cluster.Config.Host), nil
}

// newErrorLogger returns a function that prints errors and skips consecutive duplicates. An empty
// message is not printed, but lets the previous error be printed again. The function is safe for concurrent use.
func newErrorLogger(w io.Writer) func(string) {
	var mu sync.Mutex
	var previous string
	return func(message string) {
		mu.Lock()
		defer mu.Unlock()

		if message != previous && message != "" {
			fmt.Fprintf(w, "error: %s\n", output.Line(bounded.Shorten(message, 1<<10))) // the message can contain untrusted input
		}
		previous = message
	}
}
