package access

// Every request fails once. An operation runs undisturbed, and then again for each of its requests and each fault, every
// time in a new world. This file has the mechanism and the oracle; once_reading_test.go has the operations.

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// An operation is a command or a pull in a certain situation.
type operation interface {
	fmt.Stringer // the name of its subtest
	// prepare builds the situation in an empty world.
	prepare(*sim.T, *world.World) trial
}

// A trial is an operation that is ready to run.
type trial struct {
	attempt func() outcome
	// want is how the undisturbed result begins.
	want string
	// later is a result that is right too, because the node may learn more by itself meanwhile. It may be "".
	later string
	// isEarlier reports whether an outcome is what the node knew before, and says how old that is.
	isEarlier func(outcome) bool
	// pauseAfter returns how long the manual lets the node wait before it repeats a request.
	pauseAfter func(world.Request) time.Duration
}

// An outcome is what a user learns from an attempt.
type outcome struct {
	// Result is equal for equal answers, also in different worlds. It has the verdict, the digest and the signer.
	Result string
	// Message is all that the user reads: the error, or the warnings and the verdict's reasons.
	Message   string
	HasFailed bool
}

func (o outcome) String() string {
	if o.HasFailed {
		return o.Message
	}
	return fmt.Sprintf("%s (%s)", o.Result, o.Message)
}

// A requestFault is what happens to the one request.
type requestFault struct {
	name  string
	fault world.RequestFault
	cause *regexp.Regexp // matches a message that names it
	pause time.Duration  // after which the next attempt must be right
}

// rateLimitPause is how long a pull waits for a rate limit, by docs/outage.md.
const rateLimitPause = 10 * time.Second

var requestFaults = []requestFault{
	{"429", world.WrongStatus(http.StatusTooManyRequests), regexp.MustCompile(`(?i)\b429\b|too many requests|rate limit`), rateLimitPause},
	{"502", world.WrongStatus(http.StatusBadGateway), regexp.MustCompile(`\b502\b`), 0},
	{"cut", world.Cut(), regexp.MustCompile(`\bEOF\b|connection (reset|closed)|closed the connection`), 0},
	{"stall", world.Lost(), regexp.MustCompile(`(did not|does not|no) answer|timeout|deadline exceeded|silent|stalled|sent nothing`), 0},
}

// wrongBlame matches messages that take a failed request for an answer about the author, her proof or her signature.
var wrongBlame = regexp.MustCompile(`not the image of an author|push it again|does not belong to a verified author|` +
	`let everybody read|did not sign|belongs to another registry|does not exist|stick`)

// An undisturbedRun is the result of an operation without a fault.
type undisturbedRun struct {
	Outcome  outcome
	Requests int
}

// A brokenRequest is one case of an operation.
type brokenRequest struct {
	nth int
	requestFault
}

// failEachRequest runs so many cases of each operation, or all in the nightly run. Their subtests are named
// OPERATION/REQUEST,FAULT.
func failEachRequest[O operation](t *testing.T, operations []O, casesOfEach int) {
	for _, op := range operations {
		t.Run(op.String(), func(t *testing.T) {
			t.Parallel()
			undisturbed, ok := sim.Result(t, func(t *sim.T) undisturbedRun { return runUndisturbed(t, op) })
			if !ok {
				return
			}
			var cases []brokenRequest
			for i := range undisturbed.Requests {
				for _, f := range requestFaults {
					cases = append(cases, brokenRequest{i + 1, f})
				}
			}
			for _, c := range testenv.Sample(t, cases, casesOfEach) {
				t.Run(fmt.Sprintf("%02d,%s", c.nth, c.name), func(t *testing.T) {
					sim.Run(t, func(t *sim.T) { c.run(t, op, undisturbed.Outcome) })
				})
			}
		})
	}
}

func runUndisturbed(t *sim.T, op operation) undisturbedRun {
	w := world.New(t)
	trial := op.prepare(t, w)
	var got outcome
	requests := w.Trace(func() { got = trial.attempt() })
	w.Logf("undisturbed, after %d requests: %s", len(requests), got)
	if !strings.HasPrefix(got.Result, trial.want) {
		t.Errorf("wrong without a fault: got %s, want %s", got, trial.want)
	}
	if again := trial.attempt(); again.Result != got.Result {
		t.Errorf("unsteady without a fault: got %s, and then %s", got, again)
	}
	return undisturbedRun{got, len(requests)}
}

func (c brokenRequest) run(t *sim.T, op operation, want outcome) {
	w := world.New(t)
	trial := op.prepare(t, w)
	var got outcome
	requests := w.TraceBreaking(c.nth, c.fault, func() { got = trial.attempt() })
	if len(requests) < c.nth { // a poll at a random time has done the work before, so no request has failed
		if got.Result != want.Result {
			t.Errorf("wrong after only %d requests, without a fault: got %s, want %s", len(requests), got, want.Result)
		}
		return
	}
	failed := requests[c.nth-1]
	w.Logf("disturbed: %s", got)
	switch {
	case got.Result == want.Result, got.Result == trial.later, trial.isEarlier(got):
	case !got.HasFailed:
		t.Errorf("wrong answer after %s at %s: got %s, want %s", c.name, failed, got, want.Result)
	case wrongBlame.MatchString(got.Message):
		t.Errorf("wrong blame after %s at %s: %s", c.name, failed, got.Message)
	case !c.isNamedBy(got.Message, failed):
		t.Errorf("request not named after %s at %s: %s", c.name, failed, got.Message)
	}

	pause := max(c.pause, trial.pauseAfter(failed))
	time.Sleep(pause)
	if next := trial.attempt(); next.Result != want.Result && next.Result != trial.later {
		t.Errorf("still wrong %v after %s at %s: got %s, want %s; %s", pause, c.name, failed, next, want.Result, recovery(trial, want))
	}
}

// isNamedBy reports whether a message has the host of the failed request, and what happened to it.
func (f requestFault) isNamedBy(message string, failed world.Request) bool {
	return strings.Contains(message, failed.Host) && f.cause.MatchString(message)
}

// recovery says how much later an attempt is right, which points to the pause or cache that is at fault.
func recovery(trial trial, want outcome) string {
	began := time.Now()
	for _, wait := range []time.Duration{3 * time.Second, 3 * time.Second, 30 * time.Second, 90 * time.Second} {
		time.Sleep(wait)
		if at := time.Since(began); trial.attempt().Result == want.Result {
			return fmt.Sprintf("it is right %v later", at.Round(time.Second))
		}
	}
	return "it stays wrong"
}
