package httpserver

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// drainer makes clients close their connections before the server shuts down.
//
// The API server calls a Service over HTTP/1.1 and keeps its idle connections, even to a replica
// that has left the Service's endpoints. If the server closes a connection just as the API server
// sends a request on it, the request is lost and its Pod is denied, because clients do not retry a
// POST.
//
// A preStop delay does not close those connections. So the drainer adds "Connection: close" to every
// response during the drain. That header does not reach an idle connection, which gets interimResponse instead.
type drainer struct {
	draining   atomic.Bool
	sawRequest atomic.Bool // since the last drainInterval
	conns      sync.Map    // net.Conn to *connState
}

// A drain checks the connections every drainInterval. It ends when none is open and no request has
// arrived since the last check, or after drainTimeout.
const (
	drainInterval = 250 * time.Millisecond
	drainTimeout  = 3 * time.Second
)

// interimResponse is written to idle connections. A client with no request outstanding closes the
// connection (RFC 9112, 9.2); Go's client also logs an unsolicited response. A client whose request
// is already on its way reads it as an interim response (RFC 9110, 15.2) and then gets the real
// one.
const interimResponse = "HTTP/1.1 100 Continue\r\n\r\n"

// connState is the state of one client connection.
type connState struct {
	mu      sync.Mutex
	busy    bool // a request is in progress
	wasIdle bool // it was idle at the previous call of sendIfIdle, and has stayed idle

	closeRequested sync.Once // starts askToClose
}

// trackConnection is the http.Server's ConnState callback.
func (d *drainer) trackConnection(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		d.conns.Store(conn, &connState{})
	case http.StateClosed, http.StateHijacked:
		d.conns.Delete(conn)
	default:
		if c, ok := d.conns.Load(conn); ok {
			c.(*connState).setBusy(state == http.StateActive)
		}
	}
}

func (c *connState) setBusy(busy bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy = busy
	c.wasIdle = false
}

// closeWhenDraining adds "Connection: close" to every response once the drain has begun.
func (d *drainer) closeWhenDraining(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if d.draining.Load() {
			d.sawRequest.Store(true)
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

// drain asks all clients to close their connections, and returns how many are still open at the
// end.
func (d *drainer) drain() (left int) {
	d.draining.Store(true)
	for range drainTimeout / drainInterval {
		for conn, value := range d.conns.Range {
			state := value.(*connState)
			// The server has only a TLS listener, so every connection is a *tls.Conn.
			state.closeRequested.Do(func() { go d.askToClose(conn.(*tls.Conn), state) })
		}
		time.Sleep(drainInterval)

		left = d.countConns()
		sawRequest := d.sawRequest.Swap(false)
		if left == 0 && !sawRequest {
			break
		}
	}
	return left
}

func (d *drainer) countConns() (n int) {
	for range d.conns.Range {
		n++
	}
	return n
}

// askToClose sends interimResponse once the connection has been idle for a whole drainInterval
// after its handshake. It waits that long because a new connection is about to be used, and a client
// does not retry a request that fails on a new connection.
//
// The drain stops tracking a connection whose handshake fails, and one that uses HTTP/2, because Shutdown sends
// that GOAWAY.
func (d *drainer) askToClose(conn *tls.Conn, c *connState) {
	if conn.Handshake() != nil || conn.ConnectionState().NegotiatedProtocol == "h2" {
		d.conns.Delete(conn)
		return
	}

	for {
		if _, open := d.conns.Load(conn); !open {
			return
		}
		if c.sendIfIdle(conn) {
			return
		}
		time.Sleep(drainInterval)
	}
}

// sendIfIdle sends interimResponse if the connection has been idle since the previous call, and
// reports whether it did. Holding the lock keeps a real response from starting meanwhile.
func (c *connState) sendIfIdle(conn io.Writer) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.wasIdle {
		c.wasIdle = !c.busy
		return false
	}
	_, _ = io.WriteString(conn, interimResponse) // an error means that the client has already gone
	return true
}
