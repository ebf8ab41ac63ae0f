package webhook

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"
)

func TestABudgetIsNotExceededWhileSomebodyWillEnd(t *testing.T) {
	b := newBudget(10)
	first, second := &share{budget: b}, &share{budget: b}
	if err := first.take(t.Context(), 8); err != nil {
		t.Fatal(err)
	}
	soon, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := second.take(soon, 3); !errors.Is(err, errOverload) {
		t.Errorf("got %v while another holds the memory", err)
	}
	given := make(chan error)
	go func() { given <- second.take(t.Context(), 3) }()
	select {
	case err := <-given:
		t.Fatalf("given beyond the bound: %v", err)
	case <-time.After(20 * time.Millisecond):
	}
	first.release()
	if err := <-given; err != nil {
		t.Error(err)
	}
	second.release()
	if b.free != 10 || b.holder != 0 || b.stuck != 0 || len(b.small)+len(b.large) != 0 {
		t.Errorf("something is left: %+v", b)
	}
}

// Each holds a part and wants the rest, which none will give up: one at a time goes on.
func TestThoseThatHoldAndWaitDoNotWaitForEachOther(t *testing.T) {
	const requests, each = 20, 7
	b := newBudget(10)
	var wait sync.WaitGroup
	for range requests {
		wait.Go(func() {
			s := &share{budget: b}
			defer s.release()
			for range each {
				if err := s.take(t.Context(), 1); err != nil {
					t.Error(err)
				}
				time.Sleep(time.Millisecond)
				b.mu.Lock()
				if b.free < -each { // one alone goes beyond
					t.Errorf("%d bytes beyond the bound", -b.free)
				}
				b.mu.Unlock()
			}
		})
	}
	wait.Wait()
	if b.free != 10 || b.holder != 0 || b.stuck != 0 || len(b.small)+len(b.large) != 0 || b.beyond != nil {
		t.Errorf("something is left: %+v", b)
	}
}

// More than there is at all is given to one at a time.
func TestOneThatTakesMoreThanThereIsGoesAlone(t *testing.T) {
	b := newBudget(10)
	s := &share{budget: b}
	if err := s.take(t.Context(), 20); err != nil {
		t.Fatal(err)
	}
	soon, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := (&share{budget: b}).take(soon, 1); !errors.Is(err, errOverload) {
		t.Errorf("a second beside it: %v", err)
	}
	s.release()
}

func TestLargeOnesLeaveWhatIsKeptForSmallOnes(t *testing.T) {
	b := newBudget(12)
	large, small := &share{budget: b}, &share{budget: b, small: true}
	if err := large.take(t.Context(), 9); err != nil {
		t.Fatal(err)
	}
	soon, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	waits := make(chan error)
	go func() { waits <- (&share{budget: b}).take(soon, 1) }()
	for range 3 {
		if err := small.take(t.Context(), 1); err != nil {
			t.Errorf("a small one beside it: %v", err)
		}
	}
	if err := <-waits; !errors.Is(err, errOverload) {
		t.Errorf("a large one takes what is kept: %v", err)
	}
	large.release()
	small.release()
	if b.free != 12 || b.holder != 0 || b.stuck != 0 || len(b.small)+len(b.large) != 0 {
		t.Errorf("something is left: %+v", b)
	}
}

func TestTheLargeOnesOfOneTenantHoldAPartOnly(t *testing.T) {
	p, five, one := NewLoad(Limits{InFlight: 16, Concurrent: 8}).parts, &share{held: 5}, &share{held: 1}
	first, err := p.enter(t.Context(), "tenant-a", five) // alone it may take more than the part
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.enter(t.Context(), "tenant-a-b", one); !errors.Is(err, errPartHeld) {
		t.Errorf("got %v where the tenant has its part", err)
	}
	other, err := p.enter(t.Context(), "tenant-b", one)
	if err != nil {
		t.Fatalf("another tenant: %v", err)
	}
	p.leave(first, five)
	p.leave(other, one)
	if len(p.of)+len(p.places) != 0 {
		t.Errorf("something is left: %+v", p)
	}
}
