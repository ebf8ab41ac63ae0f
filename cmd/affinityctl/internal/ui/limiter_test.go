package ui

import (
	"context"
	"net/http"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// blockingBackend blocks the commands of the user "greedy" until they time out.
type blockingBackend struct{ Backend }

func (blockingBackend) Run(ctx context.Context, user User, _ Request) Result {
	if user.Token == "greedy" {
		<-ctx.Done()
	}
	return Result{}
}

func TestLimiter_SlowUserDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newResultCache(Config{Backend: blockingBackend{}})
		gone, leave := context.WithCancel(t.Context())
		leave()
		var err error
		for i := range 100 {
			_, err = a.get(gone, User{Token: "greedy", QuotaKey: "greedy"}, query{Request: Request{Command: "preview", Stdin: strconv.Itoa(i)}})
			synctest.Wait()
		}
		if statusOf(err) != http.StatusTooManyRequests {
			t.Errorf("100 pending requests were accepted: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := a.get(ctx, User{Token: "other", QuotaKey: "other"}, query{Request: Request{Command: "nodes"}}); err != nil {
			t.Errorf("another user's request failed: %v", err)
		}
		time.Sleep(time.Hour) // let the commands time out
	})
}

// Each event stream repeats its commands.
func TestServer_LimitsStreamsPerUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := New(Config{Backend: &fakeBackend{says: map[string]string{"tenants": "{}"}}, LogError: func(string) {}})
		listen := func(ctx context.Context, token string) int {
			return call(handler, "GET", "/tenants", "", func(r *http.Request) {
				*r = *r.WithContext(ctx)
				r.Header.Set("Accept", "text/event-stream")
				r.Header.Set("Authorization", "Bearer "+token)
			}).Code
		}
		staying, leave := context.WithCancel(t.Context())
		for range maxPendingPerUser {
			go listen(staying, "greedy")
		}
		synctest.Wait()
		gone, end := context.WithCancel(t.Context())
		end()
		if own, other := listen(gone, "greedy"), listen(gone, "other"); own != http.StatusTooManyRequests || other != http.StatusOK {
			t.Errorf("one more: %d, that of another user: %d", own, other)
		}
		leave()
		synctest.Wait()
		if code := listen(gone, "greedy"); code != http.StatusOK {
			t.Errorf("when the others are closed: %d", code)
		}
	})
}

// Each request holds its form and renders a page, even if all wait for the same result.
func TestServer_LimitsRequestsPerUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := New(Config{Backend: blockingBackend{&fakeBackend{}}, LogError: func(string) {}})
		ask := func(ctx context.Context, token string) int {
			return call(handler, "GET", "/tenants", "", func(r *http.Request) {
				*r = *r.WithContext(ctx)
				r.Header.Set("Authorization", "Bearer "+token)
			}).Code
		}
		for range maxPendingPerUser {
			go ask(t.Context(), "greedy")
		}
		synctest.Wait()
		soon, end := context.WithTimeout(t.Context(), time.Second)
		defer end()
		for token, refused := range map[string]bool{"greedy": true, "greedy.again": true, "other": false} {
			if code := ask(soon, token); (code == http.StatusTooManyRequests) != refused {
				t.Errorf("%s: %d", token, code)
			}
		}
		time.Sleep(time.Hour) // let the commands time out
	})
}
