package ui

import (
	"context"
	"crypto/sha256"
	"reflect"
	"sync"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// This file lets the commands of several pages share one scan of the cluster. It has no rule of its own for when a
// scan is too old: the resultCache passes its rule in each Request, and dates a result back to the scan that it reused.

// maxScans limits the cached scans, each of which is as large as the cluster.
const maxScans = maxRunning

// cachedScan is the latest scan of one namespace, or of all, with the permissions of one user.
type cachedScan struct {
	mu       sync.Mutex         // held by the command that runs or uses the scan
	scan     *source.SharedScan // nil until a scan has succeeded
	settings *settings.Settings // that the scan has used
	freshness
}

// scanLease implements source.ScanCache for one command. The command must call release when it ends.
type scanLease struct {
	cache   *lruCache[*cachedScan]
	user    User
	source  *source.Source       // of the command
	isFresh func(freshness) bool // nil if no earlier scan will do

	held   *cachedScan
	reused *freshness // of the earlier scan that was last returned; nil if the command has scanned itself
}

func (l *scanLease) key(namespace string) digest {
	return sha256.Sum256([]byte(l.user.Token + "\n" + namespace)) // a token has no line break
}

// Find implements source.ScanCache. It waits for a scan that is in progress.
func (l *scanLease) Find(namespace string) *source.SharedScan {
	entry, found := l.cache.Get(l.key(namespace))
	if !found {
		return nil
	}
	return l.take(entry)
}

// take locks an entry, and returns its scan if that can be reused.
func (l *scanLease) take(entry *cachedScan) *source.SharedScan {
	l.release()
	entry.mu.Lock()
	l.held, l.reused = entry, nil

	isUsable := entry.scan != nil && l.isFresh != nil && l.isFresh(entry.freshness) && reflect.DeepEqual(entry.settings, l.source.Settings)
	if !isUsable {
		return nil
	}
	l.reused = new(entry.freshness)
	return entry.scan
}

// FindOrRun implements source.ScanCache.
func (l *scanLease) FindOrRun(ctx context.Context, namespace string, run func(context.Context) (*source.SharedScan, error)) (*source.SharedScan, error) {
	key := l.key(namespace)
	l.cache.ContainsOrAdd(key, &cachedScan{})
	entry, found := l.cache.Get(key)
	if !found { // other users have already displaced it
		entry = &cachedScan{}
	}
	if scan := l.take(entry); scan != nil {
		return scan, nil
	}

	// Later commands read owners through the scan's clients, so its context ends with ctx only while it runs.
	scanContext, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()

	entry.scan = nil // frees its memory for the next one
	began := time.Now()
	scan, err := run(scanContext)
	entry.scan, entry.settings, entry.freshness = scan, l.source.Settings, freshness{began: began, ended: time.Now(), lists: l.source.ListVersion()}

	if len(l.source.Files) == 0 { // the scan of a cluster becomes too old for any page
		time.AfterFunc(maxPageAge, entry.expire)
	}
	return scan, err
}

func (l *scanLease) release() {
	if l.held != nil {
		l.held.mu.Unlock()
		l.held = nil
	}
}

// expire frees the scan, unless a newer one has replaced it.
func (c *cachedScan) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()

	if time.Since(c.ended) >= maxPageAge {
		c.scan = nil
	}
}
