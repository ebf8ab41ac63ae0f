package listcache

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/klauspost/compress/s2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
)

// list holds the objects of one collection. One goroutine changes it, and any number of Readers take snapshots.
type list struct {
	// Only that goroutine uses these fields.
	freeBytes *atomic.Int64 // of the Cache
	usedBytes int64
	hasPage   bool   // the API server has begun to send the list
	buffer    []byte // for compression

	loaded chan struct{} // closed when err is set
	err    error

	mu        sync.Mutex
	current   snapshot
	isWatched bool // a watch is open, so the items are current
	lastRead  time.Time
}

// snapshot is the content of a list at one time.
type snapshot struct {
	head  listHead
	items []*item // sorted by key
	// dictionary is the first object. Objects of one kind are so alike that it makes the others several times smaller.
	dictionary *s2.Dict
	at         time.Time     // when the items were last known to be current
	changed    chan struct{} // closed when the list changes or is discarded
}

// item is one object. Both of its encodings are compressed.
type item struct {
	key      string // namespace/name, which is also the order of the API server
	json     []byte
	protobuf atomic.Pointer[[]byte] // nil until a client has asked for it
}

// size estimates the memory of an item. Its protobuf is up to twice as large as its JSON, which suits the dictionary better.
func (i *item) size() int64 { return int64(len(i.key) + 3*len(i.json)) }

func compareKey(i *item, key string) int { return strings.Compare(i.key, key) }

func newList(freeBytes *atomic.Int64) *list {
	return &list{
		freeBytes: freeBytes,
		loaded:    make(chan struct{}),
		current:   snapshot{at: time.Now(), changed: make(chan struct{})},
	}
}

// load reads the list. Readers wait for finishLoading, so it needs no lock.
func (l *list) load(from *api) error {
	if err := l.reserve(listOverheadBytes); err != nil {
		return err
	}

	err := l.readPages(from)
	if apierrors.IsResourceExpired(err) { // etcd has compacted the revision of the continue token
		err = l.readPages(from)
	}
	return err
}

// readPages reads all pages, from the first. If one fails, it leaves the list empty.
func (l *list) readPages(from *api) error {
	add := func(text []byte) error {
		l.hasPage = true
		added, _, err := l.newItem(text)
		if err != nil {
			return err
		}
		l.current.items = append(l.current.items, added)
		return l.reserve(added.size())
	}
	for {
		head, err := from.readPage(l.current.head.Metadata.Continue, add)
		if err != nil {
			l.current.head, l.current.items = listHead{}, nil
			l.freeBytes.Add(l.usedBytes - listOverheadBytes)
			l.usedBytes = listOverheadBytes
			return err
		}
		l.current.head, l.hasPage = head, true
		if head.Metadata.Continue == "" {
			slices.SortFunc(l.current.items, func(a, b *item) int { return compareKey(a, b.key) })
			return nil
		}
	}
}

func (l *list) finishLoading(err error) {
	l.err, l.lastRead = err, time.Now()
	close(l.loaded)
}

// isLoaded reports whether the list has been read without an error.
func (l *list) isLoaded() bool {
	select {
	case <-l.loaded:
		return l.err == nil
	default:
		return false
	}
}

// reserve counts more memory, or less if size is negative. It fails if the Cache is then above its limit.
func (l *list) reserve(size int64) error {
	l.usedBytes += size
	if l.freeBytes.Add(-size) < 0 && size > 0 {
		return errFull
	}
	return nil
}

// newItem compresses an object, and also returns its resourceVersion.
func (l *list) newItem(text []byte) (_ *item, resourceVersion string, _ error) {
	var object struct {
		Metadata struct {
			Namespace       string `json:"namespace"`
			Name            string `json:"name"`
			ResourceVersion string `json:"resourceVersion"`
		} `json:"metadata"`
	}
	if err := json.Unmarshal(text, &object, lenient); err != nil {
		return nil, "", err
	}

	if len(l.current.items) == 0 { // a snapshot keeps the dictionary of its own items
		padding := make([]byte, s2.MinDictSize)
		l.current.dictionary = s2.MakeDict(slices.Concat(padding, text[:min(len(text), s2.MaxDictSize)]), nil)
	}
	l.buffer = l.current.dictionary.Encode(l.buffer[:0], text)
	return &item{key: object.Metadata.Namespace + "/" + object.Metadata.Name, json: bytes.Clone(l.buffer)}, object.Metadata.ResourceVersion, nil
}

// keepCurrent watches the list until it is idle, or until only a new list can make it current.
func (l *list) keepCurrent(from *api) {
	for !l.isIdle() {
		began := time.Now()
		err := from.watch(l.current.head.Metadata.ResourceVersion, l.startWatching, l.apply)

		l.mu.Lock()
		l.isWatched = false
		if err == nil {
			l.current.at = time.Now()
		}
		l.mu.Unlock()

		// Resuming a watch costs the API server much less than a new list.
		isRecent := max(time.Since(l.current.at), time.Since(from.authorizedAt))+retryInterval < listInterval
		if canResume := isTransient(err) && isRecent; err != nil && !canResume {
			return
		}
		time.Sleep(retryInterval - time.Since(began))
	}
}

func (l *list) apply(event watch.EventType, text []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	updated, resourceVersion, err := l.newItem(text)
	if err != nil {
		return err
	}
	l.current.head.Metadata.ResourceVersion, l.current.at = resourceVersion, time.Now()
	if event == watch.Bookmark {
		return nil
	}

	var replacement []*item
	var growth int64
	if event != watch.Deleted {
		replacement, growth = []*item{updated}, updated.size()
	}
	start, exists := slices.BinarySearchFunc(l.current.items, updated.key, compareKey)
	end := start
	if exists {
		end++
		growth -= l.current.items[start].size()
	}
	l.current.items = slices.Replace(l.current.items, start, end, replacement...)

	close(l.current.changed)
	l.current.changed = make(chan struct{})
	return l.reserve(growth)
}

func (l *list) isIdle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.lastRead) > idleTimeout
}

func (l *list) startWatching() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isWatched = true
}

// discard returns the list's memory to the Cache, and reports a change, because a new list may differ.
func (l *list) discard() {
	l.freeBytes.Add(l.usedBytes)
	close(l.current.changed)
}

// take waits until the list is loaded, and returns its objects in one namespace, or in all if it is "".
func (l *list) take(ctx context.Context, namespace string) (*snapshot, error) {
	select {
	case <-l.loaded:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if l.err != nil {
		return nil, l.err
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	l.lastRead = time.Now()
	taken := l.current
	if l.isWatched {
		taken.at = time.Now()
	}
	if namespace != "" {
		start, _ := slices.BinarySearchFunc(taken.items, namespace+"/", compareKey)
		end, _ := slices.BinarySearchFunc(taken.items, namespace+"0", compareKey) // "0" is the character after "/"
		taken.items = taken.items[start:end]
	}
	taken.items = slices.Clone(taken.items)
	return &taken, nil
}
