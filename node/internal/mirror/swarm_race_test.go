package mirror

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

// pacedReader yields left bytes at rate bytes per second.
type pacedReader struct {
	left int64
	rate float64
}

func (r *pacedReader) Read(b []byte) (int, error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	n := min(int64(len(b)), r.left)
	time.Sleep(transferTime(n, r.rate))
	r.left -= n
	return int(n), nil
}

func TestSwarmRace(t *testing.T) {
	t.Parallel()
	const size, mb, headStart = 100_000_000, 1e6, 200 * time.Millisecond
	steady := func(rate float64) func(float64) float64 { return func(s float64) float64 { return rate * s } }
	for name, tc := range map[string]struct {
		registry float64                       // bytes per second; 0 if it is down
		swarm    func(seconds float64) float64 // bytes delivered
		beaten   bool
	}{
		"silent swarm":    {50 * mb, steady(0), true},
		"slow swarm":      {10 * mb, steady(0.2 * mb), true},
		"slightly slower": {10 * mb, steady(8 * mb), true},
		"both slow":       {0.3 * mb, steady(0.2 * mb), true},
		"fast, then slow": {5 * mb, func(s float64) float64 { return min(12*mb*s, 10*mb+0.1*mb*s) }, true},
		"fast swarm":      {3 * mb, steady(20 * mb), false},
		"late, then fast": {2 * mb, func(s float64) float64 { return 20 * mb * max(s-1, 0) }, false},
		"no registry":     {0, steady(0.2 * mb), false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				swarmTime := time.Second
				for tc.swarm(swarmTime.Seconds()) < size && swarmTime < time.Hour {
					swarmTime += time.Second
				}
				ctx, cancel := context.WithTimeout(t.Context(), swarmTime)
				defer cancel()
				began, wasted := time.Now(), int64(0)
				registry := func() *blobStream {
					return &blobStream{ReadCloser: io.NopCloser(&pacedReader{size, tc.registry})}
				}
				winner, beaten := swarmRace{
					swarmBytes: func() int64 { return int64(tc.swarm(time.Since(began).Seconds())) },
					onLost:     func(n int64) { wasted += n },
					open: func(context.Context) (*blobStream, error) {
						if tc.registry == 0 {
							return nil, errGone
						}
						return registry(), nil
					},
				}.run(ctx, headStart)
				if beaten != tc.beaten || wasted > size/20 {
					t.Fatalf("beaten: %v, with %d bytes wasted", beaten, wasted)
				}
				if !beaten {
					return
				}
				if winner == nil {
					winner = registry()
				}
				if n, err := io.Copy(io.Discard, winner); n != size || err != nil {
					t.Errorf("read %d bytes: %v", n, err)
				}
				if took, alone := time.Since(began), transferTime(size, tc.registry); took > alone*12/10 {
					t.Errorf("took %s; the registry alone takes %s", took, alone)
				}
			})
		})
	}
}
