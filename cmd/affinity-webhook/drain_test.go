package main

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

// The worst moment for a review: it is sent just as the server gives up its connection.
func TestAReviewThatCrossesTheEndOfItsConnectionIsAnswered(t *testing.T) {
	for name, used := range map[string]bool{"idle": true, "dialled and never used": false} {
		t.Run(name, func(t *testing.T) {
			p := open(t)
			conn := p.dial(t)
			defer conn.Close()
			answers := bufio.NewReader(conn)
			if used && post(t, conn, answers) {
				t.Error("a connection is closed before the drain")
			}
			p.stop()
			_, _ = answers.Peek(1) // whatever comes, the caller has not seen it yet
			if !post(t, conn, answers) {
				t.Error("a connection is kept during the drain")
			}
		})
	}
}

// dial connects as somebody who is answered.
func (p *port) dial(t *testing.T) *tls.Conn {
	t.Helper()
	at, _ := url.Parse(p.url)
	conn, err := tls.Dial("tcp", at.Host, p.known(t))
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// post asks on a connection, and says whether the answer closes it.
func post(t *testing.T, conn *tls.Conn, answers *bufio.Reader) (closes bool) {
	t.Helper()
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://webhook/hook", strings.NewReader("{}"))
	if err := request.Write(conn); err != nil {
		t.Fatal(err)
	}
	for {
		response, err := http.ReadResponse(answers, request)
		if err != nil {
			t.Fatalf("the review is lost: %v", err)
		}
		if response.Body.Close(); response.StatusCode == http.StatusOK {
			return response.Close
		}
	}
}

func TestTheClientOfTheAPIServerClosesItsConnectionsItself(t *testing.T) {
	for name, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2": true} {
		t.Run(name, func(t *testing.T) {
			p := open(t)
			client := &http.Client{Transport: &http.Transport{TLSClientConfig: p.known(t), ForceAttemptHTTP2: http2}}
			response, err := client.Post(p.url, "application/json", strings.NewReader("{}"))
			if err != nil || response.Body.Close() != nil || (response.ProtoMajor == 2) != http2 {
				t.Fatal(response, err)
			}
			if left := p.drain.run(); left > 0 {
				t.Errorf("%d connections outlast the drain", left)
			}
		})
	}
}

func TestADrainEndsBesideACallerThatStays(t *testing.T) {
	p := open(t)
	conn := p.dial(t)
	defer conn.Close()
	if left := p.drain.run(); left != 1 {
		t.Errorf("%d connections are left, want 1", left)
	}
}

// Each answer closes its connection, so there may be none between two reviews.
func TestADrainLastsWhileCallersAreSentAway(t *testing.T) {
	for asks, lasts := range map[time.Duration]time.Duration{0: beat, 4 * beat: 5 * beat, time.Minute: longestDrain} {
		synctest.Test(t, func(t *testing.T) {
			d, began, lasted := &drain{}, time.Now(), make(chan time.Duration, 1)
			go func() { d.run(); lasted <- time.Since(began) }()
			for time.Sleep(beat / 2); time.Since(began) < asks; time.Sleep(beat) {
				d.closing(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", nil))
			}
			if got := <-lasted; got != lasts {
				t.Errorf("asked for %v, it lasts %v, want %v", asks, got, lasts)
			}
		})
	}
}

// A client tries no request again on a connection that it has just made.
func TestNoGoodbyeFollowsASlowHandshakeAtOnce(t *testing.T) {
	p := open(t)
	at, _ := url.Parse(p.url)
	plain, err := net.Dial("tcp", at.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	config := p.known(t)
	config.ServerName = at.Hostname()
	p.stop()
	time.Sleep(3 * beat)
	began := time.Now()
	_, _ = tls.Client(plain, config).Read(make([]byte, 1))
	if after := time.Since(began); after < beat {
		t.Errorf("it is told to go after %v", after)
	}
}
