package replay

import (
	"time"

	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is what recorded reviews come to now, with its JSON.
type Report struct {
	Reviews int             `json:"reviews"`
	Changed []ChangedReview `json:"changed"` // those with another answer
	Lost    int             `json:"lost"`    // reviews between them that were not recorded
}

// ChangedReview is a recorded review whose outcome differs now.
type ChangedReview struct {
	At        time.Time     `json:"at"`
	Namespace string        `json:"namespace"`
	Pod       string        `json:"pod"`
	Then      review.Answer `json:"then"`
	Now       review.Answer `json:"now"`
}
