package p2p

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// After hours alone, a node searches at once when prompted, but only once a minute. A waiting author goes on searching
// hourly, although she has readers.
func TestSearchesDespiteBackoff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{}
		s := w.seeker(0, func() []netip.AddrPort { return nil }, nil)
		defer start(t, s.run)()
		searchesDuring := func(f func()) int {
			count := func() int {
				synctest.Wait()
				w.mu.Lock()
				defer w.mu.Unlock()
				return len(w.asked)
			}
			before := count()
			f()
			return count() - before
		}
		prompt := func() {
			s.state.isPrompted.Store(true)
			s.state.wake.broadcast()
		}
		time.Sleep(5*time.Hour + 30*time.Minute)
		if n := searchesDuring(prompt); n != 1 {
			t.Errorf("a prompt caused %d searches", n)
		}
		if n := searchesDuring(func() {
			for range 330 {
				prompt()
				time.Sleep(time.Second)
			}
		}); n != 5 {
			t.Errorf("prompts for five and a half minutes caused %d searches", n)
		}
		time.Sleep(time.Minute)
		if n := searchesDuring(func() {
			w.members.Store(10) // her readers
			w.waiting.Store(true)
			s.state.wake.broadcast()
			time.Sleep(3 * time.Hour)
		}); n < 2 || n > 4 {
			t.Errorf("a waiting author searched %d times in three hours", n)
		}
	})
}
