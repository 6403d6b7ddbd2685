package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// A lost journal is an error for a week after it was noticed and after witnesses last saw it. The local time alone
// could be forged.
func TestLostJournalIsError(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC)
	long := now.Add(-30 * 24 * time.Hour)
	for name, c := range map[string]struct {
		last, noticed time.Time
		alarm         bool
	}{
		"not written down":     {long, time.Time{}, true},
		"noticed an hour ago":  {long, now.Add(-time.Hour), true},
		"noticed long ago":     {long, long, false},
		"seen after it was so": {now.Add(-time.Hour), long, true},
	} {
		check := api.JournalCheck{Configured: true, Entries: 3, Cosigned: 3, CosignedBy: 2, Lost: []api.JournalLost{{Journal: 77, Cosigned: 1000, Last: c.last, Noticed: c.noticed}}}
		err := journalCheckError(check, now)
		if errors.Is(err, errChangedJournal) != c.alarm || c.alarm && !strings.Contains(err.Error(), "journal 77, of which witnesses had cosigned 1000 entries, is missing here") {
			t.Errorf("%s: %v", name, err)
		}
		if lines := strings.Join(journalCheckView(check).lines, "\n"); !strings.Contains(lines, "journal 77") {
			t.Errorf("%s: %s", name, lines)
		}
	}
}
