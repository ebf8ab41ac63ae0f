package deliver

import (
	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// Report is the suggested way to pass a class to a chart, with notes that explain it.
type Report struct {
	Delivery delivery.Delivery
	Notes    []string
}
