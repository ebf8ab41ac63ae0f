package placements

import "github.com/cozystack/affinityclass/affinityclass/placement"

// Report are how Pods came to their nodes, with their JSON.
type Report struct {
	Records []placement.Record `json:"records"` // the oldest first
	// Outcomes counts them by what became of their binary affinity.
	Outcomes map[placement.Outcome]int `json:"outcomes"`
	// Lost is how many Pods of the whole cluster were bound and not recorded.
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
