package ui

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// timed takes as many seconds as its second word says.
type timed struct{ verbs }

func (s *timed) Ask(ctx context.Context, user User, verb []string, stdin string) Answer {
	seconds, _ := strconv.Atoi(verb[1])
	defer time.Sleep(time.Duration(seconds) * time.Second)
	return s.verbs.Ask(ctx, user, verb, stdin)
}

func largeAnswers(t *testing.T, config Config) (*answers, *timed, func(user string, verb ...string)) {
	source := &timed{verbs{says: map[string]string{"drain": "{}"}}}
	config.Source = source
	a := newAnswers(config)
	return a, source, func(user string, verb ...string) {
		if _, err := a.get(t.Context(), User{user, user}, question{verb: verb, large: true}, time.Time{}); err != nil {
			t.Error(err)
		}
	}
}

func TestNoAnswerPushesOutAQuestionOnItsWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, source, ask := largeAnswers(t, Config{Token: token, Still: true})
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
	_, source, ask := largeAnswers(t, Config{Token: token, Still: true})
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
			if synctest.Wait(); a.large.Len()+a.known.Len() != want {
				t.Errorf("%s: %d answers are held, want %d", when, a.large.Len()+a.known.Len(), want)
			}
		}
		for n := range 2 * together {
			ask(fmt.Sprint("user-", n), "drain", "0")
		}
		ask("jane", "fails", "0")
		holds("at first", together+1)
		time.Sleep(ofMany / 2)
		ask("jane", "fails", "0")
		time.Sleep(ofMany / 2)
		holds("one was asked again", 1)
		time.Sleep(ofMany / 2)
		holds("at last", 0)
	})
}
