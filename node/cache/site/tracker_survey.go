package site

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// surveyTTL is how long a tracker reuses the result of a survey.
	surveyTTL  = 30 * time.Second
	maxSurveys = 1024
	// surveyCopies is how many members a survey names for the same information, in case some leave.
	surveyCopies = 3
)

// surveyRequest asks a tracker which members know a tag, or an image's signatures. Exactly one field is set.
type surveyRequest struct {
	Tag    string        `json:"tag,omitempty"` // HOST/REPO:TAG
	Signed digest.Digest `json:"signed,omitempty"`
}

func (q surveyRequest) Validate() error {
	switch {
	case q.Tag == "":
		return image.CheckDigest(q.Signed)
	case q.Signed != "":
		return errors.New("both a tag and a digest")
	}
	return tags.CheckName(q.Tag)
}

func (q surveyRequest) key() digest.Digest { return trackerKey(q.Tag + q.Signed.String()) }

type surveyResponse struct {
	peerList
	Asked int `json:"asked"` // how many members the tracker asked
}

type cachedSurvey struct {
	surveyResponse
	until time.Time
}

// MembersWithTag returns the members that are worth asking for their cached result of a tag (HOST/REPO:TAG).
func (s *Site) MembersWithTag(ctx context.Context, tag string) []peer.ID {
	return s.informedMembers(ctx, surveyRequest{Tag: tag})
}

// RequestSignatures asks neighbours for the signatures of image d, and returns the responses that arrive in time.
func (s *Site) RequestSignatures(ctx context.Context, d digest.Digest) [][]byte {
	to := slices.DeleteFunc(s.neighbours(AllNeighbours), s.IsMember)
	to = append(to, s.informedMembers(ctx, surveyRequest{Signed: d})...)
	return slices.Collect(maps.Values(s.requestAll(ctx, to, peers.OpSigned, signatures.EncodeRequest(d))))
}

// informedMembers returns the tracker of q and the members that it names. It returns all members if the site is small,
// or if no tracker that knows the site responds in time.
func (s *Site) informedMembers(ctx context.Context, q surveyRequest) []peer.ID {
	if !s.HasSecret() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	all := s.Members()
	for _, tracker := range s.localTrackers(q.key()) {
		a, err := s.requestSurvey(ctx, tracker.peer, q)
		if ctx.Err() != nil {
			break
		}
		if err == nil && a.Asked >= min(len(all), minLargeSite) {
			return s.connectAll(ctx, slices.Concat(a.Peers, []peer.ID{tracker.peer}), tracker.peer)
		}
	}
	return all
}

// connectAll connects to the members that via has named, and returns those that can be asked.
func (s *Site) connectAll(ctx context.Context, named []peer.ID, via peer.ID) []peer.ID {
	var wg sync.WaitGroup
	for _, p := range named {
		if p != s.deps.Net.ID() {
			wg.Go(func() { _ = s.connect(ctx, referral{peer: p, via: via}) }) // IsMember shows the result
		}
	}
	wg.Wait()
	return slices.DeleteFunc(named, func(p peer.ID) bool { return !s.IsMember(p) || !s.isInScope(p, AllNeighbours) })
}

func (s *Site) requestSurvey(ctx context.Context, tracker peer.ID, q surveyRequest) (surveyResponse, error) {
	if tracker == s.deps.Net.ID() {
		return s.survey(ctx, q)
	}
	b, err := s.deps.Net.Request(ctx, tracker, peers.OpSurvey, peers.Encode(q))
	if err != nil {
		return surveyResponse{}, err
	}
	return peers.DecodeMessage[surveyResponse](b)
}

// handleSurvey responds to a member with the members that know a tag or signatures.
func (s *Site) handleSurvey(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[surveyRequest](req)
	if err != nil {
		return nil, err
	}
	if !s.IsMember(from) {
		return nil, api.ErrNotFound
	}
	a, err := s.survey(ctx, q)
	if err != nil {
		return nil, err
	}
	return peers.Encode(a), nil
}

// survey asks all connected members about q, unless it has done so recently.
func (s *Site) survey(ctx context.Context, q surveyRequest) (surveyResponse, error) {
	key := q.key()
	unlock, err := s.surveying.Lock(ctx, key.String())
	if err != nil {
		return surveyResponse{}, err
	}
	defer unlock()
	members := s.Members()
	if last, _ := s.surveys.Get(key); time.Now().Before(last.until) && last.Asked >= min(len(members), minLargeSite) {
		return last.surveyResponse, nil
	}
	a := surveyResponse{Asked: len(members)}
	if q.Tag != "" {
		asking, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
		defer cancel()
		informed := tags.Survey(asking, s.deps.Net, members, q.Tag)
		a.Peers = informed[:min(len(informed), surveyCopies)]
	} else {
		answers := s.requestAll(ctx, members, peers.OpSigned, signatures.EncodeRequest(q.Signed))
		a.Peers = signatureHolders(answers, q.Signed)
	}
	if ctx.Err() != nil {
		return surveyResponse{}, context.Cause(ctx)
	}
	s.surveys.Set(key, cachedSurvey{a, time.Now().Add(surveyTTL)})
	return a, nil
}

// signatureHolders returns a few members whose responses together have all known signatures of image d.
func signatureHolders(answers map[peer.ID][]byte, d digest.Digest) (holders []peer.ID) {
	copies := map[string]int{}
	for p, b := range answers {
		all, _ := signatures.DecodeResponse(b, d) // an invalid response has none
		isNeeded := false
		for _, one := range all {
			key := string(one.Signature) + string(one.Payload)
			copies[key]++
			isNeeded = isNeeded || copies[key] <= surveyCopies
		}
		if isNeeded && len(holders) < maxListedPeers {
			holders = append(holders, p)
		}
	}
	return holders
}
