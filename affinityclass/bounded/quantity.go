package bounded

import "bytes"

// SlowQuantity says whether some string of a text in JSON would take long to be read as a
// resource.Quantity, told without reading one. Its parser writes out all the digits that a text
// stands for, unless they fit 64 bits and are no fraction: thirty bytes take it hours and gigabytes.
func SlowQuantity(text []byte) bool {
	const digits, fitting, most = "0123456789", 18, 1000
	for quoted := range bytes.SplitSeq(text, []byte{'"'}) {
		suffix := bytes.TrimLeft(quoted, "+-."+digits)
		mantissa := len(quoted) - len(suffix)
		if mantissa > most {
			return true
		}
		if mantissa == 0 || len(suffix) < len("e1000") || suffix[0] != 'e' && suffix[0] != 'E' {
			continue
		}
		if len(bytes.TrimLeft(suffix[1:], "+-"+digits)) == 0 && (mantissa > fitting || suffix[1] == '-') {
			return true
		}
	}
	return false
}
