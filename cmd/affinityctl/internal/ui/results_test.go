package ui

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// timed takes as many seconds as the first of the options says.
type timed struct{ fakeBackend }

func (s *timed) Run(ctx context.Context, user User, request Request) Result {
	seconds, _ := strconv.Atoi(request.Options.([]string)[0])
	defer time.Sleep(time.Duration(seconds) * time.Second)
	return s.fakeBackend.Run(ctx, user, request)
}

func largeAnswers(t *testing.T, config Config) (*resultCache, *timed, func(user string, verb ...string)) {
	source := &timed{fakeBackend{says: map[string]string{"drain": "{}"}}}
	config.Backend = source
	a := newResultCache(config)
	return a, source, func(user string, verb ...string) {
		if _, err := a.get(t.Context(), User{user, user}, query{Request: Request{Command: verb[0], Options: verb[1:]}, large: true}, time.Time{}); err != nil {
			t.Error(err)
		}
	}
}

func TestNoAnswerPushesOutAQuestionOnItsWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, source, ask := largeAnswers(t, Config{Token: token, Static: true})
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

func TestNoSlipOfThePenPushesOutALargeAnswer(t *testing.T) {
	_, source, ask := largeAnswers(t, Config{Token: token, Static: true})
	for _, verb := range []string{"drain", "a", "b", "c", "drain"} {
		ask("", verb, "0")
	}
	if len(source.asked) != 4 {
		t.Errorf("asked %q", source.asked)
	}
}

func TestAnAnswerForATokenIsHeldNoLongerThanItCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _, ask := largeAnswers(t, Config{})
		holds := func(when string, want int) {
			if synctest.Wait(); a.large.Len()+a.small.Len() != want {
				t.Errorf("%s: %d answers are held, want %d", when, a.large.Len()+a.small.Len(), want)
			}
		}
		for n := range 2 * maxRunning {
			ask(fmt.Sprint("user-", n), "drain", "0")
		}
		ask("jane", "fails", "0")
		holds("at first", maxRunning+1)
		time.Sleep(maxResultAge / 2)
		ask("jane", "fails", "0")
		time.Sleep(maxResultAge / 2)
		holds("one was asked again", 1)
		time.Sleep(maxResultAge / 2)
		holds("at last", 0)
	})
}
