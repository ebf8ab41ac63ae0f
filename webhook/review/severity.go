package review

// Rank orders verdicts by severity, so that two verdicts on one object can be compared.
type Rank int

// The ranks, from least to most severe.
const (
	Clean        Rank = iota // admitted without a problem
	OnlyRecorded             // admitted, and the problem is only audited
	WarnedOf                 // admitted with a warning
	Refused                  // denied
	Untold                   // the verdict could not be determined
)

// RankOf returns the rank of a verdict with the given kind and message.
func RankOf(kind Kind, message string) Rank {
	switch {
	case kind == Unknown:
		return Untold
	case kind == Denied:
		return Refused
	case kind == Warned:
		return WarnedOf
	case message != "":
		return OnlyRecorded
	}
	return Clean
}
