package app

import (
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
)

// memoryLimitEnv names the variable that holds the container's memory limit in bytes. The chart
// sets it from limits.memory.
const memoryLimitEnv = "MEMORY_LIMIT"

// gcPercent is the GOGC value used when a memory limit is set. Reviews allocate mostly short-lived
// memory, so at the default of 100 a busy server spends about a seventh of its time collecting
// garbage. Near the limit, the collector runs as often as it needs to.
const gcPercent = 300

// setMemoryLimit sets the Go runtime's soft memory limit to 90% of the container's limit. The rest
// is headroom for memory that the runtime does not count and for allocation during a collection. It
// does nothing if GOMEMLIMIT is set. It returns the limit in bytes, or 0 if it set none.
func setMemoryLimit() (int64, error) {
	text := os.Getenv(memoryLimitEnv)
	if _, set := os.LookupEnv("GOMEMLIMIT"); set || text == "" {
		return 0, nil
	}
	bytes, err := strconv.ParseInt(text, 10, 64)
	if err != nil || bytes <= 0 {
		return 0, fmt.Errorf("%s is %q, want a number of bytes", memoryLimitEnv, text)
	}
	limit := bytes / 10 * 9
	debug.SetMemoryLimit(limit)
	if _, set := os.LookupEnv("GOGC"); !set {
		debug.SetGCPercent(gcPercent)
	}
	return limit, nil
}
