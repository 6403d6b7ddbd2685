package retry

import "time"

// RequestBudget is how long a request to a registry is retried before any of its content has arrived. It allows five
// quick attempts, as containerd makes, and is short because callers have other sources to turn to.
const RequestBudget = time.Second

// Within returns the pause before the next attempt of a request whose first failure was failingFor ago. The pauses
// double from 200 ms to 2 s. ok is false once the budget is spent.
func Within(budget, failingFor time.Duration) (pause time.Duration, ok bool) {
	return min(max(failingFor, 200*time.Millisecond), 2*time.Second), failingFor < budget
}
