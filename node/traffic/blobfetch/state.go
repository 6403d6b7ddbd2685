package blobfetch

import (
	"cmp"
	"slices"
	"time"
)

// state is all that the policy knows about a download. Its times count from the download's start.
type state struct {
	Progress
	Demand
	now     time.Duration
	size    int64
	want    Range
	window  int64 // see Job.Window
	horizon int64 // the store has no space from this offset on
	grant   grant

	registry  registry
	peers     []*source
	transfers []*transfer

	holders     map[string]*source // for urgent ranges, by name
	storedAhead Set                // what urgent transfers and trials have stored

	peerSpeed  peerMeter
	nextTrial  time.Duration
	trialPause time.Duration
	waiting    map[int64]time.Duration // since when a reader has been at each position
	shortReads int64                   // bytes that the registry was asked for beside peers, for short readers
	mismatches int

	search searchState
}

type searchState struct {
	running     Search
	isElected   bool          // the last search found no holder or relay
	isExhausted bool          // the last resort has found nobody since the registry failed
	fruitless   int           // searches since the download last grew
	mostBytes   int64         // the size to which it grew then
	lastResort  time.Duration // when that search last ended
	rescues     int           // how often it found a peer
	moreHolders int           // searches for more holders beside the present peers
	peersSince  time.Duration // when the first of those peers was found
}

// A source is a Source and what is known about it.
type source struct {
	Source
	info     Info
	speed    meter         // of one transfer
	latency  time.Duration // the shortest time to a response
	received int64
	stored   Set // the bytes in the store that it has sent

	lastUrgent            time.Duration // when it last sent urgent bytes
	urgentAt, urgentPause time.Duration // the end and the length of its pause after an urgent request has failed
}

// registry is the registry's source and health.
type registry struct {
	*source
	isAnswering bool          // its last request succeeded, so more than one may be sent
	noRanges    bool          // it sends the blob only from its start
	fewRequests bool          // see Job.LoginExpires; also set by a rate limit
	lastData    time.Duration // or when it became the only source
	backups     int           // how often the patience with silent responses has doubled

	hasRanges      bool // it has sent a range
	hasQuickRanges bool // it has sent one from far into the blob without a delay

	hasFailed    bool // in any request of this download
	hasRefused   bool // in one of them, it has said that another would fail too
	isFailing    bool // no new byte has come since a request failed, at failingSince
	failingSince time.Duration
	round        int // requests of the same round count as one failure
	retryAt      time.Duration
	ceiling      int // the most connections that it accepted before it refused one
	ceilingUntil time.Duration
	err          error // set once it is given up
}

// A purpose is the reason for a transfer.
type purpose int

const (
	fill      purpose = iota // deliver missing bytes; only such transfers reserve their claim
	trial                    // time the registry
	confirm                  // let a reader continue before the digest has matched
	shortRead                // the same for all that the reader wants
	urgent                   // deliver an urgent range
)

// A transfer is a request to a source.
type transfer struct {
	source  *source
	purpose purpose
	claim   Range // From follows the bytes that arrive
	stream  Range // what it can still deliver
	began   time.Duration
	isExtra bool // it is an extra connection

	round, backups int // the registry's at the start

	isOpen           bool
	speed            meter
	silence          time.Duration
	received, stored int64

	worker
}

func (t *transfer) timeLeft() time.Duration { return timeFor(t.claim.Len(), t.speed.rate()) }

// isRival reports whether t and other expect the same byte from the same source.
func (t *transfer) isRival(other *transfer) bool {
	return other != t && other.source == t.source && other.purpose == t.purpose && other.claim.From == t.claim.From
}

// windowShare returns the most that one of several connections should claim.
func (s *state) windowShare() int64 {
	if s.window == 0 || s.window >= s.want.Len() {
		return s.size
	}
	return s.window / int64(2*max(s.grant.connections, 1))
}

// gaps returns the missing bytes that no transfer has claimed.
func (s *state) gaps() Set {
	taken := s.Have
	for _, t := range s.fills(nil) {
		taken = taken.With(t.claim)
	}
	return taken.Missing(s.want)
}

// fills returns the transfers of src that deliver missing bytes, in order of offset. A nil src means all sources.
func (s *state) fills(src *source) []*transfer {
	all := slices.DeleteFunc(slices.Clone(s.transfers), func(t *transfer) bool {
		return t.purpose != fill || (src != nil && t.source != src)
	})
	slices.SortFunc(all, func(a, b *transfer) int { return cmp.Compare(a.claim.From, b.claim.From) })
	return all
}

// streaming returns the number of registry connections that are delivering missing bytes.
func (s *state) streaming() int {
	return len(slices.DeleteFunc(s.fills(s.registry.source), func(t *transfer) bool { return !t.isOpen }))
}

// firstMissing returns the offset up to which the download is complete.
func (s *state) firstMissing() int64 { return s.Have.End(s.want.From) }

func (s *state) missing() int64 { return s.Have.Missing(s.want).Len() }

func (s *state) isWhole() bool { return s.want.Len() == s.size }

// usesRegistry reports whether the missing bytes are to come from the registry.
func (s *state) usesRegistry() bool {
	return len(s.peers) == 0 && s.search.isElected && s.registry.err == nil
}

// advance lets time pass. A transfer that waits for this node is not timed.
func (s *state) advance(d time.Duration) {
	s.now += d
	awaitsPeer := false
	for _, t := range s.transfers {
		isPeer := t.source != s.registry.source
		if t.held != nil {
			if !isPeer {
				s.registry.lastData = s.now
			}
			continue
		}
		t.silence += d
		if t.isOpen || isPeer {
			t.speed.add(0, d)
			t.source.speed.add(0, d)
		}
		awaitsPeer = awaitsPeer || (isPeer && t.purpose != urgent)
	}
	if awaitsPeer {
		s.peerSpeed.silence += d
	}
}

// setDemand records the readers' positions.
func (s *state) setDemand(d Demand) {
	waiting := make(map[int64]time.Duration, len(d.Readers))
	for _, r := range d.Readers {
		since, ok := s.waiting[r.From]
		if !ok {
			since = s.now
		}
		waiting[r.From] = since
	}
	s.Demand, s.waiting = d, waiting
	if s.isUrgentStuck() {
		s.Preempted, s.MaxRate = false, 0
	}
}

// isPaced reports whether t is limited to MaxRate.
func (s *state) isPaced(t *transfer) bool { return s.MaxRate > 0 && t.purpose != urgent }
