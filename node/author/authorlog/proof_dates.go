package authorlog

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
)

// maxDatesInProof limits the bytes of timestamps in a proof, so that the file stays within MaxProofFile.
const maxDatesInProof = 1 << 20

// AddTo sets p.Dates to the timestamps of the entries in p. The proof must be in dockchain's own format.
func (d *Dates) AddTo(ctx context.Context, p *api.LedgerProof) {
	checked, err := CheckSignatures([]byte(p.Proof), Checking{})
	if err != nil {
		return
	}
	var lines []string
	size := 0
	for _, s := range checked.Signatures {
		for _, line := range d.prove(ctx, ledger.AuthorID(s.Author), s.Entry, s.Size) {
			if !slices.Contains(lines, line) && size+len(line) <= maxDatesInProof && len(lines) < dated.MaxProofs {
				lines, size = append(lines, line), size+len(line)
			}
		}
	}
	p.Dates = strings.Join(lines, "")
}

// proofDates holds the timestamps parsed from a proof file, and the number of malformed ones.
type proofDates struct {
	all    []dated.Proof
	broken int
}

// parseProofDates returns the timestamps in a proof file, and the number of malformed ones. They come after the JSON
// document.
func parseProofDates(proof []byte) (all []dated.Proof, broken int) {
	if text, _ := typed.Decode(proof); !strings.Contains(text, "dated:") {
		return nil, 0 // most proofs have none, so do not parse the JSON again
	}
	file, _ := parseProofFile(proof) // a broken file has no timestamps
	return dated.ParseProofs(file.trailer)
}

// datesOf verifies the proof file's timestamps for the log entry at index, against that log's checkpoint c. all has
// the earliest valid date from each issuer, and wrong the reasons why timestamps were rejected.
func (by Checking) datesOf(index uint64, c ledger.Checkpoint) (all []api.Date, wrong []string) {
	if by.dates.broken > 0 {
		wrong = append(wrong, dated.ErrNotDated.Error()+": a line that begins with dated: is damaged")
	}
	checked := 0
	for _, p := range by.dates.all {
		if p.Checkpoint.Origin != c.Origin || p.Checkpoint.Size <= index || checked == maxStampsPerAuthority*maxAuthorities {
			continue
		}
		checked++
		before, who, err := p.Check(c, cmp.Or(by.Dates, &dated.Trust{}))
		if err == nil {
			err = dated.CheckClock(p.Stamp.Kind, before, by.Now)
		}
		if err == nil {
			all = append(all, DateOf(p.Stamp.Kind, before, who))
		} else if !slices.Contains(wrong, err.Error()) {
			wrong = append(wrong, err.Error())
		}
	}
	return earliestOfEach(all), wrong
}

// provenAt returns the earliest time at which a log entry is proven to have existed. The candidates are its timestamps
// in dates, the time at which a quorum of witnesses cosigned the checkpoint note, and the current time.
func (by Checking) provenAt(dates []api.Date, note []byte) time.Time {
	times := []time.Time{by.Now}
	for _, d := range dates {
		times = append(times, d.Before)
	}
	if by.witnesses != nil {
		if d := witnessedDate(policy.Rule{Policy: by.witnesses, Now: func() time.Time { return by.Now }}.Judge(note)); d != nil {
			times = append(times, d.Before)
		}
	}
	return slices.MinFunc(times, time.Time.Compare)
}
