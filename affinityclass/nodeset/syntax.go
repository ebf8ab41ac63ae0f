package nodeset

import (
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation"
)

// This file validates and parses label keys and values.

// The functions below check the length first, because apimachinery runs its regular expressions
// over the whole string however long it is.
const (
	maxValue  = validation.LabelValueMaxLength
	maxDomain = validation.DNS1123SubdomainMaxLength
	maxKey    = maxDomain + len("/") + maxValue
)

func isLabelValue(s string) bool {
	return len(s) <= maxValue && len(validation.IsValidLabelValue(s)) == 0
}

func isLabelKey(s string) bool {
	return len(s) <= maxKey && len(validation.IsQualifiedName(s)) == 0
}

func isNodeName(s string) bool {
	return len(s) <= maxDomain && len(validation.IsDNS1123Subdomain(s)) == 0
}

// parseInteger parses a label value as labels.Requirement does for Gt and Lt, with strconv.ParseInt
// in base 10. A label value cannot start with a sign, so the result is never negative. Leading
// zeros are allowed.
func parseInteger(value string) (int64, bool) {
	if value == "" || value[0] < '0' || value[0] > '9' {
		return 0, false
	}
	n, err := strconv.ParseInt(value, 10, 64)
	return n, err == nil
}
