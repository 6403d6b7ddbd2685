package forward

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/dockchains/dockchain/internal/kv"
)

// cursorPrefix precedes an endpoint's name in the database key of its cursor.
const cursorPrefix = "journal-endpoint/"

// cursor is an endpoint's delivery position in the journal.
type cursor struct {
	Journal uint64 `json:"journal"` // ID of the journal being forwarded; 0 if none existed yet
	Next    uint64 `json:"next"`    // first entry that was not sent
	// Lost counts entries that were already sent, but were missing from the end of the journal at startup. It is reset
	// once the endpoint has been notified of the loss.
	Lost uint64 `json:"lost,omitempty"`
	// Cuts counts how often the journal lost entries from its end that were already sent. Their numbers get reused, so
	// event IDs include Cuts to stay unique.
	Cuts int `json:"cuts,omitempty"`
}

// firstUnsent returns the number of the first journal entry that the endpoint has not received. If entries that were
// already sent have been truncated from the journal, their numbers are reused, so the result is p.Next minus p.Lost.
func (p cursor) firstUnsent() uint64 { return p.Next - min(p.Lost, p.Next) }

// loadCursors loads the endpoints' cursors, creates cursors for new endpoints, and deletes those of removed endpoints.
func (s *Service) loadCursors() error {
	known := map[string][]byte{}
	err := s.cfg.Places.View(func(tx kv.Txn) error {
		for name, raw := range tx.Each(cursorPrefix, "") {
			known[name] = raw
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	changes := map[string][]byte{} // nil: to be removed
	for name := range known {
		if !slices.ContainsFunc(s.endpoints, func(ep *endpoint) bool { return ep.Name == name }) {
			changes[name] = nil
		}
	}
	for _, ep := range s.endpoints {
		number, size := s.cfg.Journal.Number(), s.cfg.Journal.Size()
		switch raw, ok := known[ep.Name]; {
		case !ok || json.Unmarshal(raw, &ep.pos) != nil:
			ep.pos = cursor{Journal: number}
			if !ep.FromStart {
				ep.pos.Next = size
			}
		case ep.pos.Journal == number && size < ep.pos.firstUnsent(): // record the truncation before entry numbers are reused
			ep.pos.Lost = ep.pos.Next - size
		default:
			continue
		}
		if changes[ep.Name], err = json.Marshal(ep.pos); err != nil {
			return err
		}
	}
	if len(changes) == 0 {
		return nil
	}
	if err := s.writeRecords(changes); err != nil { // a full disk must not prevent startup
		s.log.Warn("cannot save the progress of endpoints of the journal", "err", err)
	}
	return nil
}

func (s *Service) writeRecords(records map[string][]byte) error {
	return s.cfg.Places.Update(func(tx kv.Txn) error {
		var errs []error
		for name, raw := range records {
			if raw == nil {
				errs = append(errs, tx.Delete(cursorPrefix+name))
			} else {
				errs = append(errs, tx.Set(cursorPrefix+name, raw))
			}
		}
		return errors.Join(errs...)
	})
}

func (s *Service) saveCursor(name string, at cursor) error {
	raw, err := json.Marshal(at)
	if err != nil {
		return err
	}
	return s.writeRecords(map[string][]byte{name: raw})
}
