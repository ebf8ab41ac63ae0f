package deliver

import "github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"

// Run loads a chart and proposes a delivery for it.
func Run(options chart.Options) (*Report, error) {
	loaded, err := chart.Load(options)
	if err != nil {
		return nil, err
	}
	proposal, notes, err := loaded.Propose()
	if err != nil {
		return nil, err
	}
	return &Report{Delivery: proposal, Notes: notes}, nil
}
