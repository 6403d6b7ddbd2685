package notices

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxData limits the proofs in one response, and MaxResponse its encoding, in bytes.
	maxData     = 5 << 20
	MaxResponse = maxData * 3 / 2
	// A peer's offers may cost offerBurst bytes at once, and offerRate more each second.
	offerBurst, offerRate = 2 * maxData, 16 << 10
)

type request struct {
	Author ledger.AuthorID `json:"author"`
	Sum    []byte          `json:"sum,omitempty"`
	Offer  bool            `json:"offer,omitempty"`
	Want   []Slot          `json:"want,omitempty"`
	File   FileDate        `json:"file,omitzero"`
}

type response struct {
	List list     `json:"list,omitempty"`
	Log  Version  `json:"log,omitzero"`
	Data [][]byte `json:"data,omitempty"`
	Far  bool     `json:"far,omitempty"`
	File FileDate `json:"file,omitzero"`
	Own  bool     `json:"own,omitempty"`
}

func decodeRequest(b []byte) (q request, err error) {
	if err = json.Unmarshal(b, &q); err == nil {
		q.Author, err = ledger.ParseAuthorID(string(q.Author))
	}
	if err != nil || len(q.Want) > maxSlots {
		return request{}, fmt.Errorf("%w: invalid request for notices", api.ErrMalformed)
	}
	return q, nil
}

func decodeResponse(b []byte) (a response, err error) {
	// Counting the commas first keeps a response of many tiny items from filling the memory.
	if bytes.Count(b, []byte(",")) > 3*maxSlots || json.Unmarshal(b, &a) != nil || len(a.List)+len(a.Data) > maxSlots {
		return response{}, fmt.Errorf("%w: invalid response with notices", api.ErrMalformed)
	}
	return a, nil
}

// Handle answers a peer's request.
func (s *Service) Handle(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeRequest(req)
	if err != nil {
		return nil, err
	}
	log := s.deps.Store.localLog(q.Author)
	if log.isFrozen {
		s.importLog(ctx, q.Author)
	} else if s.deps.Router == nil {
		return nil, api.ErrNotFound
	}
	a := response{Far: !s.isNear(q.Author)}
	if q.Offer && !a.Far {
		s.acceptOffer(ctx, from, q)
	}
	set, size := s.deps.Store.get(q.Author), 0
	if log.Rank > 0 || set != nil { // otherwise peers could fill the disk with dates
		s.acceptFileDate(from, q.Author, q.File)
	}
	a.File = s.fileDateFor(from, q.Author)
	a.Own = q.Author == s.deps.Store.deps.Self && s.mayBeInSite(from)
	if log.Rank > 1 {
		a.Log = log.Version
	}
	if q.Want == nil && !bytes.Equal(q.Sum, set.sum()) {
		a.List = set.list()
	}
	named, isSent := set.withAliases(), map[*notice]bool{}
	for _, slot := range slices.Sorted(slices.Values(q.Want)) {
		if n := named[slot]; n != nil && !isSent[n] && size+len(n.data) <= maxData {
			a.Data, size, isSent[n] = append(a.Data, n.data), size+len(n.data), true
		}
	}
	return peers.Encode(a), nil
}

// acceptOffer makes this node a custodian of q's author, and gets what it lacks from the sender.
func (s *Service) acceptOffer(ctx context.Context, from peer.ID, q request) {
	isSame := func() bool { return bytes.Equal(q.Sum, s.deps.Store.get(q.Author).sum()) }
	budget, ok := s.offerBudgets.Get(from)
	if !ok {
		budget = rate.NewLimiter(offerRate, offerBurst)
		s.offerBudgets.Set(from, budget)
	}
	if !isSame() && budget.Tokens() > 0 {
		if a, err := s.request(ctx, from, request{Author: q.Author}); err == nil {
			size, _ := s.fetch(ctx, from, q.Author, a.List) // the next offer tries again
			budget.ReserveN(time.Now(), size)
		}
	}
	s.takeCustody(q.Author, isSame())
}

func (s *Service) request(ctx context.Context, p peer.ID, q request) (response, error) {
	q.File = s.fileDateFor(p, q.Author)
	b, err := s.deps.Net.Request(ctx, p, peers.OpNotices, peers.Encode(q))
	if err != nil {
		return response{}, err
	}
	return decodeResponse(b)
}

// fetch gets those of p's listed notices that this node lacks, and returns how many bytes p sent.
func (s *Service) fetch(ctx context.Context, p peer.ID, author ledger.AuthorID, listed list) (size int, err error) {
	q, set := request{Author: author}, s.deps.Store.get(author).withAliases()
	isDeferred, atHead := s.deps.IsDeferred != nil && s.deps.IsDeferred(author), localLog{Version: listed[headSlot]}
	for slot, v := range listed {
		isInProofs := isDeferred && slot != headSlot && !atHead.lacks(slot, v)
		if set.lacks(slot, v) && !isInProofs {
			q.Want = append(q.Want, slot)
		}
	}
	if q.Want == nil {
		return 0, nil
	}
	a, err := s.request(ctx, p, q)
	var all []*notice
	for _, data := range a.Data {
		size += len(data)
		proven, err := verify(data)
		if err != nil {
			s.deps.OnForgery(p)
			return size, err
		}
		all = append(all, proven...)
	}
	s.add(author, all)
	return size, err
}
