package differential_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// denialLog is a proxy between the API server and the admission server that records which workloads
// had a Pod denied. Events cannot show that, because controllers drop repeated ones.
type denialLog struct {
	url      string
	messages sync.Map // by workload key
	// sinceChange is like messages, but recreatePods does not clear it.
	sinceChange sync.Map
}

func newDenialLog(t *testing.T, p *platform.Platform) *denialLog {
	t.Helper()
	target, err := url.Parse(p.URL)
	objects.Must(t, err)
	pair, err := p.ControlPlane.CA().IssueServing("127.0.0.1", "loopback."+platform.Namespace+".svc")
	objects.Must(t, err)
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	objects.Must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(p.ControlPlane.CA().CertPEM())
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxIdleConnsPerHost: 64}
	proxy.ErrorLog = log.New(io.Discard, "", 0) // the test restarts the server

	d := &denialLog{}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request bytes.Buffer
		r.Body = io.NopCloser(io.TeeReader(r.Body, &request))
		response := httptest.NewRecorder()
		proxy.ServeHTTP(response, r)
		validatesPod := strings.HasPrefix(r.URL.Path, "/validate-pod") || strings.HasPrefix(r.URL.Path, "/validate-reserved-nodes")
		if validatesPod && response.Code == http.StatusOK {
			d.record(t, request.Bytes(), response.Body.Bytes())
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(response.Code)
		_, _ = w.Write(response.Body.Bytes()) // the API server retries
	}))
	server.TLS, server.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{certificate}}, proxy.ErrorLog
	server.StartTLS()
	t.Cleanup(server.Close)
	d.url = server.URL
	return d
}

// record notes a denial. It ignores dry runs, and errors that a retry may resolve.
func (d *denialLog) record(t *testing.T, request, response []byte) {
	var review admissionv1.AdmissionReview
	if err := json.Unmarshal(response, &review); err != nil {
		t.Errorf("the server's response: %v", err)
		return
	}
	if r := review.Response; r.Allowed || r.Result.Code >= http.StatusInternalServerError || r.Result.Code == http.StatusTooManyRequests {
		return
	}
	var pod metav1.PartialObjectMetadata
	err := json.Unmarshal(request, &review)
	if err == nil {
		err = json.Unmarshal(review.Request.Object.Raw, &pod)
	}
	if err != nil {
		t.Errorf("the API server's request: %v", err)
	} else if !*review.Request.DryRun {
		key := review.Request.Namespace + "/" + pod.Labels[workloadKey]
		d.messages.Store(key, review.Response.Result.Message)
		d.sinceChange.Store(key, review.Response.Result.Message)
	}
}
