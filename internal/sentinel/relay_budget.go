package sentinel

import (
	"errors"
	"fmt"
	"time"
)

// ErrRelayBudget is p2p.ErrRelayBudget.
var ErrRelayBudget = errors.New("the peer is reachable only through a relay, whose limit is used up for now")

// A RelayBudgetError says whose relay budget is used up, and until when. It matches [ErrRelayBudget].
type RelayBudgetError struct {
	IsRemote bool // the budget is the peer's
	Until    time.Time
}

func (e *RelayBudgetError) Error() string {
	whose := "this node's"
	if e.IsRemote {
		whose = "the peer's"
	}
	roundedUp := e.Until.Add(time.Minute - 1)
	return fmt.Sprintf("%s hourly relay budget is used up until %s", whose, roundedUp.UTC().Format("15:04 UTC"))
}

func (e *RelayBudgetError) Unwrap() error { return ErrRelayBudget }
