package webhook

import (
	"context"
	"errors"
	"sync"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// parts keep the reviews of one tenant, whose owners may be slow to be read, from holding up those
// of others. Once it is known whose they are, its large ones hold a quarter of the memory at most,
// its small ones another, and all of them half of the places.
type parts struct {
	bytes  int64         // of each quarter
	places chan struct{} // of all tenants

	mu sync.Mutex
	of map[string]*part // of those that hold any
}

type part struct {
	tenant       string
	small, large int64 // bytes
	places       chan struct{}
}

func (p *part) bytes(s *share) *int64 {
	if s.small {
		return &p.small
	}
	return &p.large
}

var (
	errPartHeld = errors.New("too many reviews of this tenant at work")
	errNoPlace  = errors.New("too many reviews at work")
)

// enter waits, no longer than ctx, for a place for a review that has all the memory that it takes.
func (p *parts) enter(ctx context.Context, namespace string, s *share) (*part, error) {
	own := p.join(tenantv1.Top(namespace), s)
	if own == nil {
		return nil, errPartHeld
	}
	if occupy(ctx, own.places) {
		if occupy(ctx, p.places) {
			return own, nil
		}
		<-own.places
	}
	p.quit(own, s)
	return nil, errNoPlace
}

// leave gives back what enter gave.
func (p *parts) leave(own *part, s *share) {
	<-p.places
	<-own.places
	p.quit(own, s)
}

func occupy(ctx context.Context, places chan<- struct{}) bool {
	select { // without the cost of a wait, where there is a place
	case places <- struct{}{}:
		return true
	default:
	}
	select {
	case places <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// join counts a share for a tenant; nil where its others hold too much to have it beside them.
func (p *parts) join(tenant string, s *share) *part {
	p.mu.Lock()
	defer p.mu.Unlock()
	own := p.of[tenant]
	if own == nil {
		own = &part{tenant: tenant, places: make(chan struct{}, (cap(p.places)+1)/2)}
		p.of[tenant] = own
	}
	held := own.bytes(s)
	if *held > 0 && *held+s.held > p.bytes {
		return nil
	}
	*held += s.held
	return own
}

func (p *parts) quit(own *part, s *share) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if *own.bytes(s) -= s.held; own.small+own.large == 0 {
		delete(p.of, own.tenant)
	}
}
