package httpserver

import (
	"bufio"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The client sends a request just as the server gives up the connection.
func TestDrain_RequestRacingWithShutdownIsServed(t *testing.T) {
	for name, used := range map[string]bool{"idle": true, "dialled and never used": false} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t)
			conn := s.dial(t)
			defer conn.Close()
			responses := bufio.NewReader(conn)
			if used && post(t, conn, responses) {
				t.Error("a response closed its connection before the drain")
			}
			s.stop()
			_, _ = responses.Peek(1) // wait until the server acts; the client has not seen that yet
			if !post(t, conn, responses) {
				t.Error("a response kept its connection open during the drain")
			}
		})
	}
}

// dial connects as an accepted client.
func (s *testServer) dial(t *testing.T) *tls.Conn {
	t.Helper()
	address, _ := url.Parse(s.url)
	conn, err := tls.Dial("tcp", address.Host, s.trustedClientTLS(t))
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// post sends a request on conn and reports whether the response closes the connection.
func post(t *testing.T, conn *tls.Conn, responses *bufio.Reader) (closes bool) {
	t.Helper()
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://webhook/hook", strings.NewReader("{}"))
	if err := request.Write(conn); err != nil {
		t.Fatal(err)
	}
	for {
		response, err := http.ReadResponse(responses, request)
		if err != nil {
			t.Fatalf("the request was lost: %v", err)
		}
		if response.Body.Close(); response.StatusCode == http.StatusOK {
			return response.Close
		}
	}
}

func TestDrain_GoClientClosesItsConnections(t *testing.T) {
	for name, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2": true} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t)
			client := &http.Client{Transport: &http.Transport{TLSClientConfig: s.trustedClientTLS(t), ForceAttemptHTTP2: http2}}
			response, err := client.Post(s.url, "application/json", strings.NewReader("{}"))
			if err != nil || response.Body.Close() != nil || (response.ProtoMajor == 2) != http2 {
				t.Fatal(response, err)
			}
			if left := s.drainer.drain(); left > 0 {
				t.Errorf("%d connections outlast the drain", left)
			}
		})
	}
}

func TestDrain_GivesUpOnAClientThatStays(t *testing.T) {
	s := startServer(t)
	conn := s.dial(t)
	defer conn.Close()
	if left := s.drainer.drain(); left != 1 {
		t.Errorf("%d connections are left, want 1", left)
	}
}

// During a drain each response closes its connection, so between two requests none may be open.
func TestDrain_ContinuesWhileRequestsArrive(t *testing.T) {
	for requestsFor, want := range map[time.Duration]time.Duration{0: drainInterval, 4 * drainInterval: 5 * drainInterval, time.Minute: drainTimeout} {
		synctest.Test(t, func(t *testing.T) {
			d, start, took := &drainer{}, time.Now(), make(chan time.Duration, 1)
			go func() { d.drain(); took <- time.Since(start) }()
			for time.Sleep(drainInterval / 2); time.Since(start) < requestsFor; time.Sleep(drainInterval) {
				d.closeWhenDraining(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", nil))
			}
			if got := <-took; got != want {
				t.Errorf("with requests for %v, the drain took %v, want %v", requestsFor, got, want)
			}
		})
	}
}

// A client does not retry a request that fails on a new connection.
func TestDrain_WaitsAfterASlowHandshake(t *testing.T) {
	s := startServer(t)
	address, _ := url.Parse(s.url)
	plain, err := net.Dial("tcp", address.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	config := s.trustedClientTLS(t)
	config.ServerName = address.Hostname()
	s.stop()
	time.Sleep(3 * drainInterval)
	start := time.Now()
	_, _ = tls.Client(plain, config).Read(make([]byte, 1))
	if after := time.Since(start); after < drainInterval {
		t.Errorf("the interim response came only %v after the handshake", after)
	}
}
