package notices

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// The key prefixes of the FileDate that this node has imported, and of the one that peers have reported.
const (
	fileDateKey     = "log-file/"
	peerFileDateKey = "log-file/peer/"
)

// A FileDate says how many entries a log had in a file from which it was imported, and that file's date. Nobody has
// signed it.
type FileDate struct {
	Size    uint64    `json:"size"`
	Written time.Time `json:"written"`
}

// isValid also rules out the years that JSON cannot encode in UTC.
func (d FileDate) isValid() bool { return d.Size > 0 && d.Written.Unix() > 0 }

// FileDate returns the date of the file behind the local copy of author's log, and whether this node has imported that
// file itself. The date is zero if the log has entries that no known file had.
func (s *Store) FileDate(author ledger.AuthorID) (date FileDate, isImported bool) {
	head, _ := s.deps.Ledger.Head(author) // an unreadable log counts as empty
	if own := s.readFileDate(fileDateKey, author); own.Size > 0 && own.Size == head.Size {
		return own, true
	}
	if reported := s.readFileDate(peerFileDateKey, author); reported.Size >= head.Size { // a date can precede its log
		return reported, false
	}
	return FileDate{}, false
}

func (s *Store) readFileDate(prefix string, author ledger.AuthorID) (date FileDate) {
	_ = s.deps.Records.View(func(tx kv.Txn) error { // most logs have none
		b, err := tx.Get(prefix + string(author))
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &date)
	})
	return date
}

func (s *Store) saveFileDate(prefix string, author ledger.AuthorID, date FileDate) error {
	date.Written = date.Written.UTC()
	return s.save(map[string][]byte{prefix + string(author): peers.Encode(date)})
}

// SetFileDate records that this node has imported author's log from a file. It reports whether that file is newer than
// all earlier ones.
func (s *Store) SetFileDate(author ledger.AuthorID, date FileDate) (isNewer bool, _ error) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	last := s.readFileDate(fileDateKey, author)
	isNewer = date.Size > last.Size || (date.Size == last.Size && date.Written.After(last.Written))
	if !isNewer || !date.isValid() {
		return false, nil
	}
	return true, s.saveFileDate(fileDateKey, author, date)
}

// addPeerFileDate records a date that a peer has reported, if it is the latest that covers the local log.
func (s *Store) addPeerFileDate(author ledger.AuthorID, date FileDate) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	head, _ := s.deps.Ledger.Head(author) // an unreadable log counts as empty
	last := s.readFileDate(peerFileDateKey, author)
	isNewer := last.Size < head.Size || date.Written.After(last.Written)
	if date.Size < head.Size || !isNewer {
		return nil
	}
	return s.saveFileDate(peerFileDateKey, author, date)
}

// forgetPeerFileDate deletes the reported date of a log that is not stored.
func (s *Store) forgetPeerFileDate(author ledger.AuthorID) {
	if s.readFileDate(peerFileDateKey, author).Size == 0 || s.localLog(author).Rank > 0 {
		return
	}
	if err := s.save(map[string][]byte{peerFileDateKey + string(author): nil}); err != nil {
		s.log.Warn("cannot delete the date of a log", "author", author, "err", err)
	}
}

// mayBeInSite reports whether p could be in the same site without a network. Only such peers exchange file dates.
func (s *Service) mayBeInSite(p peer.ID) bool {
	r := s.deps.Router
	return r != nil && (!r.ExpectsOutside() || !r.IsOutside(p))
}

// MayBeOfflineSite reports whether this node has peers, and none of them shows that it has reached the internet.
func (s *Service) MayBeOfflineSite() bool {
	return s.isOnline() && !slices.ContainsFunc(s.deps.Net.Connected(), func(p peer.ID) bool { return !s.mayBeInSite(p) })
}

// fileDateFor returns the date of author's log for a message to p. It may be zero.
func (s *Service) fileDateFor(p peer.ID, author ledger.AuthorID) FileDate {
	if author == s.deps.Store.deps.Self || !s.mayBeInSite(p) {
		return FileDate{}
	}
	date, _ := s.deps.Store.FileDate(author)
	return date
}

// acceptFileDate records the date in a message from p. A date in the future counts as now.
func (s *Service) acceptFileDate(p peer.ID, author ledger.AuthorID, date FileDate) {
	if !date.isValid() || !s.mayBeInSite(p) {
		return
	}
	if now := s.deps.Now(); date.Written.After(now) {
		date.Written = now
	}
	if err := s.deps.Store.addPeerFileDate(author, date); err != nil {
		s.log.Warn("cannot save the date of a log", "author", author, "err", err)
	}
}
