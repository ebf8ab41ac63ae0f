package feed

import (
	"net/http"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Shallow wraps the transport to an API server, for rest.Config.Wrap, so that no object can end a
// list or a watch by its depth: see bounded.Shallow. What is read so is not to be written back whole.
func Shallow(next http.RoundTripper) http.RoundTripper { return shallow{next} }

type shallow struct{ next http.RoundTripper }

func (s shallow) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := s.next.RoundTrip(request)
	if err == nil && strings.HasPrefix(response.Header.Get("Content-Type"), "application/json") {
		response.Body = bounded.Shallow(response.Body)
	}
	return response, err
}

// WrappedRoundTripper lets client-go reach the connections.
func (s shallow) WrappedRoundTripper() http.RoundTripper { return s.next }
