package diagnosis

import (
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func timestamps(f Facts) (all found) {
	for _, service := range f.Status.Timestamps {
		if text, isBad := OfTimestamps(service, f.Now); isBad {
			all = append(all, warn(service.Service+" gives no dates", text,
				"correct its address, or name another service with dockchain config set timestamp URL && dockchain restart"))
		}
	}
	return all
}

// OfTimestamps describes the status of a timestamp service. isBad is true if the service is misconfigured or has been
// failing for a day.
func OfTimestamps(s api.TimestampService, now time.Time) (text string, isBad bool) {
	switch {
	case s.Problem != "" && s.FailingSince.IsZero():
		return s.Service + ": " + s.Problem, true
	case s.Problem != "":
		away := now.Sub(s.FailingSince)
		text = fmt.Sprintf("%s has not answered for %s: %s", s.Service, units.Duration(max(away, time.Second)), s.Problem)
		return text, away >= 24*time.Hour
	case s.Dated.IsZero():
		text = s.Service + ": no stamp yet"
	default:
		text = s.Service + ": last stamp " + units.Ago(s.Dated, now)
	}
	if s.Pending > 0 {
		text += fmt.Sprintf(", %d pending", s.Pending)
	}
	return text, false
}

// readerKeys warns if the node lacks the key of someone for whom it encrypts documents.
func readerKeys(f Facts) (all found) {
	for _, cause := range f.Status.MissingKeys {
		all = append(all, warn("a reader's or trustee's key is missing", cause,
			"dockchain author reader-key makes and announces one"))
	}
	return all
}

// journalCopies checks the receivers of this machine's journal, and the copies of other machines' journals.
func journalCopies(f Facts) (all found) {
	for _, e := range f.Status.JournalEndpoints {
		if e.Error != "" {
			all = append(all, warn("the journal is not forwarded to "+e.Name, e.Error, "check that endpoint and its settings"))
		}
	}
	for _, t := range f.Status.JournalCopiedTo {
		if t.Error != "" {
			all = append(all, warn("the journal is not copied to "+t.Peer, t.Error,
				"check that its node runs, and accepts this machine's journal"))
		}
	}
	for _, c := range f.Status.JournalCopies {
		if c.Wrong != "" {
			all = append(all, warn("the journal of "+c.Name+" no longer matches its copy here",
				"entries were changed or removed on that machine", "find out why; the original is kept here"))
		}
		if c.Silent {
			all = append(all, warn(c.Name+" has stopped sending its journal",
				"its machine or node is down, or the network is interrupted", "start it, or run dockchain doctor there"))
		}
	}
	return all
}
