package timestamps

import (
	"cmp"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

// Status returns the status of each configured timestamp service.
func (d *Stamper) Status() (all []api.TimestampService) {
	for pair := range slices.Chunk(d.jobs, 2) { // each service has a log job and a journal job
		s := api.TimestampService{Service: redactURL(pair[0].service)}
		for _, j := range pair {
			r := j.snapshot.Load()
			if r.Dated.After(s.Dated) {
				s.Dated = r.Dated
			}
			if s.Pending += len(r.Pending); s.Problem == "" {
				s.Problem, s.FailingSince = r.Problem, r.FailingSince
			}
		}
		s.Problem = cmp.Or(disabledReason(d.deps.Ledger, d.deps.Me.ID), s.Problem)
		all = append(all, s)
	}
	return all
}

// Results returns the number of timestamp requests since the node started, by service and outcome.
func (d *Stamper) Results() map[Result]int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.results)
}
