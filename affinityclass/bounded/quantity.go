package bounded

import (
	"bytes"
	"strings"
)

const digits = "0123456789"

// SlowQuantity reports whether any string in the JSON text would be slow to parse as a
// resource.Quantity. That parser expands all digits unless the value is an integer that fits in
// 64 bits, so a 30-byte string can cost hours and gigabytes.
//
// For example, "1e-1000" and "1234567890123456789e1000" are slow, but "1e1000" is not.
func SlowQuantity(text []byte) bool {
	const (
		maxMantissaLength = 1000
		maxInt64Digits    = 18 // a number with this many digits always fits in an int64
	)

	// Splitting at every quote yields the strings, and the text between them.
	for part := range bytes.SplitSeq(text, []byte{'"'}) {
		suffix := bytes.TrimLeft(part, "+-."+digits)
		mantissaLength := len(part) - len(suffix)
		if mantissaLength > maxMantissaLength {
			return true
		}
		if mantissaLength == 0 || !isLongExponent(suffix) {
			continue
		}

		isNegativeExponent := suffix[1] == '-'
		if mantissaLength > maxInt64Digits || isNegativeExponent {
			return true
		}
	}
	return false
}

// isLongExponent reports whether the suffix of a number is an exponent at least as long as e1000.
func isLongExponent(suffix []byte) bool {
	if len(suffix) < len("e1000") {
		return false
	}
	if suffix[0] != 'e' && suffix[0] != 'E' {
		return false
	}
	return len(bytes.TrimLeft(suffix[1:], "+-"+digits)) == 0
}

// IsExpensiveQuantity reports whether text would be slow to parse as a quantity or to add to one:
// it has more than 200 digits, or an exponent of five or more digits. Use it where quantities are
// not clamped after parsing.
func IsExpensiveQuantity(text string) bool {
	text = strings.TrimSpace(text)
	suffix := strings.TrimLeft(text, "+-."+digits)
	mantissaLength := len(text) - len(suffix)
	if mantissaLength > 200 {
		return true
	}

	exponent := strings.TrimLeft(suffix, "eE+-")
	isAllDigits := strings.Trim(exponent, digits) == ""
	return mantissaLength > 0 && len(exponent) >= 5 && isAllDigits
}
