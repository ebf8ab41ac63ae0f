package webhook_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
)

// discardWriter is a ResponseWriter that discards the response.
type discardWriter http.Header

func (t discardWriter) Header() http.Header          { return http.Header(t) }
func (discardWriter) Write(text []byte) (int, error) { return len(text), nil }
func (discardWriter) WriteHeader(int)                {}

// BenchmarkReview measures a review without the network. Like an HTTP/2 request, each runs in a new
// goroutine whose stack has to grow.
func BenchmarkReview(b *testing.B) {
	h := webhook.ValidatePod(newServer(releaseInDC1).config, policy.Deny)
	body := []byte(strings.Replace(compliantPod(), `"image":"i"`, `"image":"i","env":[`+strings.Repeat(`{"name":"DATABASE_HOST","value":"db.bench.svc"},`, 40)+`{}]`, 1))
	done := make(chan struct{})
	b.ReportAllocs()
	for b.Loop() {
		r, err := http.NewRequest(http.MethodPost, "/", nil)
		if err != nil {
			b.Fatal(err)
		}
		r.Body, r.ContentLength, r.ProtoMajor = io.NopCloser(bytes.NewReader(body)), int64(len(body)), 2
		r.Header.Set("Content-Type", "application/json")
		go func() {
			h.ServeHTTP(discardWriter{}, r)
			done <- struct{}{}
		}()
		<-done
	}
}
