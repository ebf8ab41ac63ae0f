//go:build !race

package webhook_test

// raceOverhead is 1 without the race detector.
const raceOverhead = 1
