package reputation

import (
	"fmt"

	"github.com/dockchains/dockchain/internal/units"
)

// phrases holds the description of each event in singular, plural and uncounted form. %s is the amount.
var phrases = map[Kind][numEvents]phrase{
	Peer: {
		Verified: {"delivered %s that verified", "delivered %s that verified", "delivered bytes that verified"},
		BadPiece: {"sent %s wrong piece", "sent %s wrong pieces", "sent wrong pieces"},
		BadSignature: {
			"passed on %s entry with a bad signature or proof",
			"passed on %s entries with bad signatures or proofs",
			"passed on entries with bad signatures or proofs",
		},
		BrokenPromise: {
			"did not deliver what it announced, %s time",
			"did not deliver what it announced, %s times",
			"did not deliver what it announced",
		},
		Timeout: {"did not answer %s request", "did not answer %s requests", "did not answer requests"},
	},
	Author: {
		Verified: {"released %s that verified", "released %s that verified", "released content that verified"},
		BadPiece: {
			"released content with %s wrong piece",
			"released content with %s wrong pieces",
			"released content with wrong pieces",
		},
		BadSignature: {"signed %s invalid entry", "signed %s invalid entries", "signed invalid entries"},
		BrokenPromise: {
			"released content that does not match its entry, %s time",
			"released content that does not match its entry, %s times",
			"released content that does not match its entry",
		},
		Timeout: {
			"content could not be found, %s time",
			"content could not be found, %s times",
			"content could not be found",
		},
	},
}

type phrase struct{ one, many, some string }

// minReasonWeight is the threshold for mentioning an event in the explanation of a score. Events whose weight has
// decayed below it are left out.
const minReasonWeight = 0.01

// reasonOrder is the order in which reasons are listed, worst first.
var reasonOrder = [...]Event{BadSignature, BadPiece, BrokenPromise, Timeout, Verified}

// reasons describes the events behind the score: counts for the last day, and the age of older events that still
// matter. k selects the wording for a peer or an author. now is in Unix seconds, and the caller must first call
// h.decay with it.
func (h *history) reasons(k Kind, now int64) []string {
	out := []string{}
	for _, e := range reasonOrder {
		p, t := phrases[k][e], h.sums[e]
		switch n := h.lastDay(e); {
		case n == 1 && e != Verified:
			out = append(out, fmt.Sprintf(p.one, "1")+" in the last day")
		case n > 0:
			out = append(out, fmt.Sprintf(p.many, formatAmount(e, n))+" in the last day")
		case t.last > 0 && t.weight*weightOrByte(e) >= minReasonWeight:
			out = append(out, p.some+" "+formatAge(now-t.last))
		}
	}
	if l := h.latency(); l > 0 {
		out = append(out, "answers in "+units.Duration(l)+" on average")
	}
	return out
}

func (h *history) lastDay(e Event) int64 {
	n := int64(0)
	for _, x := range h.hours {
		n = min(n+x.counts[e], maxSum)
	}
	return n
}

// weightOrByte returns the weight of one occurrence of e, used to decide whether e is worth mentioning when a score is
// explained. For Verified it is the weight of one byte, 1/halfGood. For other events it is the penalty weight.
func weightOrByte(e Event) float64 {
	if e == Verified {
		return 1.0 / halfGood
	}
	return weights[e]
}

func formatAmount(e Event, n int64) string {
	if e == Verified {
		return units.Bytes(n)
	}
	return fmt.Sprint(n)
}

func formatAge(seconds int64) string {
	switch days := seconds / 86400; {
	case days <= 1:
		return "a day ago"
	default:
		return fmt.Sprintf("%d days ago", days)
	}
}
