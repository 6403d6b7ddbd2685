//go:build linux

package sandbox

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// result is what a test binary reported with -test.v.
type result struct {
	output   string
	exit     error
	verdicts map[string]string // PASS, FAIL or SKIP, by test name
}

var verdictLine = regexp.MustCompile(`(?m)^ *--- (PASS|FAIL|SKIP): (\S+) \(`)

func parseResult(output string, exit error) result {
	r := result{output: output, exit: exit, verdicts: map[string]string{}}
	for _, m := range verdictLine.FindAllStringSubmatch(output, -1) {
		r.verdicts[m[2]] = m[1]
	}
	return r
}

// check returns a message for each way in which the run of a top-level test differs from what was expected.
func (r result) check(test string, expected []expectedFailure) (problems []string) {
	// After a panic or a timeout, the binary does not print its last line.
	finished := r.exit == nil || strings.Contains(r.output, "\nFAIL\n") && r.verdicts[test] == "FAIL"
	if r.verdicts[test] == "" || !finished || strings.Contains(r.output, "WARNING: DATA RACE") {
		return []string{fmt.Sprintf("%s did not run cleanly to its end: %v", test, r.exit)}
	}
	for _, name := range slices.Sorted(maps.Keys(r.verdicts)) {
		verdict := r.verdicts[name]
		i := slices.IndexFunc(expected, func(e expectedFailure) bool { return e.test == name })
		switch {
		case i >= 0 && verdict != "FAIL":
			problems = append(problems, name+" passed unexpectedly: remove it from expectedFailures")
		case i >= 0 && !strings.Contains(r.output, expected[i].message):
			problems = append(problems, fmt.Sprintf("%s failed, but not with %q", name, expected[i].message))
		case i < 0 && verdict != "PASS" && !r.subtestFailed(name):
			problems = append(problems, verdict+": "+name)
		}
	}
	return problems
}

func (r result) subtestFailed(test string) bool {
	for name, verdict := range r.verdicts {
		if verdict == "FAIL" && strings.HasPrefix(name, test+"/") {
			return true
		}
	}
	return false
}
