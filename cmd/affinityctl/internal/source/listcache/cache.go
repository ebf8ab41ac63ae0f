package listcache

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"
)

const (
	// listInterval is the shortest time between two successful reads of the same list. It is also the longest time for
	// which a list is served without a new check of the user's permissions.
	listInterval = 30 * time.Second
	// retryInterval is the shortest time between two watches of a list, and the first backoff of a list that has failed.
	retryInterval = time.Second
	// idleTimeout is how long a list that no command reads is still watched.
	idleTimeout = time.Minute
	// listOverheadBytes is the memory of an empty list, with its watch and its dictionary.
	listOverheadBytes = 256 << 10
)

var errFull = errors.New("the cache of lists is full")

// Cache holds the lists of all users. It is safe for concurrent use.
type Cache struct {
	freeBytes atomic.Int64
	backoff   *flowcontrol.Backoff // of the lists that have failed halfway

	mu    sync.Mutex
	lists map[key]*list
}

// key identifies a list.
type key struct {
	server, user string
	collection
}

// New returns an empty cache that uses at most maxBytes of memory.
func New(maxBytes int64) *Cache {
	c := &Cache{lists: map[key]*list{}, backoff: flowcontrol.NewBackOff(retryInterval, listInterval)}
	c.freeBytes.Store(maxBytes)
	return c
}

// findOrStart returns a list that has all objects of a key, and starts reading one if there is none.
func (c *Cache) findOrStart(k key, config *rest.Config) *list {
	c.mu.Lock()
	defer c.mu.Unlock()

	// A command may ask for hundreds of namespaces, one after another. They need no lists of their own.
	allNamespaces := k
	allNamespaces.namespace = ""
	if l := c.lists[allNamespaces]; l != nil && l.isLoaded() {
		return l
	}

	if c.lists[k] == nil {
		c.lists[k] = newList(&c.freeBytes)
		go c.maintain(k, c.lists[k], config)
	}
	return c.lists[k]
}

// maintain loads a list, watches it for as long as it is used, and then removes it.
func (c *Cache) maintain(k key, l *list, config *rest.Config) {
	began := time.Now()
	api, err := newAPI(config, k.collection)
	if err == nil {
		err = l.load(api)
	}

	// A request that was refused has cost the API server nothing, so the next command may try again.
	if err != nil && !l.hasPage {
		c.remove(k, l)
		l.finishLoading(err)
		return
	}
	l.finishLoading(err)

	backoffID := fmt.Sprint(k)
	switch {
	case err == nil:
		c.backoff.Reset(backoffID)
		l.keepCurrent(api)
		time.Sleep(listInterval - time.Since(began))
	case errors.Is(err, errFull):
		time.Sleep(listInterval - time.Since(began))
	default:
		// Commands get the error until the backoff ends, because each attempt reads the earlier pages again.
		c.backoff.Next(backoffID, time.Now())
		time.Sleep(c.backoff.Get(backoffID))
	}
	c.backoff.GC()
	c.remove(k, l)
}

func (c *Cache) remove(k key, l *list) {
	c.mu.Lock()
	delete(c.lists, k)
	c.mu.Unlock()
	l.discard()
}
