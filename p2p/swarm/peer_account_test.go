package swarm

import (
	"testing"
	"time"
)

// A peer's credit grows with its verified bytes, faster at higher latency.
func TestRequestCreditGrows(t *testing.T) {
	t.Parallel()
	const piece = 1 << 10
	for name, test := range map[string]struct {
		right int64 // pieces
		delay time.Duration
		want  int64 // pieces
	}{
		"nobody has heard of it": {0, 0, 1},
		"one piece was right":    {1, time.Millisecond, 1},
		"near by":                {320, time.Millisecond, 11},
		"in another city":        {64, 16 * time.Millisecond, 17},
		"far away":               {64, 64 * time.Millisecond, 65},
		"on the moon":            {64, 3 * time.Second, 65},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, now := &peerAccount{}, time.Now()
			a.addVerified(test.right * piece)
			f := newFlow(a)
			if test.delay > 0 {
				f.onRequest(requestKey{}, piece, now)
				f.onResponseStart(requestKey{}, now.Add(test.delay))
				f.onAccepted(0, piece)
			}
			var owed int64
			for f.allow(nil, piece, 0, piece) {
				owed++
				f.onRequest(requestKey{piece: uint32(owed)}, piece, now)
			}
			if owed != test.want {
				t.Errorf("it may owe %d pieces, want %d", owed, test.want)
			}
		})
	}
}

// A piece uses a peer's credit until it is verified, except while it waits for other peers.
func TestUnverifiedBytes(t *testing.T) {
	t.Parallel()
	const piece, half = 1 << 10, 1 << 9
	first, second := requestKey{5, 0}, requestKey{5, half}
	now := time.Now()
	a := &peerAccount{}
	f := newFlow(a)
	owes := func(when string, want int64) {
		t.Helper()
		if a.unverified != want {
			t.Errorf("%s it owes %d bytes, want %d", when, a.unverified, want)
		}
	}
	f.onRequest(first, half, now)
	f.onRequest(second, half, now)
	owes("asked for a piece,", piece)
	f.onResponseStart(first, now)
	f.onAccepted(5, half)
	owes("with half of it here,", piece)
	f.drop(second)
	owes("when it refused the rest,", 0)
	f.onRequest(second, half, now)
	f.onResponseStart(second, now)
	owes("while the rest comes in after all,", half)
	f.close()
	f.onRequest(first, half, now)
	owes("after its end", 0)
}
