package sim

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// scenarioVariable is the environment variable with the name of the test that this process simulates.
const scenarioVariable = "SCENARIO"

// cores limits the processes that run at once. A scenario never waits, so more would only compete for the CPU's caches.
var cores = make(chan struct{}, runtime.GOMAXPROCS(0))

// runProcess runs the test t again in a new process, and fails unless it passes there. If it fails, the files that it
// left in os.TempDir stay.
func runProcess(t *testing.T) {
	t.Helper()
	cores <- struct{}{}
	defer func() { <-cores }()
	temp, err := os.MkdirTemp("", "scenario-")
	if err != nil {
		t.Fatal(err)
	}
	out, err := output(t, "TMPDIR="+temp, resultVariable+"="+resultFileOf(t))
	if err != nil || !strings.Contains(out, "--- PASS: "+t.Name()+" (") {
		t.Errorf("the scenario did not pass: %v\n%s", err, out)
		if os.Remove(temp) != nil {
			t.Logf("its files are in %s", temp)
		}
		return
	}
	t.Log(out)
	if err := os.RemoveAll(temp); err != nil {
		t.Error(err)
	}
}

// output runs the test t in a new process with more environment variables, and returns what it prints.
func output(t *testing.T, env ...string) (string, error) {
	binary, err := os.Executable()
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(t.Context(), binary, testFlags(t)...)
	defaults := []string{"GOMAXPROCS=1"} // more threads would mostly wake each other
	cmd.Env = slices.Concat(defaults, os.Environ(), env, []string{scenarioVariable + "=" + t.Name()})
	out, err := cmd.CombinedOutput()
	if state := cmd.ProcessState; state != nil {
		t.Logf("the scenario took %.2f s of CPU", (state.UserTime() + state.SystemTime()).Seconds())
	}
	return keepAliveError.ReplaceAllString(string(out), ""), err
}

// keepAliveError matches the line that libp2p logs for each simulated connection, which has no socket options.
var keepAliveError = regexp.MustCompile(`(?m)^ts=.*can't set TCP keepalives.*\n`)

// testFlags returns the flags with which this binary runs only t.
func testFlags(t *testing.T) []string {
	flags := []string{"-test.v", "-test.run=^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") || f.Name == "test.short" || f.Name == "test.gocoverdir" {
			flags = append(flags, "-"+f.Name+"="+f.Value.String())
		}
	})
	if deadline, ok := t.Deadline(); ok {
		// The scenario times out first, so that its goroutines are shown.
		flags = append(flags, fmt.Sprint("-test.timeout=", max(time.Until(deadline)-10*time.Second, time.Second)))
	}
	return flags
}
