package blobfetch

import (
	"io"
	"testing"
	"time"
)

// A pausingReader returns one byte after each pause.
type pausingReader []time.Duration

func (r *pausingReader) Read([]byte) (int, error) {
	if len(*r) == 0 {
		return 0, io.EOF
	}
	time.Sleep((*r)[0])
	*r = (*r)[1:]
	return 1, nil
}

func TestStepGathersReads(t *testing.T) {
	for name, tc := range map[string]struct {
		step     step
		pauses   pausingReader
		from, to int
		err      error
	}{
		"a slow transfer":   {step{3, false}, pausingReader{0, 0, 0}, 0, 1, nil},
		"up to its size":    {step{3, true}, pausingReader{time.Hour, ms, ms, ms}, 0, 3, nil},
		"up to its time":    {step{9, true}, pausingReader{0, 6 * ms, 6 * ms, 6 * ms}, 0, 3, nil},
		"up to an error":    {step{9, true}, pausingReader{0, 0}, 0, 2, io.EOF},
		"the source stalls": {step{9, true}, pausingReader{0, 0, time.Hour, 0}, 2, 3, nil},
	} {
		inVirtualTime(t, name, func(t *testing.T) {
			began, flushed := time.Now(), 0
			from, to, err := tc.step.read(&tc.pauses, make([]byte, 9), func(b []byte) {
				if flushed = len(b); time.Since(began) > 2*gatherTime {
					t.Errorf("bytes waited for %s", time.Since(began))
				}
			})
			if from != tc.from || flushed != from || to != tc.to || err != tc.err {
				t.Errorf("flushed %d bytes, and got %d, %d, %v; want %+v", flushed, from, to, err, tc)
			}
		})
	}
}
