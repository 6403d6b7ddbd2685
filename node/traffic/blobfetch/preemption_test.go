package blobfetch

import (
	"bytes"
	"testing"
	"time"
)

// A preemptedStore yields from its first second to its 21st, which is longer than any timeout.
type preemptedStore struct{ *lab }

func (s preemptedStore) Demand() Demand {
	d := Demand{IsRelayed: s.demand.IsRelayed}
	if now := time.Since(s.began); now >= time.Second && now < 21*time.Second {
		d.Background, d.Preempted, d.MaxRate = true, true, 64<<10
	}
	return d
}

func TestPreemption(t *testing.T) {
	for name, tc := range map[string]struct {
		kind      Kind
		isRelayed bool
		streams   int64
	}{
		"holder":       {Holder, false, 0},
		"relay":        {Relay, false, 0},
		"others relay": {Holder, true, 1},
		"registry":     {Registry, false, 1},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			source := &fake{kind: tc.kind, rate: 8 * mb, shared: true, latency: ms}
			l := newLab(t, 24*mb, source)
			if tc.kind != Registry {
				l = newLab(t, 24*mb, &fake{rate: mb}, source)
				defer l.wantCopies(0)
			}
			l.demand.IsRelayed = tc.isRelayed
			job := l.job()
			job.Store = preemptedStore{l}
			for _, at := range []time.Duration{1100 * ms, 20 * time.Second} {
				time.AfterFunc(at, func() {
					if open, sent := source.open.Load(), source.sent.Load(); open != tc.streams || sent > 11*mb {
						t.Errorf("after %s: %d streams, want %d; %d bytes", at, open, tc.streams, sent)
					}
				})
			}
			if took, err := l.run(job); err != nil || took > 24*time.Second || !bytes.Equal(l.file, l.data) {
				t.Errorf("%v after %s", err, took)
			}
		})
	}
}
