package cluster_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cozystack/affinityclass/lineage/cluster"
)

// counter is a call that takes a fixed time and returns its sequence number.
type counter struct {
	calls atomic.Int64
	takes time.Duration
}

func (c *counter) run(ctx context.Context) (int64, error) {
	number := c.calls.Add(1)
	select {
	case <-time.After(c.takes):
		return number, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

func TestGroup_DeduplicatesCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[string, int64](cluster.Sharing{}), &counter{takes: time.Second}
		var crowd sync.WaitGroup
		for range 500 {
			crowd.Go(func() {
				if number, err := group.Do(t.Context(), "k", cluster.Ticket{}, calls.run); number != 1 || err != nil {
					t.Errorf("got %d, %v", number, err)
				}
			})
		}
		crowd.Wait()
		if calls.calls.Load() != 1 {
			t.Errorf("%d calls", calls.calls.Load())
		}
	})
}

func TestGroup_NeverReturnsCallOlderThanTicket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[string, int64](cluster.Sharing{}), &counter{takes: time.Second}
		var crowd sync.WaitGroup
		ask := func(since cluster.Ticket, want int64) {
			crowd.Go(func() {
				if number, err := group.Do(t.Context(), "k", since, calls.run); number != want || err != nil {
					t.Errorf("got call %d, %v, wanted call %d", number, err, want)
				}
			})
		}
		early := cluster.Now()
		time.Sleep(time.Millisecond)
		ask(cluster.Now(), 1) // the ticket equals the call's start time, so only this caller gets the call
		synctest.Wait()
		ask(early, 1)
		ask(cluster.Now(), 2)
		time.Sleep(time.Millisecond)
		for range 100 {
			ask(cluster.Now(), 2)
		}
		ask(cluster.Ticket{}, 1)
		crowd.Wait()
		if calls.calls.Load() != 2 {
			t.Errorf("%d calls, wanted 2", calls.calls.Load())
		}
	})
}

func TestGroup_KeysAreIndependent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[int, int64](cluster.Sharing{MinInterval: time.Minute}), &counter{takes: time.Second}
		began := time.Now()
		var crowd sync.WaitGroup
		for key := range 50 {
			crowd.Go(func() {
				if _, err := group.Do(t.Context(), key, cluster.Now(), calls.run); err != nil {
					t.Error(err)
				}
			})
		}
		crowd.Wait()
		if took := time.Since(began); took != time.Second || calls.calls.Load() != 50 {
			t.Errorf("%d calls took %s", calls.calls.Load(), took)
		}
	})
}

func TestGroup_CallerCancellationDoesNotCancelCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[string, int64](cluster.Sharing{}), &counter{takes: time.Second}
		first, cancel := context.WithCancelCause(t.Context())
		reason := errors.New("the review is over")
		var crowd sync.WaitGroup
		crowd.Go(func() {
			if _, err := group.Do(first, "k", cluster.Ticket{}, calls.run); !errors.Is(err, reason) {
				t.Errorf("the first caller got %v", err)
			}
		})
		synctest.Wait()
		crowd.Go(func() {
			if number, err := group.Do(t.Context(), "k", cluster.Ticket{}, calls.run); number != 1 || err != nil {
				t.Errorf("the second caller got %d, %v", number, err)
			}
		})
		synctest.Wait()
		cancel(reason)
		crowd.Wait()
	})
}

func TestGroup_Timeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[string, int64](cluster.Sharing{Timeout: time.Second}), &counter{takes: time.Hour}
		_, err := group.Do(t.Context(), "k", cluster.Ticket{}, calls.run)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}

func TestGroup_SkipsAbandonedCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[string, int64](cluster.Sharing{}), &counter{takes: time.Second}
		var crowd sync.WaitGroup
		crowd.Go(func() { _, _ = group.Do(t.Context(), "k", cluster.Ticket{}, calls.run) })
		synctest.Wait()
		short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if _, err := group.Do(short, "k", cluster.Now(), calls.run); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
		crowd.Wait()
		time.Sleep(time.Hour)
		if calls.calls.Load() != 1 {
			t.Errorf("%d calls, wanted 1", calls.calls.Load())
		}
	})
}

func TestGroup_Pace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[string, int64](cluster.Sharing{MinInterval: 100 * time.Millisecond}), &counter{takes: time.Millisecond}
		var crowd sync.WaitGroup
		for range 500 {
			crowd.Go(func() {
				since := cluster.Now()
				if _, err := group.Do(t.Context(), "k", since, calls.run); err != nil {
					t.Error(err)
				}
			})
			time.Sleep(2 * time.Millisecond)
		}
		crowd.Wait()
		if got := calls.calls.Load(); got < 10 || got > 12 {
			t.Errorf("%d calls in a second, wanted about 10", got)
		}
	})
}

func TestGroup_PaceFactor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group := cluster.NewGroup[string, int64](cluster.Sharing{MinInterval: 100 * time.Millisecond, PaceFactor: 4})
		calls := &counter{takes: 10 * time.Millisecond}
		for _, step := range []struct {
			who         string
			takes, want time.Duration
		}{
			{"the first caller does not wait", 10 * time.Millisecond, 10 * time.Millisecond},
			{"after a short call the pace counts", time.Second, 90*time.Millisecond + time.Second},
			{"after a long call the factor does", time.Second, 3*time.Second + time.Second},
		} {
			calls.takes = step.takes
			began := time.Now()
			if _, err := group.Do(t.Context(), "k", cluster.Now(), calls.run); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took != step.want {
				t.Errorf("%s: it took %s, want %s", step.who, took, step.want)
			}
		}
	})
}

func TestGroup_FinishedCallServesOnlyEarlierTickets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, calls := cluster.NewGroup[string, int64](cluster.Sharing{MinInterval: time.Second}), &counter{takes: time.Millisecond}
		before := cluster.Now()
		time.Sleep(time.Millisecond)
		for _, step := range []struct {
			who   string
			since cluster.Ticket
			want  int64
		}{
			{"the first caller", cluster.Now(), 1},
			{"a caller with an earlier ticket", before, 1},
			{"a caller with the zero ticket", cluster.Ticket{}, 2},
		} {
			if number, err := group.Do(t.Context(), "k", step.since, calls.run); number != step.want || err != nil {
				t.Errorf("%s got call %d, %v, wanted call %d", step.who, number, err, step.want)
			}
		}
	})
}

func TestGroup_RecoversFromPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group := cluster.NewGroup[string, int64](cluster.Sharing{})
		_, err := group.Do(t.Context(), "k", cluster.Ticket{}, func(context.Context) (int64, error) { panic("oh") })
		if err == nil || !strings.Contains(err.Error(), "oh") {
			t.Errorf("got %v", err)
		}
		number, err := group.Do(t.Context(), "k", cluster.Now(), (&counter{}).run)
		if number != 1 || err != nil {
			t.Errorf("got %d, %v", number, err)
		}
	})
}

type contextKey struct{}

func TestGroup_PassesContextValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group := cluster.NewGroup[string, any](cluster.Sharing{})
		ctx := context.WithValue(t.Context(), contextKey{}, "trace")
		got, err := group.Do(ctx, "k", cluster.Ticket{}, func(ctx context.Context) (any, error) { return ctx.Value(contextKey{}), nil })
		if got != "trace" || err != nil {
			t.Errorf("got %v, %v", got, err)
		}
	})
}
