package gzipchunks

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestMeasure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, enough = 50e6, 25e6
		for _, rate := range []float64{1e4, 2.5e6, 12.5e6, 125e6} {
			for _, roundTrip := range []time.Duration{time.Millisecond, 40 * time.Millisecond} {
				sent := 0
				got, _ := Measure(size, enough, func(n int) error {
					sent += n
					time.Sleep(roundTrip + time.Duration(float64(n)/rate*1e9))
					return nil
				})
				if got > 1.01*rate || got < 0.9*min(rate, enough) || sent > 0.018*size {
					t.Errorf("%v and %v: got %v with %d bytes", rate, roundTrip, got, sent)
				}
			}
		}
	})
}

func TestMeasureSeesPastABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got, _ := Measure(1e6, 25e6, func(n int) error {
			time.Sleep(time.Millisecond + time.Duration(max(0, n-64_000))*time.Second/2_500_000)
			return nil
		})
		if got > 4e6 {
			t.Errorf("got %v", got)
		}
	})
}

func FuzzUnpackRuns(f *testing.F) {
	for _, seed := range []string{"\x00\x05\x07\x01", "\x00\x00", "\xff\x7f\x01", "\x01"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, packed []byte) {
		runs, _ := UnpackRuns(packed, 1000)
		if again, err := UnpackRuns(PackRuns(runs), 1000); err != nil || !slices.Equal(again, runs) {
			t.Errorf("%v become %v, %v", runs, again, err)
		}
		if n := len(runs); n > 0 && (runs[0].From < 0 || runs[n-1].To > 1000) {
			t.Errorf("got %v", runs)
		}
	})
}
