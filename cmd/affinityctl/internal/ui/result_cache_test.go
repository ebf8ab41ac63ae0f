package ui

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// slowBackend sleeps for the number of seconds in the request's first option.
type slowBackend struct{ fakeBackend }

func (s *slowBackend) Run(ctx context.Context, user User, request Request) Result {
	seconds, _ := strconv.Atoi(request.Options.([]string)[0])
	defer time.Sleep(time.Duration(seconds) * time.Second)
	return s.fakeBackend.Run(ctx, user, request)
}

func newLargeResultCache(t *testing.T, config Config) (*resultCache, *slowBackend, func(user string, command ...string)) {
	source := &slowBackend{fakeBackend{says: map[string]string{"drain": "{}"}}}
	config.Backend = source
	a := newResultCache(config)
	return a, source, func(user string, command ...string) {
		if _, err := a.get(t.Context(), User{Token: user, QuotaKey: user}, query{Request: Request{Command: command[0], Options: command[1:]}, large: true}); err != nil {
			t.Error(err)
		}
	}
}

func TestResultCache_KeepsRunningQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, source, ask := newLargeResultCache(t, Config{Token: token, Static: true})
		go ask("", "drain", "60")
		synctest.Wait()
		for n := range 5 {
			ask("", "drain", "0", fmt.Sprint(n))
		}
		ask("", "drain", "60")
		if len(source.asked) != 6 {
			t.Errorf("asked %q", source.asked)
		}
	})
}

func TestResultCache_ErrorsDoNotEvictLargeResult(t *testing.T) {
	_, source, ask := newLargeResultCache(t, Config{Token: token, Static: true})
	for _, command := range []string{"drain", "a", "b", "c", "drain"} {
		ask("", command, "0")
	}
	if len(source.asked) != 4 {
		t.Errorf("asked %q", source.asked)
	}
}

func TestResultCache_ExpiresTokenResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _, ask := newLargeResultCache(t, Config{})
		holds := func(when string, want int) {
			if synctest.Wait(); a.large.Len()+a.small.Len() != want {
				t.Errorf("%s: %d results are cached, want %d", when, a.large.Len()+a.small.Len(), want)
			}
		}
		for n := range 2 * maxRunning {
			ask(fmt.Sprint("user-", n), "drain", "0")
		}
		ask("jane", "fails", "0")
		holds("at first", maxRunning+1)
		time.Sleep(maxPageAge / 2)
		ask("jane", "fails", "0")
		time.Sleep(maxPageAge / 2)
		holds("one was asked again", 1)
		time.Sleep(maxPageAge / 2)
		holds("at last", 0)
	})
}
