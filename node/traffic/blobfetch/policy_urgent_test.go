package blobfetch

import (
	"bytes"
	"testing"
	"time"
)

// An urgentStore has an urgent range while it is preempted.
type urgentStore struct {
	preemptedStore
	want Range
}

func (s urgentStore) Demand() Demand {
	d := s.preemptedStore.Demand()
	if d.Preempted {
		d.Urgent = []Urgent{{s.want, []string{"holder"}}}
	}
	return d
}

func TestUrgentRange(t *testing.T) {
	for name, tc := range map[string]struct {
		holder        *fake
		ignoresRanges bool
		within        time.Duration
		copies        float64 // from all sources
	}{
		"holder":        {&fake{}, false, 700 * ms, 1.02},
		"holder leaves": {&fake{vanishes: true, faultAt: 9 * mb}, false, 700 * ms, 1.02},
		"holder hangs":  {&fake{stalls: true, faultAt: 9 * mb}, false, 6 * time.Second, 1.02},
		"holder lies":   {&fake{lies: true, faultAt: 9 * mb}, false, 700 * ms, 3.1},
		"only registry": {&fake{vanishes: true}, false, 700 * ms, 1.02},
		"no ranges":     {&fake{vanishes: true}, true, 2 * time.Second, 1.02},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			tc.holder.kind, tc.holder.rate, tc.holder.latency = Holder, 8*mb, ms
			l := newLab(t, 24*mb, &fake{rate: 8 * mb, latency: ms, ignoresRanges: tc.ignoresRanges}, tc.holder)
			l.policy.MaxConnections = 1
			job, want := l.job(), Range{16 * mb, 20 * mb}
			job.Store = urgentStore{preemptedStore{l}, want}
			job.Holder = func(string) Source { l.unclosed.Add(1); return tc.holder }
			var took time.Duration
			hasArrived := false
			l.onWrite = func() {
				if hasArrived = hasArrived || l.progress.Have.End(want.From) >= want.To; !hasArrived {
					took = time.Since(l.began) - time.Second
				}
			}
			if _, err := l.run(job); err != nil || took > tc.within || !bytes.Equal(l.file, l.data) {
				t.Errorf("the range took %s: %v", took, err)
			}
			if copies := float64(l.registry.sent.Load()+tc.holder.sent.Load()) / (24 * mb); copies > tc.copies {
				t.Errorf("%.2f copies were sent", copies)
			}
			if tc.holder.isHonest() {
				l.wantCopies(0)
			}
		})
	}
}
