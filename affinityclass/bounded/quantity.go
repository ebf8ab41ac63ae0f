package bounded

import (
	"bytes"
	"strings"
)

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

// IsExpensiveQuantity says whether one text would take long to be read as a quantity, or to be added to one: it has
// hundreds of digits, or five in its exponent. It is for who does not bound quantities once they are read.
func IsExpensiveQuantity(text string) bool {
	const digits = "0123456789"
	text = strings.TrimSpace(text)
	suffix := strings.TrimLeft(text, "+-."+digits)
	if len(text)-len(suffix) > 200 {
		return true
	}
	exponent := strings.TrimLeft(suffix, "eE+-")
	return len(suffix) < len(text) && len(exponent) >= 5 && strings.Trim(exponent, digits) == ""
}
