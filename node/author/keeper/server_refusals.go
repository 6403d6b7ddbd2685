package keeper

import (
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

const (
	// maxRefusals limits the remembered refusals of proved signers, and apart from them those of strangers.
	maxRefusals = 10
	refusalTTL  = 7 * 24 * time.Hour
)

// A Refusal counts the requests in one author's name that failed for the same reason.
type Refusal struct {
	Author   ledger.AuthorID // "" if the signer named no valid id
	IsProved bool            // the signer has a current or former key of Author
	Reason   string
	Count    int
	Last     time.Time
}

// A refusalHistory holds the recent refusals. Strangers cannot displace those of proved signers.
type refusalHistory struct {
	mu                sync.Mutex
	proved, strangers []Refusal // newest first
}

func (h *refusalHistory) add(author ledger.AuthorID, isProved bool, reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := &h.strangers
	if isProved {
		list = &h.proved
	}
	all := []Refusal{{Author: author, IsProved: isProved, Reason: printable(reason), Count: 1, Last: time.Now()}}
	for _, old := range slices.DeleteFunc(*list, Refusal.isExpired) {
		if old.Author == author && old.Reason == all[0].Reason {
			all[0].Count += old.Count
		} else if len(all) < maxRefusals {
			all = append(all, old)
		}
	}
	*list = all
}

func (r Refusal) isExpired() bool { return time.Since(r.Last) > refusalTTL }

// Refusals returns the last week's refusals since the start: those of proved signers first, and then newest first.
func (s *Server) Refusals() []Refusal {
	s.refused.mu.Lock()
	defer s.refused.mu.Unlock()
	return slices.DeleteFunc(slices.Concat(s.refused.proved, s.refused.strangers), Refusal.isExpired)
}
