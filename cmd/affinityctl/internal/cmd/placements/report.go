package placements

import "github.com/cozystack/affinityclass/affinityclass/placement"

// Report lists placement records and counts their outcomes.
type Report struct {
	Records []placement.Record `json:"records"` // oldest first
	// Outcomes counts the records by binary affinity outcome.
	Outcomes map[placement.Outcome]int `json:"outcomes"`
	// Lost is the number of Pods in the whole cluster that were bound but not recorded.
	Lost int `json:"lost"`
}

func (p *Report) add(records []placement.Record, wanted func(*placement.Record) bool) {
	for _, r := range records {
		if wanted(&r) {
			p.Records = append(p.Records, r)
			p.Outcomes[r.Outcome]++
		}
	}
}
