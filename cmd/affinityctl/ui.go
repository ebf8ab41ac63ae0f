package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/page"
)

type uiOptions struct {
	commonFlags
	holding
	address string
	port    int
	proxied bool
	hosts   []string
	set     []*pflag.Flag // those that the user gave
	say     func(string)
	pace    *pace // nil where the user sets it
}

func newUI() *cobra.Command {
	o := &uiOptions{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Show nodes, classes, applications and previews in a browser",
		Long: `Show in a browser what the other verbs answer: nodes, AffinityClasses, Tenants, releases
with their lineage, denials, previews, drains, and what a change would do. It reads with
your own rights, or with --snapshot files such as what "kubectl get -A -o yaml" prints, and
writes nothing. The page answers on this machine alone, to a browser that has opened the
address that is printed; the token in it is another one each time.

With --behind-proxy it serves many: each request brings its user's own bearer token for the
API server, as an authenticating proxy passes it on, and is answered with the rights of that
user. No other credentials are used then.

Exit codes: 0 it was interrupted, 2 the question was bad, a file cannot be read, or the port
is in use, 4 there is no cluster to read.`,
		Example: `  # the cluster of the kubeconfig
  affinityctl ui

  # a dump
  affinityctl ui --snapshot dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.StringVar(&o.address, "address", "127.0.0.1", "address to answer on; another than this machine's own needs --behind-proxy")
	f.IntVar(&o.port, "port", 0, "port to answer on; any that is free when left out")
	f.BoolVar(&o.proxied, "behind-proxy", false, "answer each request with the bearer token that comes with it, and with nothing else")
	f.StringArrayVar(&o.hosts, "host", nil, "name, with its port if it has one, by which a proxy calls the page; may be repeated; any when left out")
	o.bindFiles(cmd, "snapshot", "", "file or directory to read instead of a cluster; may be repeated")
	o.rules.AddRules(f)
	o.bindConnection(cmd, "ignored: all namespaces are shown that you may read")
	return cmd
}

func (o *uiOptions) run(cmd *cobra.Command) error {
	o.say = teller(cmd.ErrOrStderr())
	cmd.Flags().Visit(func(flag *pflag.Flag) { o.set = append(o.set, flag) })
	of, err := o.subject()
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(o.address, strconv.Itoa(o.port)))
	if errors.Is(err, syscall.EADDRINUSE) {
		err = fmt.Errorf("port %d is in use: name another with --port, or none", o.port)
	}
	if err != nil {
		return err
	}
	defer listener.Close()
	if _, set := os.LookupEnv("GOGC"); !set {
		o.pace = &pace{collector: ofRuntime{}}
		defer debug.SetGCPercent(debug.SetGCPercent(beyondAtRest))
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "Reading %s.\n", of)
	if err := o.hold(cmd); err != nil || cmd.Context().Err() != nil {
		return err
	}
	o.pace.rest()
	at := listener.Addr().String()
	config := page.Config{Source: o, Of: of, Still: len(o.files) > 0, Hosts: o.hosts, Say: o.say}
	opened := fmt.Sprintf("The page answers on %s, with the bearer token of each request.\n", at)
	if !o.proxied {
		_, port, _ := net.SplitHostPort(at)
		config.Token, config.Hosts = rand.Text(), []string{at, "localhost:" + port}
		opened = fmt.Sprintf("The page is at\n  http://%s/?token=%s\nIt reads with your own rights and writes nothing. Ctrl-C ends it.\n", at, config.Token)
	}
	handler := page.New(config)
	page.Open(cmd.Context(), handler)
	fmt.Fprint(cmd.OutOrStdout(), opened)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 2 * time.Minute,
		MaxHeaderBytes: 64 << 10, ErrorLog: log.New(io.Discard, "", 0)}
	context.AfterFunc(cmd.Context(), func() { _ = server.Close() })
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// subject says what is shown, and refuses what could not be, or not safely.
func (o *uiOptions) subject() (string, error) {
	host := net.ParseIP(o.address)
	switch {
	case !o.proxied && (host == nil || !host.IsLoopback()):
		return "", fmt.Errorf("--address %s: the page shows your rights to whoever reaches it, so it answers on a loopback address alone, unless it is --behind-proxy", o.address)
	case o.proxied && *o.APIServer == "":
		return "", errors.New("--behind-proxy needs --server: no kubeconfig is read, whose credentials could be taken for the user's")
	case o.proxied && !strings.HasPrefix(*o.APIServer, "https://"):
		return "", errors.New("--behind-proxy needs a --server with https://: to any other the token of a user is not sent")
	case o.proxied && len(o.files) > 0:
		return "", errors.New("--behind-proxy would show a --snapshot to whoever names any token, since no API server is asked: leave one out")
	case slices.Contains(o.files, "-"):
		return "", errors.New("--snapshot -: name a file")
	case len(o.files) > 0:
		names := make([]string, len(o.files))
		for i, file := range o.files {
			names[i] = filepath.Base(file)
		}
		return strings.Join(names, ", "), feed.Once(o.files...)
	case o.proxied:
		return *o.APIServer, nil
	}
	cluster, err := o.connect()
	if err != nil {
		return "", err
	}
	if raw, err := o.ToRawKubeConfigLoader().RawConfig(); err == nil && *o.Context == "" && raw.CurrentContext != "" {
		return raw.CurrentContext, nil
	}
	if *o.Context != "" {
		return *o.Context, nil
	}
	return cluster.config.Host, nil
}

// teller writes a fault once, until there is another one.
func teller(w io.Writer) func(string) {
	said := make(chan string, 1)
	said <- ""
	return func(fault string) {
		last := <-said
		if fault != last && fault != "" {
			fmt.Fprintf(w, "error: %s\n", output.Line(bounded.Shorten(fault, 1<<10))) // it may repeat what anybody asked
		}
		said <- fault
	}
}
