package reputation

import (
	"math"
	"slices"
	"time"
)

// Event is a kind of good or bad behaviour that changes the score of a peer or author.
type Event int

// The events, with the penalty weight of each negative event.
const (
	// Verified means that downloaded bytes matched their digest or piece hash. It credits the peer that sent them or
	// the author who published them.
	Verified Event = iota
	// BadPiece means that downloaded bytes did not match their hash. Its penalty weight is 1.
	BadPiece
	// BadSignature (weight 2) is an entry, checkpoint or record with an invalid signature or proof. It came over an
	// authenticated channel, so unlike a bad piece it cannot be an accident.
	BadSignature
	// BrokenPromise means that a peer or author announced or signed content and did not deliver it. Its penalty weight
	// is 0.5.
	BrokenPromise
	// Timeout (weight 0.1) is a missed response. The weight is low because honest peers time out too.
	Timeout

	numEvents
)

var weights = [numEvents]float64{BadPiece: 1, BadSignature: 2, BrokenPromise: 0.5, Timeout: 0.1}

// halfGood is the number of verified bytes that yields a score of 0.5 without penalties.
const halfGood = 64 << 20

// maxSum caps the event and byte counts behind a score, so that float64 arithmetic stays exact for whole numbers and
// nothing overflows.
const maxSum = 1 << 52

// decayingSum is an event counter with exponential decay.
type decayingSum struct {
	weight float64 // the sum, halved every half-life
	last   int64   // time of the last event in Unix seconds; 0 for never
}

// history holds the observed events and response times of one peer or author.
type history struct {
	at        int64 // Unix time in seconds up to which exponential decay has been applied to the sums
	sums      [numEvents]decayingSum
	delays    decayingSum  // sum of response times in seconds
	responses decayingSum  // number of timed responses; delays divided by this is the average latency
	hours     []hourBucket // hourly event counts of the last day, oldest first; used to explain the score
}

// hourBucket counts the events in one hour, numbered from the Unix epoch.
type hourBucket struct {
	hour   int64
	counts [numEvents]int64
}

const hoursKept = 24 // number of hours for which hourly event counts are kept

func (h *history) record(e Event, n, now int64) {
	n = min(n, maxSum)
	t := &h.sums[e]
	t.weight = min(t.weight+float64(n), maxSum)
	t.last = now
	this := now / 3600
	if len(h.hours) == 0 || h.hours[len(h.hours)-1].hour < this {
		h.hours = append(h.hours, hourBucket{hour: this})
	}
	last := &h.hours[len(h.hours)-1]
	last.counts[e] = min(last.counts[e]+n, maxSum)
}

func (h *history) recordLatency(d time.Duration) {
	h.delays.weight = min(h.delays.weight+d.Seconds(), maxSum)
	h.responses.weight = min(h.responses.weight+1, maxSum)
	h.delays.last, h.responses.last = h.at, h.at
}

// decay applies exponential decay up to now. It does nothing if now is not after h.at.
func (h *history) decay(now int64, halfLife time.Duration) {
	if now <= h.at {
		return
	}
	f := math.Exp2(-float64(now-h.at) / halfLife.Seconds())
	for e := range h.sums {
		h.sums[e].weight *= f
	}
	h.delays.weight *= f
	h.responses.weight *= f
	h.at = now
	h.hours = slices.DeleteFunc(h.hours, func(x hourBucket) bool { return x.hour <= now/3600-hoursKept })
}

func (h *history) good() float64 {
	v := h.sums[Verified].weight
	return v / (v + halfGood)
}

func (h *history) bad() float64 {
	b := 0.0
	for e, t := range h.sums {
		b += weights[e] * t.weight
	}
	return 1 - math.Exp2(-b)
}

func (h *history) score() float64 {
	bad := h.bad()
	return h.good()*(1-bad) - bad
}

// latency returns the average response time, weighted towards recent responses, or 0 if there are none.
func (h *history) latency() time.Duration {
	if h.responses.weight < 1e-3 {
		return 0
	}
	return time.Duration(h.delays.weight / h.responses.weight * float64(time.Second))
}

// latencyScore maps latency to (-1, 1), higher for faster peers. It is 0 for 100 ms or unknown latency.
func (h *history) latencyScore() float64 {
	l := h.latency().Seconds()
	if l == 0 {
		return 0
	}
	return (0.1 - l) / (0.1 + l)
}
