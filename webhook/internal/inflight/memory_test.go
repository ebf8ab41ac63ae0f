package inflight

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func wantIdle(t *testing.T, p *memoryPool, free int64) {
	t.Helper()
	if p.free != free || p.holders != 0 || p.waitingHolders != 0 || len(p.smallQueue)+len(p.largeQueue) != 0 || p.overLimit != nil {
		t.Errorf("the pool is not idle: %+v", p)
	}
}

// growBriefly tries to grow r and gives up after a second.
func growBriefly(t *testing.T, r *reservation, bytes int64) error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	return r.grow(ctx, bytes)
}

func TestMemoryPool_WaitsWhileAHolderIsRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newMemoryPool(10)
		first, second := &reservation{pool: p}, &reservation{pool: p}
		if err := first.grow(t.Context(), 8); err != nil {
			t.Fatal(err)
		}
		if err := growBriefly(t, second, 3); !errors.Is(err, ErrNoMemory) {
			t.Errorf("got %v while another request holds the memory, want ErrNoMemory", err)
		}
		granted := make(chan error)
		go func() { granted <- second.grow(t.Context(), 3) }()
		select {
		case err := <-granted:
			t.Fatalf("grow returned %v although the limit is reached", err)
		case <-time.After(time.Second):
		}
		first.release()
		if err := <-granted; err != nil {
			t.Error(err)
		}
		second.release()
		wantIdle(t, p, 10)
	})
}

// Every request holds some memory and needs more. They must finish one at a time.
func TestMemoryPool_WaitingHoldersDoNotDeadlock(t *testing.T) {
	const requests, bytesEach = 20, 7
	p := newMemoryPool(10)
	var wg sync.WaitGroup
	for range requests {
		wg.Go(func() {
			r := &reservation{pool: p}
			defer r.release()
			for range bytesEach {
				if err := r.grow(t.Context(), 1); err != nil {
					t.Error(err)
				}
				time.Sleep(time.Millisecond)
				p.mu.Lock()
				if p.free < -bytesEach { // only one request may exceed the limit
					t.Errorf("%d bytes over the limit", -p.free)
				}
				p.mu.Unlock()
			}
		})
	}
	wg.Wait()
	wantIdle(t, p, 10)
}

func TestMemoryPool_RequestLargerThanThePoolRunsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newMemoryPool(10)
		r := &reservation{pool: p}
		if err := r.grow(t.Context(), 20); err != nil {
			t.Fatal(err)
		}
		if err := growBriefly(t, &reservation{pool: p}, 1); !errors.Is(err, ErrNoMemory) {
			t.Errorf("got %v for a second request, want ErrNoMemory", err)
		}
		r.release()
		wantIdle(t, p, 10)
	})
}

func TestMemoryPool_KeepsAQuarterForSmallRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newMemoryPool(12)
		large, small := &reservation{pool: p}, &reservation{pool: p, small: true}
		if err := large.grow(t.Context(), 9); err != nil {
			t.Fatal(err)
		}
		secondLarge := make(chan error)
		go func() { secondLarge <- growBriefly(t, &reservation{pool: p}, 1) }()
		synctest.Wait()
		for range 3 {
			if err := small.grow(t.Context(), 1); err != nil {
				t.Errorf("small request: %v", err)
			}
		}
		if err := <-secondLarge; !errors.Is(err, ErrNoMemory) {
			t.Errorf("got %v for a second large request, want ErrNoMemory", err)
		}
		large.release()
		small.release()
		wantIdle(t, p, 12)
	})
}
