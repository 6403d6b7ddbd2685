package forward

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/dockchains/dockchain/node/kv"
)

// cursorPrefix is before the name of an endpoint in the key of its record.
const cursorPrefix = "journal-endpoint/"

// cursor is how far an endpoint is.
type cursor struct {
	Journal uint64 `json:"journal"` // its number; 0: there was none
	Next    uint64 `json:"next"`    // first entry that was not sent
	// Lost is how many entries before Next were gone when the journal was opened, of which the
	// endpoint was not told yet.
	Lost uint64 `json:"lost,omitempty"`
	// Cuts is how often entries were gone from the journal's end that had been sent: their
	// numbers come again, for others.
	Cuts int `json:"cuts,omitempty"`
}

// firstUnsent is the first entry that an endpoint does not have of the journal as it is.
func (p cursor) firstUnsent() uint64 { return p.Next - min(p.Lost, p.Next) }

// loadCursors reads the records of the endpoints, begins those of new ones, and removes those of
// endpoints that are configured no more.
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
		case ep.pos.Journal == number && size < ep.pos.firstUnsent(): // noted before others take the numbers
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
	if err := s.writeRecords(changes); err != nil { // as on a full disk, which is no reason not to start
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
