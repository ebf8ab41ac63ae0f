package main

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// drain has callers close their connections before the server ends. The API server calls a Service
// over HTTP/1.1 and keeps its connections, also to a replica whose endpoint is gone. A review that
// it sends just as the server closes one is lost, and no client sends a POST again.
type drain struct {
	begun atomic.Bool
	heard atomic.Bool // a request, since the last beat
	open  sync.Map    // net.Conn to *caller
}

// A drain looks at the connections once a beat, until there is none and nobody has asked, or
// longestDrain is over.
const (
	beat         = 250 * time.Millisecond
	longestDrain = 3 * time.Second
)

// goodbye is said on an idle connection. A client that has not asked closes it (RFC 9112, 9.2);
// one whose request is on its way takes it for an interim answer (RFC 9110, 15.2), and gets its own.
const goodbye = "HTTP/1.1 100 Continue\r\n\r\n"

// caller is one connection.
type caller struct {
	mu     sync.Mutex
	busy   bool
	rested bool // since the last look

	dismissed sync.Once
}

// follow is the ConnState of the server.
func (d *drain) follow(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		d.open.Store(conn, &caller{})
	case http.StateClosed, http.StateHijacked:
		d.open.Delete(conn)
	default:
		if known, ok := d.open.Load(conn); ok {
			known.(*caller).used(state == http.StateActive)
		}
	}
}

func (c *caller) used(busy bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy, c.rested = busy, false
}

// closing has each answer end its connection once the drain has begun.
func (d *drain) closing(hook http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if d.begun.Load() {
			d.heard.Store(true)
			w.Header().Set("Connection", "close")
		}
		hook.ServeHTTP(w, r)
	})
}

// run drains, and counts the connections that their callers have not closed.
func (d *drain) run() (left int) {
	d.begun.Store(true)
	for range longestDrain / beat {
		for conn, c := range d.open.Range {
			c.(*caller).dismissed.Do(func() { go d.dismiss(conn.(*tls.Conn), c.(*caller)) })
		}
		time.Sleep(beat)
		if left = d.count(); !d.heard.Swap(false) && left == 0 {
			break
		}
	}
	return left
}

func (d *drain) count() (n int) {
	for range d.open.Range {
		n++
	}
	return n
}

// dismiss says goodbye to a caller that has rested for a whole beat since its handshake: a connection
// that was made just now is about to be used. HTTP/2 has a goodbye of its own, which Shutdown says.
func (d *drain) dismiss(conn *tls.Conn, c *caller) {
	if conn.Handshake() != nil || conn.ConnectionState().NegotiatedProtocol == "h2" {
		d.open.Delete(conn)
	}
	for _, open := d.open.Load(conn); open && !c.told(conn); _, open = d.open.Load(conn) {
		time.Sleep(beat)
	}
}

// told says goodbye if the caller has rested since the last look. No answer begins meanwhile.
func (c *caller) told(conn io.Writer) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.rested {
		c.rested = !c.busy
		return false
	}
	_, _ = io.WriteString(conn, goodbye) // if not, the caller is gone
	return true
}
