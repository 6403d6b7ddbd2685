package blobfetch

import (
	"math"
	"time"
)

// Policy holds all thresholds. Sizes are in bytes, and rates in bytes per second. Its methods change nothing.
type Policy struct {
	// Tick is how often the policy is asked if nothing happens, and SlowTick the same once a download is steady.
	Tick, SlowTick time.Duration
	// A rate counts once it covers SampleTime or SampleSize.
	SampleTime time.Duration
	SampleSize int64

	// A blob of up to MinSplit takes one request, unless readers wait at several places.
	MinSplit int64
	// A claim is to take ClaimTime, or RoundTrips times the source's latency if that is more. Towards the end it
	// shrinks to MinClaimTime, so that all transfers finish together.
	ClaimTime, MinClaimTime time.Duration
	RoundTrips              int
	MinClaim                int64
	// The range of an extra connection is to take up to RangeTime.
	RangeTime time.Duration
	// A transfer is cut if it takes longer than ClaimTime to reach a reader, or MaxReaderWait in a blob up to MinSplit.
	MaxReaderWait time.Duration
	// The last InFlight bytes of a response may have left the registry already, so a cut would have them sent twice.
	// Readers wait up to KeepAlive for them.
	InFlight int64

	// Each download gets one connection. A registry's connections then double, up to MaxConnections, while each new one
	// adds FullGain of an old one's rate within RampSamples measurements. With less, it may only have taken bandwidth
	// from other machines. It stays if it adds MinGain and nothing is relayed, but no more follow. Readers get
	// connections beyond that.
	MaxConnections        int
	FullGain, MinGain     float64
	RampSamples           int
	MinConnectionRate     float64       // below it, more connections would make relays look stalled
	RampStep, MaxRampStep time.Duration // how long one measurement takes
	RampPause             time.Duration // how long no connection is added after one that did not help
	Memory                time.Duration // how long a registry's rate counts
	HostMemory            time.Duration // how long the result of extra connections counts

	MaxHolders  int
	MaxSlowness float64       // a holder that many times slower than the best gets no claims
	SearchAgain time.Duration // the first pause between searches for more holders; it doubles
	MaxSearches int           // searches in a row that bring less than MinClaim

	// Frozen is how long a transfer may be silent if another can take over, and Stall if none can. The registry
	// gets twice as long.
	Frozen, Stall time.Duration
	// Silence is how long the registry may send nothing before the last resort is tried.
	Silence time.Duration
	// A rate limit is waited out for MaxRetryWait, or for MaxResumeWait once the registry has sent a part.
	MaxRetryWait, MaxResumeWait time.Duration
	// After MaxMismatches, peers are only the last resort, so each node takes its own copy. One liar can cause two:
	// through a relay, and directly. After GiveUpMismatches, the download fails.
	MaxMismatches, GiveUpMismatches int

	// These say when peers are slow. A blob below MinRatedSize says little about a holder, which is then given as much
	// time as a relay.
	Holders, Relays, Swarms SlowLimit
	MinRatedSize            int64
	// Silences of at least MinPause are excused, up to MaxPauses in all.
	MinPause, MaxPauses time.Duration
	// A trial can be won after MinTrial, and ends after MaxTrial. The pause after a lost one doubles from TrialPause.
	MinTrial, MaxTrial, TrialPause time.Duration
	// A trial begins up to TrialLead ahead of the peers. Some mirrors would take too long to reach a range further on.
	TrialLead time.Duration

	// A reader that has waited KeepAlive for untrusted bytes gets KeepAliveSize of them confirmed, because clients give
	// up after 15 to 30 seconds.
	KeepAlive     time.Duration
	KeepAliveSize int64
	// MaxConfirm is the most that is downloaded again so that readers can pass the bytes of a dropped peer.
	MaxConfirm int64
	// A reader of up to ShortRead need not share the link with the rest of the blob. Nor need it wait for peers, until
	// such readers have taken ShortReadShare of the blob from the registry.
	ShortRead      int64
	ShortReadShare float64

	// A source gets up to MaxUrgent requests for urgent ranges at once. A holder may be silent for UrgentSilence.
	MaxUrgent     int
	UrgentSilence time.Duration
}

// A SlowLimit says when a kind of peer is compared with the registry.
type SlowLimit struct {
	Rate      float64       // the peers together are slower than this,
	After     time.Duration // have been measured for this long,
	Lag       time.Duration // and have fallen this far behind
	Margin    float64       // how many times faster the registry must be
	TrialSize int64         // the least that a trial requests
}

// DefaultPolicy returns the thresholds for a node's default settings.
func DefaultPolicy() Policy {
	const ms = time.Millisecond
	return Policy{
		Tick:       50 * ms,
		SlowTick:   500 * ms,
		SampleTime: 200 * ms,
		SampleSize: 1 << 20,

		MinSplit:      8 << 20,
		ClaimTime:     time.Second,
		MinClaimTime:  250 * ms,
		RoundTrips:    10,
		MinClaim:      128 << 10,
		RangeTime:     4 * time.Second,
		MaxReaderWait: 3 * time.Second,
		InFlight:      512 << 10,

		MaxConnections:    16,
		FullGain:          0.8,
		RampSamples:       3,
		MinGain:           0.4,
		MinConnectionRate: 128 << 10,
		RampStep:          250 * ms,
		MaxRampStep:       2 * time.Second,
		RampPause:         15 * time.Second,
		Memory:            time.Minute,
		HostMemory:        10 * time.Minute,

		MaxHolders:  6,
		MaxSlowness: 16,
		SearchAgain: 4 * time.Second,
		MaxSearches: 8,

		Frozen:           1500 * ms,
		Stall:            15 * time.Second,
		Silence:          10 * time.Second,
		MaxRetryWait:     10 * time.Second,
		MaxResumeWait:    2 * time.Minute,
		MaxMismatches:    8,
		GiveUpMismatches: 24,

		Holders: SlowLimit{Rate: 4 << 20, Lag: 333 * ms, Margin: 2, TrialSize: 256 << 10},
		// A relay's source usually fills the site's internet link, and more requests would only slow it down.
		Relays:       SlowLimit{Rate: 512 << 10, After: 3 * time.Second, Margin: 2, TrialSize: 256 << 10},
		Swarms:       SlowLimit{Rate: math.Inf(1), After: 200 * ms, Margin: 1, TrialSize: 4 << 20},
		MinRatedSize: 4 << 20,
		MinPause:     200 * ms,
		MaxPauses:    2 * time.Second,
		MinTrial:     500 * ms,
		MaxTrial:     2 * time.Second,
		TrialPause:   4 * time.Second,
		TrialLead:    4 * time.Second,

		KeepAlive:      8 * time.Second,
		KeepAliveSize:  8 << 10,
		MaxConfirm:     1 << 20,
		ShortRead:      4 << 20,
		ShortReadShare: 1.0 / 32,

		MaxUrgent:     12,
		UrgentSilence: 5 * time.Second,
	}
}
