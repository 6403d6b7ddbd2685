package transfers

import (
	"sync"

	"github.com/dockchains/dockchain/node/api"
)

const (
	pullKey = "pull/"
)

// OnAdvance returns a progress callback that calls progressed only when a report shows new bytes. Stalled downloads
// send reports too.
func OnAdvance(progressed func()) func(api.Progress) {
	var mu sync.Mutex
	seen := map[string]api.Progress{}
	return func(p api.Progress) {
		mu.Lock()
		last := seen[p.Step+p.Item]
		more := p.Done > last.Done || p.Moved.After(last.Moved)
		if more {
			seen[p.Step+p.Item] = api.Progress{Done: max(p.Done, last.Done), Moved: p.Moved}
		}
		mu.Unlock()
		if more {
			progressed()
		}
	}
}

// Reporter returns report, or a no-op function if report is nil.
func Reporter(report func(api.Progress)) func(api.Progress) {
	if report == nil {
		return func(api.Progress) {}
	}
	return report
}
