package flight

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestNew_AppliesOptions(t *testing.T) {
	group := New[string, int](Options{Timeout: time.Millisecond})
	_, err := group.Do(t.Context(), "key", Now(), func(ctx context.Context) (int, error) {
		<-ctx.Done()
		return 0, ctx.Err()
	})
	if !errors.Is(err, context.DeadlineExceeded) || group.Timeout != time.Millisecond {
		t.Errorf("Do returned %v with timeout %v, want a deadline error after 1ms", err, group.Timeout)
	}
}
