package ui

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// shownFixes holds the fixes that a page already shows. Several findings about one object often have the same fix.
type shownFixes map[objectFix]bool

type objectFix struct {
	object inventory.Object
	fix    fix.Fix
}

// omitRepeated returns fixes, or nil if the page already shows the best of them for the object.
func (s shownFixes) omitRepeated(object inventory.Object, fixes []fix.Fix) []fix.Fix {
	if len(fixes) == 0 || object == (inventory.Object{}) {
		return fixes
	}

	best := objectFix{object, fixes[0]}
	if s[best] {
		return nil
	}
	s[best] = true
	return fixes
}
