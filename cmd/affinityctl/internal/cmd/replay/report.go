package replay

import (
	"time"

	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is the result of replaying recorded reviews.
type Report struct {
	Reviews int             `json:"reviews"`
	Changed []ChangedReview `json:"changed"` // the reviews whose outcome differs
	Lost    int             `json:"lost"`    // the number of reviews that the server did not record
}

// ChangedReview is a recorded review whose outcome differs now.
type ChangedReview struct {
	At        time.Time     `json:"at"`
	Namespace string        `json:"namespace"`
	Pod       string        `json:"pod"`
	Then      review.Answer `json:"then"`
	Now       review.Answer `json:"now"`
}
