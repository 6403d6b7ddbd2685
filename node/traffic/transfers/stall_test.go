package transfers

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestSlowPauseConditionBlocksNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		stall, ctx := NewStall(t.Context(), time.Second, os.ErrDeadlineExceeded)
		answer := make(chan bool)
		stall.PauseWhile(func() bool { return <-answer })
		time.Sleep(time.Minute)
		stall.PauseWhile(nil)
		answer <- true
		<-ctx.Done()
		if got, want := time.Since(start), time.Minute+time.Second; got != want {
			t.Errorf("timed out after %v, want %v", got, want)
		}
	})
}
