//go:build linux

package sandbox

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestResultCheck(t *testing.T) {
	const (
		passed    = "--- PASS: TestA (1s)\n    --- PASS: TestA/x (1s)\nPASS\n"
		xFailed   = "a_test.go:1: no event\n--- FAIL: TestA (1s)\n    --- FAIL: TestA/x (1s)\n"
		unclean   = "TestA did not run cleanly to its end: exit status 1"
		otherText = `TestA/x failed, but not with "wrong id"`
	)
	exit := errors.New("exit status 1")
	known := []expectedFailure{{test: "TestA/x", message: "no event"}}
	for name, c := range map[string]struct {
		output   string
		exit     error
		expected []expectedFailure
		want     []string
	}{
		"pass":             {passed, nil, nil, nil},
		"failure":          {xFailed + "FAIL\n", exit, nil, []string{"FAIL: TestA/x"}},
		"expected failure": {xFailed + "FAIL\n", exit, known, nil},
		"another message": {
			xFailed + "FAIL\n", exit, []expectedFailure{{test: "TestA/x", message: "wrong id"}}, []string{otherText},
		},
		"second failure": {xFailed + "    --- FAIL: TestA/y (1s)\nFAIL\n", exit, known, []string{"FAIL: TestA/y"}},
		"unexpected pass": {
			passed, nil, known, []string{"TestA/x passed unexpectedly: remove it from expectedFailures"},
		},
		"skip":            {"--- SKIP: TestA (0s)\nPASS\n", nil, nil, []string{"SKIP: TestA"}},
		"panic":           {xFailed + "panic: oops\n", exit, known, []string{unclean}},
		"race":            {"WARNING: DATA RACE\n" + xFailed + "FAIL\n", exit, known, []string{unclean}},
		"failed TestMain": {passed, exit, nil, []string{unclean}},
		"no sandbox":      {"mount: permission denied\n", exit, nil, []string{unclean}},
		"no test ran":     {"PASS\n", nil, nil, []string{"TestA did not run cleanly to its end: <nil>"}},
	} {
		if d := cmp.Diff(c.want, parseResult(c.output, c.exit).check("TestA", c.expected)); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}
