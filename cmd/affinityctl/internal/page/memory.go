package page

import (
	"crypto/sha256"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
)

// memory has the last questions.
type memory = lru.Cache[[sha256.Size]byte, *asked]

func newMemory(size int) *memory {
	m, err := lru.New[[sha256.Size]byte, *asked](size)
	if err != nil {
		panic(err) // the size is positive
	}
	return m
}

// asked is a question that is, or was, on its way.
type asked struct {
	began, ended time.Time
	done         chan struct{}
	Answer
}

func (o *asked) old(user User, since time.Time) bool {
	if !since.IsZero() {
		return o.began.Before(since)
	}
	select {
	case <-o.done:
		counts := rest(user, o.took())
		if user.Token != "" {
			counts = min(counts, ofMany)
		}
		return time.Since(o.ended) > counts
	default:
		return false
	}
}

// rest is for how long a question is not asked again that took so long. What the one user of a page
// is answered within a second is held, or small, and is to be renewed as soon.
func rest(user User, took time.Duration) time.Duration {
	if user.Token == "" && took < time.Second {
		return min(share*took, time.Second)
	}
	return share * took
}

func (o *asked) took() time.Duration { return o.ended.Sub(o.began) }
