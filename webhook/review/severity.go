package review

// Rank orders verdicts by severity, so that two verdicts on one object can be compared.
type Rank int

// The ranks, from least to most severe.
const (
	RankClean   Rank = iota // admitted without a problem
	RankAudited             // admitted, and the problem is only audited
	RankWarned              // admitted with a warning
	RankDenied              // denied
	RankUnknown             // the verdict could not be determined
)

// RankOf returns the rank of a verdict with the given kind and message.
func RankOf(kind Kind, message string) Rank {
	switch {
	case kind == Unknown:
		return RankUnknown
	case kind == Denied:
		return RankDenied
	case kind == Warned:
		return RankWarned
	case message != "":
		return RankAudited
	}
	return RankClean
}
