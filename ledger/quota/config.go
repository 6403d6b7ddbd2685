package quota

import (
	"errors"
	"fmt"
	"math"
	"time"
)

const (
	// DefaultWorkBits is the default proof of work, in bits, that a new author needs.
	DefaultWorkBits = 16
	// MaxWorkBits is the most proof of work that a node may require. It takes more than a day on one core.
	MaxWorkBits = 40
)

// Rate configures a token bucket: its sustained rate and its burst size.
type Rate struct {
	PerSecond float64
	Burst     int64
}

// Room is an amount of log storage, used for both quotas and usage.
type Room struct {
	Entries, Bytes int64
}

// Total limits the combined storage of all other authors' logs.
type Total struct {
	Authors, Bytes int64
}

// Config holds all limits. Fields that are zero get their defaults.
type Config struct {
	// PeerEntries limits the entries that one peer sends, including relayed ones. Default 200 a second, burst 10,000.
	PeerEntries Rate
	// PeerBytes limits the entry bytes that one peer sends. Default 1 MiB a second, burst 32 MiB.
	PeerBytes Rate
	// AuthorEntries limits the entries that one author publishes. Default 2 a second, burst 1,000.
	AuthorEntries Rate
	// AuthorBytes limits the entry bytes that one author publishes. Default 16 KiB a second, burst 4 MiB.
	AuthorBytes Rate
	// NewAuthors limits how many unknown authors may start publishing, across all peers. Default 20 a second, burst
	// 2,000.
	NewAuthors Rate
	// PeerAuthors limits how many unknown logs are downloaded from one peer, during sync or after gossip. Default 100
	// a second, burst 2,000.
	PeerAuthors Rate
	// PeerEvidence limits how many invalid proofs of an author's misbehaviour, such as a forked log, one peer may
	// send. Valid proofs are not counted. Default 1 a second, burst 200.
	PeerEvidence Rate
	// MaxSubjects is how many peers, and how many authors, the rate limiter tracks, at about 150 bytes each. Default
	// 16,384.
	MaxSubjects int

	// WorkBits is the minimum proof of work, in bits up to MaxWorkBits, for an author whom no trusted author vouches
	// for. Default 16; -1 for none.
	WorkBits int
	// Base is the storage quota of an author with exactly the minimum proof of work. Default 2,000 entries, 4 MiB.
	Base Room
	// PerVouch is the extra log storage that an author gets for each trusted author who vouches for them. Default
	// 20,000 entries, 32 MiB.
	PerVouch Room
	// MaxVouches is the maximum number of trusted authors who can each raise an author's storage quota by vouching for
	// that author. Default 16.
	MaxVouches int
	// Max caps the storage quota of any one author. Default 2,000,000 entries, 4 GiB.
	Max Room

	// Total limits the combined size of all other authors' logs. Default 200,000 authors, 16 GiB.
	Total Total
	// Unused is how long a stored log must go without a local request before it can be evicted for an equally ranked
	// log, one whose author has as many vouches and as much proof of work. Default 30 days.
	Unused time.Duration

	// Now is the clock. Default time.Now. Backward jumps are ignored; forward jumps only refill the buckets early.
	Now func() time.Time
}

// WithDefaults returns c with its zero fields filled in.
func (c Config) WithDefaults() Config {
	for r, d := range map[*Rate]Rate{
		&c.PeerEntries:   {200, 10_000},
		&c.PeerBytes:     {1 << 20, 32 << 20},
		&c.AuthorEntries: {2, 1_000},
		&c.AuthorBytes:   {16 << 10, 4 << 20},
		&c.NewAuthors:    {20, 2_000},
		&c.PeerAuthors:   {100, 2_000},
		&c.PeerEvidence:  {1, 200},
	} {
		if *r == (Rate{}) {
			*r = d
		}
	}
	for r, d := range map[*Room]Room{
		&c.Base:     {2_000, 4 << 20},
		&c.PerVouch: {20_000, 32 << 20},
		&c.Max:      {2_000_000, 4 << 30},
	} {
		if *r == (Room{}) {
			*r = d
		}
	}
	for n, d := range map[*int]int{&c.MaxSubjects: 16_384, &c.WorkBits: DefaultWorkBits, &c.MaxVouches: 16} {
		if *n == 0 {
			*n = d
		}
	}
	if c.Total == (Total{}) {
		c.Total = Total{Authors: 200_000, Bytes: 16 << 30}
	}
	if c.Unused == 0 {
		c.Unused = 30 * 24 * time.Hour
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	return c
}

// work returns the required proof of work in bits, mapping -1 (none) to 0.
func (c *Config) work() int { return max(c.WorkBits, 0) }

// Validate returns the joined errors of all invalid fields. Zero fields are valid.
func (c Config) Validate() error {
	var errs []error
	if c.WorkBits < -1 || c.WorkBits > MaxWorkBits {
		errs = append(errs, fmt.Errorf("work of %d bits: use 0 to %d", c.WorkBits, MaxWorkBits))
	}
	if c.MaxSubjects < 0 || c.MaxVouches < 0 {
		errs = append(errs, errors.New("a negative number of subjects or vouches"))
	}
	for _, r := range []struct {
		name string
		Rate
	}{
		{"entries of a peer", c.PeerEntries}, {"bytes of a peer", c.PeerBytes}, {"entries of an author", c.AuthorEntries},
		{"bytes of an author", c.AuthorBytes}, {"new authors", c.NewAuthors},
		{"new authors of a peer", c.PeerAuthors}, {"evidence of a peer", c.PeerEvidence},
	} {
		if r.Rate != (Rate{}) && !r.ok() {
			errs = append(errs, fmt.Errorf("rate of %s: the burst must be at least 1 and must refill within a year", r.name))
		}
	}
	for _, r := range []Room{c.Base, c.PerVouch, c.Max} {
		if r.Entries < 0 || r.Bytes < 0 {
			errs = append(errs, errors.New("storage quotas must not be negative"))
		}
	}
	if c.Total != (Total{}) && (c.Total.Authors < 1 || c.Total.Bytes < 1) {
		errs = append(errs, errors.New("all logs: allow at least one author and one byte"))
	}
	if c.Unused < 0 {
		errs = append(errs, errors.New("the time after which a log counts as unused must not be negative"))
	}
	return errors.Join(errs...)
}

// year is the maximum time that a bucket may take to refill. It keeps time arithmetic from overflowing.
const year = 365 * 24 * time.Hour

func (r Rate) ok() bool {
	return r.Burst > 0 && r.PerSecond > 0 && !math.IsInf(r.PerSecond, 0) && float64(r.Burst)/r.PerSecond <= year.Seconds()
}

// Allowance returns the storage quota of an author with the given proof of work and number of trusted vouches. It is
// zero if the work is too low and there is no vouch.
func (c Config) Allowance(workBits, vouches int) Room {
	c = c.WithDefaults()
	return c.allowance(workBits, vouches)
}

// WorkFor returns the minimum proof of work that gives an author without vouches a quota of at least bytes, or false
// if no amount does.
func (c Config) WorkFor(bytes int64) (bits int, ok bool) {
	c = c.WithDefaults()
	for bits = c.work(); bits <= MaxWorkBits; bits++ {
		if c.allowance(bits, 0).Bytes >= bytes {
			return bits, true
		}
	}
	return 0, false
}

func (c *Config) allowance(workBits, vouches int) (r Room) {
	vouches = min(max(vouches, 0), c.MaxVouches)
	if workBits >= c.work() {
		factor := int64(1) << min(workBits-c.work(), 30)
		r = Room{saturatingMul(c.Base.Entries, factor), saturatingMul(c.Base.Bytes, factor)}
	}
	r.Entries = saturatingAdd(r.Entries, saturatingMul(c.PerVouch.Entries, int64(vouches)))
	r.Bytes = saturatingAdd(r.Bytes, saturatingMul(c.PerVouch.Bytes, int64(vouches)))
	return Room{min(r.Entries, c.Max.Entries), min(r.Bytes, c.Max.Bytes)}
}

// saturatingMul returns a*b, capped at math.MaxInt64.
func saturatingMul(a, b int64) int64 {
	if b > 0 && a > math.MaxInt64/b {
		return math.MaxInt64
	}
	return a * b
}

func saturatingAdd(a, b int64) int64 {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}
