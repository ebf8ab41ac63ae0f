package app

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
)

// statusTransport answers every request with this status.
type statusTransport struct{ status int }

func (s *statusTransport) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: s.status, Body: http.NoBody}, nil
}

func TestConnection_FailsCallsWhileTheAPIServerIsLost(t *testing.T) {
	var lostAt time.Time
	var logged []string
	apiServer := &statusTransport{}
	c := &connection{
		disconnectedSince: func() (time.Time, bool) { return lostAt, !lostAt.IsZero() },
		log:               funcr.New(func(_, line string) { logged = append(logged, line) }, funcr.Options{}),
	}
	c.send = func(ctx context.Context) error {
		response, err := c.watchResponses(apiServer).RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "/readyz", http.NoBody))
		if err == nil && response.StatusCode != http.StatusOK {
			return errors.Join(errors.New(response.Status), response.Body.Close())
		}
		return err
	}
	handler := c.guard(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))

	for _, step := range []struct {
		name             string
		lostFor          time.Duration
		lastStatus, next int // of the last response of the API server, and of any later one
		want             error
		logs             int // the number of lines so far
	}{
		{"connected", 0, http.StatusOK, http.StatusOK, nil, 0},
		{"throttled", 0, http.StatusTooManyRequests, http.StatusTooManyRequests, nil, 0},
		{"reconnecting", time.Second, http.StatusOK, http.StatusOK, nil, 0},
		{"disconnected", time.Minute, http.StatusOK, http.StatusOK, errDisconnected, 1},
		{"still disconnected", time.Hour, http.StatusOK, http.StatusOK, errDisconnected, 1},
		{"connected again", 0, http.StatusOK, http.StatusOK, nil, 2},
		{"a single 401", 0, http.StatusUnauthorized, http.StatusOK, nil, 2},
		{"an invalid token", 0, http.StatusUnauthorized, http.StatusUnauthorized, errTokenRejected, 3},
		{"its watch has ended too", time.Hour, http.StatusUnauthorized, http.StatusUnauthorized, errTokenRejected, 3},
	} {
		lostAt = time.Time{}
		if step.lostFor > 0 {
			lostAt = time.Now().Add(-step.lostFor)
		}
		apiServer.status = step.lastStatus
		_ = c.send(t.Context()) // only the status matters
		apiServer.status = step.next

		request, response := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/validate-pod", http.NoBody), httptest.NewRecorder()
		handler.ServeHTTP(response, request)
		if err := c.check(request); !errors.Is(err, step.want) {
			t.Errorf("%s: the readiness check returns %v, want %v", step.name, err, step.want)
		}

		closes := response.Header().Get("Connection") == "close"
		isServed := response.Code == http.StatusOK && !closes
		isFailed := step.want != nil && response.Code == http.StatusServiceUnavailable && closes && strings.Contains(response.Body.String(), step.want.Error())
		if step.want == nil && !isServed || step.want != nil && !isFailed {
			t.Errorf("%s: got status %d, the headers %v and the body %s", step.name, response.Code, response.Header(), response.Body)
		}
		if len(logged) != step.logs {
			t.Errorf("%s: got the log %q, want %d lines", step.name, logged, step.logs)
		}
	}
}
