package review

// Rank orders verdicts by severity, so that two verdicts on one object can be compared.
type Rank int

// The ranks, from least to most severe.
const (
	Clean Rank = iota
	OnlyRecorded
	WarnedOf
	Refused
	Untold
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
