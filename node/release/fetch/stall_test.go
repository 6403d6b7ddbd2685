package fetch

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func TestStallEndsWithoutProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, ctx := transfers.NewStall(t.Context(), time.Minute, api.ErrTimeout)
		defer s.Cancel(nil)
		for range 5 {
			time.Sleep(50 * time.Second)
			s.Progressed()
		}
		synctest.Wait()
		if ctx.Err() != nil {
			t.Fatal("ended in spite of progress")
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if !errors.Is(context.Cause(ctx), api.ErrTimeout) {
			t.Errorf("cause %v, want ErrTimeout", context.Cause(ctx))
		}
		if err := transfers.StallError(ctx, errors.New("cut")); !errors.Is(err, api.ErrTimeout) {
			t.Errorf("stall not named: %v", err)
		}
	})
}
