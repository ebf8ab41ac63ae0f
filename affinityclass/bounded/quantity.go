package bounded

import (
	"bytes"
	"strings"
)

// SlowQuantity reports whether any string in the JSON text would be slow to parse as a
// resource.Quantity. That parser expands all digits unless the value is an integer that fits in
// 64 bits, so a 30-byte string can cost hours and gigabytes.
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

// IsExpensiveQuantity reports whether text would be slow to parse as a quantity or to add to one:
// it has more than 200 digits, or an exponent of five or more digits. Use it where quantities are
// not clamped after parsing.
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
