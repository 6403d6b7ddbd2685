package blobfetch

import (
	"bytes"
	"errors"
	"sync"
	"testing"
	"time"
)

func TestWindow(t *testing.T) {
	const size = 24 * mb
	all := Range{0, size}
	member := func(lies bool) []*fake { return []*fake{{kind: Holder, rate: 50 * mb, lies: lies, isTrusted: true}} }
	for name, tc := range map[string]struct {
		window int64
		part   Range
		peers  []*fake
		within time.Duration
		err    error
	}{
		"several connections": {12 * mb, all, nil, 5 * time.Second, nil},
		"the least window":    {MinWindow, all, nil, 13 * time.Second, nil},
		"a part":              {MinWindow, Range{size - 3*mb, size}, member(true), 2 * time.Second, nil},
		"a member":            {MinWindow, all, member(false), time.Second, nil},
		"a member lies":       {MinWindow, all, member(true), time.Second, ErrMismatch},
		"a neighbour lies":    {size, all, []*fake{{kind: Holder, rate: 50 * mb, lies: true}}, 5 * time.Second, nil},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			l, began := newLab(t, size, &fake{rate: 2 * mb, latency: 10 * ms}, tc.peers...), time.Now()
			job := l.job()
			job.Range, job.Window = tc.part, tc.window
			w := NewWindow(job, tc.part)
			job.Store = w
			var wg sync.WaitGroup
			defer wg.Wait()
			wg.Go(func() {
				_, err := l.run(job)
				w.Finish(err)
			})
			var err error
			for off, n := tc.part.From, 0; off < size && err == nil; off += int64(n) {
				n, err = w.Read(t.Context(), l.file[off:min(off+50_000, size)], off)
				time.Sleep(ms)
			}
			isRight := bytes.Equal(l.file[tc.part.From:], l.data[tc.part.From:])
			if took := time.Since(began); !errors.Is(err, tc.err) || err == nil && !isRight || took > tc.within {
				t.Errorf("%v after %s, right bytes: %v", err, took, isRight)
			}
		})
	}
}
