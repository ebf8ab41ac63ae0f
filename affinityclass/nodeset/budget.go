package nodeset

import "math"

// This file limits the work spent on checking whether one set of nodes is a subset of another.

// Budget is the maximum number of steps for one subset check. A check that needs more returns
// Unproven.
//
// Typical checks take fewer than 500 steps. The budget also limits input size: a Pod whose
// constraints contain more than about 2,500 requirements or 20,000 values is unproven.
const Budget = 40_000

// Step costs of the basic operations. In the search, comparing one key of the inner term with one key
// of an outer term costs one or a few steps. The package comment explains boxes and sides.
const (
	costParse       = 8 // validate and store one key, or the first value of a list
	costParseValue  = 2 // validate and store each further value
	costLookup      = 6 // test whether a formula mentions a string
	costStartSearch = 8 // start the search for one inner term
	wordsPerStep    = 8 // bit set words processed per step
	sidesPerStep    = 4 // box sides checked for absence per step
	keysPerStep     = 8 // outer keys initialized per step
)

// meter counts down the remaining steps. After one failed spend it stays exhausted.
type meter struct{ left int }

// unmetered returns a meter without a limit. It is used for outer sets, which administrators write
// and which are compiled once.
func unmetered() *meter { return &meter{left: math.MaxInt} }

// spend deducts steps and reports whether enough were left.
func (m *meter) spend(steps int) bool {
	if m.left < steps {
		m.left = -1
		return false
	}
	m.left -= steps
	return true
}

func (m *meter) exhausted() bool { return m.left < 0 }
