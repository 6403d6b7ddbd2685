package completion

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// A Job is background work that the cache wants done. It is repeated for as long as it is listed.
type Job struct {
	Key string
	Run func(context.Context, func(api.Progress)) error
}

// A MakeSpace makes sure that need more bytes fit. It evicts only images whose last use was before usedAt.
type MakeSpace func(ctx context.Context, need int64, usedAt time.Time) error

// ProgressTo returns a function that adds up bytes, and reports the sum.
func ProgressTo(report func(api.Progress)) func(int64) {
	var done int64
	return func(n int64) {
		done += n
		report(api.Progress{Step: "import", Done: done})
	}
}
