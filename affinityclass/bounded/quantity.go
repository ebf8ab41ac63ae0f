package bounded

import (
	"bytes"
	"strings"
)

const digits = "0123456789"

// SlowQuantity reports whether any string in the JSON text would be slow to parse as a
// resource.Quantity. That parser keeps the exponent separate only if the mantissa fits in an int64 and
// the exponent is not far below zero. Otherwise it expands all digits, so a 30-byte string can cost hours
// and gigabytes.
//
// For example, "1e-1000" and "1234567890123456789e1000" are slow, but "1e1000" is not. Arithmetic on a
// value such as 1e999999 is still slow, so clamp the quantities after parsing, or use IsExpensiveQuantity.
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

		isNegativeExponent := suffix[1] == '-' // isLongExponent has checked that suffix[0] is e or E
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
// it has more than 200 digits, or an exponent of five or more digits. Unlike SlowQuantity, it takes
// a single quantity. Use it where quantities are not clamped after parsing.
func IsExpensiveQuantity(text string) bool {
	const (
		maxMantissaLength = 200
		maxExponentDigits = 4
	)

	text = strings.TrimSpace(text)
	suffix := strings.TrimLeft(text, "+-."+digits)
	mantissaLength := len(text) - len(suffix)
	if mantissaLength > maxMantissaLength {
		return true
	}

	exponent := strings.TrimLeft(suffix, "eE+-")
	isAllDigits := strings.Trim(exponent, digits) == ""
	return mantissaLength > 0 && len(exponent) > maxExponentDigits && isAllDigits
}
