package feed

import (
	"net/http"
	"regexp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Shallow wraps the transport to an API server, for rest.Config.Wrap, so that no object can end a
// list or a watch by its depth: see bounded.Shallow. What is read so is not to be written back whole.
func Shallow(next http.RoundTripper) http.RoundTripper { return shallow{next: next} }

// Narrow is Shallow for who needs of releases no more than a watch keeps: the rest of them is
// never decoded, in whatever way they are read.
func Narrow(next http.RoundTripper) http.RoundTripper {
	object := state.ReleaseShape().With("code", "reason", "message") // of an event that tells of an error
	object["details"] = bounded.Shape{"retryAfterSeconds": nil, "causes": {bounded.First: {"reason": nil, "message": nil}}}
	object["metadata"]["annotations"].With(metav1.InitialEventsAnnotationKey)

	answer := state.ReleaseShape().With("type") // one release, an event or a list
	answer["object"], answer["items"] = object, bounded.Shape{bounded.Each: object}
	answer["metadata"].With("continue", "remainingItemCount")
	return shallow{next, answer}
}

type shallow struct {
	next     http.RoundTripper
	releases bounded.Shape // nil: they are read whole
}

var ofReleases = regexp.MustCompile(`/apis/helm\.toolkit\.fluxcd\.io/[^/]+/(namespaces/[^/]+/)?helmreleases(/|$)`)

func (s shallow) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := s.next.RoundTrip(request)
	if err != nil || !strings.HasPrefix(response.Header.Get("Content-Type"), "application/json") {
		return response, err
	}
	response.Body = bounded.Shallow(response.Body)
	if s.releases != nil && request.Method == http.MethodGet && response.StatusCode == http.StatusOK && ofReleases.MatchString(request.URL.Path) {
		response.Body, response.ContentLength = s.releases.Of(response.Body), -1
	}
	return response, nil
}

// WrappedRoundTripper lets client-go reach the connections.
func (s shallow) WrappedRoundTripper() http.RoundTripper { return s.next }
