package ui

import (
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source/listcache"
)

// This file decides when a command must run again. Cached results, cached scans and open pages all use this one rule,
// so any number of pages share each run.

const (
	// maxPageAge is the age from which a page says that it is out of date. page.js has the same limit.
	maxPageAge = 30 * time.Second
	// refreshInterval is the longest time between the starts of two runs. It leaves the second run time to finish
	// within maxPageAge.
	refreshInterval = 20 * time.Second
	// quietPause is the shortest pause after a run if no list has changed. A report also depends on the time, on
	// permissions and on single objects, such as the admission server's Lease and settings.
	quietPause = 5 * time.Second
	// busyPause is the shortest pause after a run if a list has changed.
	busyPause = 250 * time.Millisecond
	// pauseFactor lengthens the pause to this multiple of the run's duration, to limit the use of CPU.
	pauseFactor = 4
)

// freshness records when a command or a scan ran, and which lists it read.
type freshness struct {
	began, ended time.Time
	lists        listcache.Version
	sentDryRuns  bool // see Request.sendsDryRuns
}

func (f freshness) took() time.Duration { return f.ended.Sub(f.began) }

// dataTime returns the time of the oldest data. A list that cannot be watched may be older than the run.
func (f freshness) dataTime() time.Time {
	if !f.lists.At.IsZero() && f.lists.At.Before(f.began) {
		return f.lists.At
	}
	return f.began
}

// isStale reports whether the command or scan must run again. A live page may lag behind a change, because it shows
// its time and refreshes itself. Any other client gets the change at once.
func (f freshness) isStale(live bool) bool {
	shortest := quietPause
	if f.lists.HasChanged() {
		if !live {
			return true
		}
		if !f.sentDryRuns {
			shortest = busyPause
		}
	}

	longest := max(f.took(), refreshInterval-f.took()) // even the slowest command runs only half of the time
	pause := min(max(pauseFactor*f.took(), shortest), longest)
	return time.Since(f.ended) >= pause
}

// reusing returns the freshness of a result that has reused a scan. The result is as old and as expensive as if it had
// been built right after that scan.
func (f freshness) reusing(scan freshness) freshness {
	joined := freshness{began: scan.began, ended: f.ended, lists: f.lists.Join(scan.lists)}
	if scan.ended.Before(f.began) {
		joined.ended = scan.ended.Add(f.took())
	}
	return joined
}
