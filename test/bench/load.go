package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
)

// target is a server under load, with clients that reuse their connections.
type target struct {
	name    string
	url     string
	clients []*http.Client
	pid     int // server process ID; 0 if unknown
	samples []sample
}

// sample holds the measurements of one server in one round.
type sample struct {
	rate     float64 // reviews per second
	p50, p99 time.Duration
	cpuTime  time.Duration // CPU time per review
}

// clientSetup describes the clients that send reviews. The API server calls a Service over
// HTTP/1.1, with one connection per in-flight review. It calls a loopback URL over HTTP/2, with one
// connection for all reviews. Source: k8s.io/apiserver, pkg/util/webhook/client.go.
type clientSetup struct {
	clients, connections int
	protocol             string
}

const http1, http2 = "HTTP/1.1", "HTTP/2"

func newTarget(name, url string, ca []byte, c clientSetup) *target {
	t := &target{name: name, url: url + reviewPath}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(ca)
	for i := range c.clients {
		if i >= c.connections {
			t.clients = append(t.clients, t.clients[i%c.connections])
			continue
		}
		t.clients = append(t.clients, &http.Client{Transport: &http.Transport{
			TLSClientConfig:   &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12},
			ForceAttemptHTTP2: c.protocol == http2,
		}})
	}
	return t
}

// load sends body repeatedly from every client for the given duration and records a sample.
func (t *target) load(ctx context.Context, body []byte, each time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	took := make([][]time.Duration, len(t.clients))
	start, ran := time.Now(), processCPUTime(t.pid)
	var wait sync.WaitGroup
	for i, client := range t.clients {
		wait.Go(func() {
			for ctx.Err() == nil && (time.Since(start) < each || len(took[i]) == 0) {
				sent := time.Now()
				if err := t.send(ctx, client, body); err != nil {
					cancel(err)
					return
				}
				took[i] = append(took[i], time.Since(sent))
			}
		})
	}
	wait.Wait()
	if err := context.Cause(ctx); err != nil {
		return err
	}
	lasted, all := time.Since(start), slices.Concat(took...)
	slices.Sort(all)
	t.samples = append(t.samples, sample{
		rate: float64(len(all)) / lasted.Seconds(), p50: all[len(all)/2], p99: all[len(all)*99/100],
		cpuTime: (processCPUTime(t.pid) - ran) / time.Duration(len(all)),
	})
	return nil
}

func (t *target) send(ctx context.Context, client *http.Client, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, t.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK || !bytes.Contains(answer, []byte(`"allowed":true`)) {
		return fmt.Errorf("%s did not admit the Pod: HTTP %d: %s", t.name, response.StatusCode, answer)
	}
	return nil
}

// ratioTo returns the median, over all rounds, of this target's measurement divided by the other's.
// Samples of one round are adjacent in time, so background load affects both alike.
func (t *target) ratioTo(other *target, measured func(sample) float64) float64 {
	ratios := make([]float64, len(t.samples))
	for i := range t.samples {
		ratios[i] = measured(t.samples[i]) / measured(other.samples[i])
	}
	slices.Sort(ratios)
	return ratios[len(ratios)/2]
}

func rate(t sample) float64    { return t.rate }
func p50(t sample) float64     { return float64(t.p50) }
func p99(t sample) float64     { return float64(t.p99) }
func cpuTime(t sample) float64 { return float64(t.cpuTime) }

// compareAll runs the comparison for every client setup, or only for the one that -clients selects.
func compareAll(ctx context.Context, o options, s servers, body []byte) error {
	cases := []clientSetup{{64, 64, http1}, {1, 1, http1}, {64, 64, http2}, {64, 2, http2}, {1, 1, http2}}
	if o.clients > 0 {
		cases = []clientSetup{{o.clients, o.clients, http1}, {o.clients, o.clients, http2}}
	}
	for _, c := range cases {
		if err := compare(ctx, o, c, s, body); err != nil {
			return err
		}
	}
	return nil
}

// compare loads the servers in alternation and prints the ratios.
func compare(ctx context.Context, o options, c clientSetup, s servers, body []byte) error {
	ours := newTarget("affinity-webhook", s.ours, s.ca, c)
	a := newTarget("controller-runtime's stock webhook", s.stock, s.ca, c)
	b := newTarget("a bare handler", s.bare, s.ca, c)
	all := []*target{ours, a, b}
	for _, name := range slices.Sorted(maps.Keys(s.variants)) {
		all = append(all, newTarget(name, s.variants[name], s.ca, c))
	}
	ours.pid, a.pid, b.pid = s.pids[s.ours], s.pids[s.stock], s.pids[s.bare]
	for _, t := range all { // warm up connections and caches
		if err := t.load(ctx, body, o.each/2); err != nil {
			return err
		}
		t.samples = nil
	}
	for range o.rounds {
		for _, t := range all {
			if err := t.load(ctx, body, o.each); err != nil {
				return err
			}
		}
	}
	fmt.Printf("warm review of a %d-byte AdmissionReview, %d clients over %d connections (%s), medians of %d rounds\n",
		len(body), c.clients, c.connections, c.protocol, o.rounds)
	fmt.Printf("  throughput  %.2f of (a) %s, %.2f of (b) %s\n", ours.ratioTo(a, rate), a.name, ours.ratioTo(b, rate), b.name)
	fmt.Printf("  p50         %.2f of (a)'s, %.2f of (b)'s\n", ours.ratioTo(a, p50), ours.ratioTo(b, p50))
	fmt.Printf("  p99         %.2f of (a)'s, %.2f of (b)'s\n", ours.ratioTo(a, p99), ours.ratioTo(b, p99))
	if ours.pid != 0 {
		fmt.Printf("  CPU time    %.2f of (a)'s, %.2f of (b)'s\n", ours.ratioTo(a, cpuTime), ours.ratioTo(b, cpuTime))
	}
	fmt.Printf("  throughput of (a) is %.2f of (b)'s\n", a.ratioTo(b, rate))
	for _, t := range all[3:] {
		fmt.Printf("  %-11s throughput %.2f of ours, p50 %.2f, p99 %.2f\n", t.name, t.ratioTo(ours, rate), t.ratioTo(ours, p50), t.ratioTo(ours, p99))
	}
	return nil
}
