package healing

import (
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/dockchains/dockchain/internal/durable"
)

const (
	reportFile = "healed"
	reportTTL  = 7 * 24 * time.Hour
)

// report logs a loss, and adds it to the report. Commands without a running node have no log.
func (d Dir) report(loss string) {
	d.log.Warn("continuing after damage", "lost", loss)
	switch earlier := d.Report(); {
	case strings.Contains(earlier, loss):
		loss = earlier
	case earlier != "":
		loss = earlier + "; " + loss
	}
	if err := durable.Write(d.path(reportFile), []byte(loss+"\n"), 0o600); err != nil {
		d.log.Warn("cannot save the report of the damage", "err", err)
	}
}

// Report returns what the node has lost to damage, or "" if the last loss was over a week ago.
func (d Dir) Report() string {
	info, err := os.Stat(d.path(reportFile))
	if err != nil || time.Since(info.ModTime()) > reportTTL {
		return ""
	}
	b, _ := os.ReadFile(d.path(reportFile)) // the log has it too
	return strings.TrimFunc(string(b), unicode.IsControl)
}
