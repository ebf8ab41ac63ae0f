package main

import (
	"bufio"
	"crypto/tls"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// The worst moment for a review: it is sent just as the server gives up its connection.
func TestAReviewThatCrossesTheEndOfItsConnectionIsAnswered(t *testing.T) {
	for name, used := range map[string]bool{"idle": true, "dialled and never used": false} {
		t.Run(name, func(t *testing.T) {
			p := open(t)
			at, _ := url.Parse(p.url)
			conn, err := tls.Dial("tcp", at.Host, p.known(t))
			if err != nil {
				t.Fatal(err)
			}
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
	at, _ := url.Parse(p.url)
	conn, err := tls.Dial("tcp", at.Host, p.known(t))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if left := p.drain.run(); left != 1 {
		t.Errorf("%d connections are left, want 1", left)
	}
}
