package transfers

import (
	"testing"
	"testing/synctest"
	"time"
)

// A pause does not count as idle time, so it does not trigger the fallback to ordinary BitTorrent clients.
func TestPauseIsNotIdleTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s IdleTimer
		s.Reset()
		time.Sleep(time.Hour)
		if n := s.Elapsed(false); n != time.Hour {
			t.Errorf("%v after an hour without a byte", n)
		}
		if n := s.Elapsed(true); n != 0 {
			t.Errorf("%v in a pause", n)
		}
		time.Sleep(time.Second)
		if n := s.Elapsed(false); n != time.Second {
			t.Errorf("%v a second after a pause", n)
		}
	})
}
