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

// check returns a message for each part of a top-level test that failed, was skipped or did not finish.
func (r result) check(test string) (problems []string) {
	// After a panic or a timeout, the binary does not print its last line.
	finished := r.exit == nil || (strings.Contains(r.output, "\nFAIL\n") && r.verdicts[test] == "FAIL")
	if r.verdicts[test] == "" || !finished || strings.Contains(r.output, "WARNING: DATA RACE") {
		return []string{fmt.Sprintf("%s did not run cleanly to its end: %v", test, r.exit)}
	}
	for _, name := range slices.Sorted(maps.Keys(r.verdicts)) {
		if verdict := r.verdicts[name]; verdict != "PASS" && !r.subtestFailed(name) {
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
