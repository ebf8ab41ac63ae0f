//go:build race

package webhook_test

// raceOverhead is the factor by which the race detector increases allocation. It also empties
// sync.Pools at random.
const raceOverhead = 2
