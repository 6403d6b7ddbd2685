//go:build linux

package sandbox

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestResultCheck(t *testing.T) {
	const (
		passed  = "--- PASS: TestA (1s)\n    --- PASS: TestA/x (1s)\nPASS\n"
		xFailed = "a_test.go:1: no event\n--- FAIL: TestA (1s)\n    --- FAIL: TestA/x (1s)\n"
		unclean = "TestA did not run cleanly to its end: exit status 1"
	)
	exit := errors.New("exit status 1")
	for name, c := range map[string]struct {
		output string
		exit   error
		want   []string
	}{
		"pass":            {passed, nil, nil},
		"failure":         {xFailed + "FAIL\n", exit, []string{"FAIL: TestA/x"}},
		"skip":            {"--- SKIP: TestA (0s)\nPASS\n", nil, []string{"SKIP: TestA"}},
		"panic":           {xFailed + "panic: oops\n", exit, []string{unclean}},
		"race":            {"WARNING: DATA RACE\n" + xFailed + "FAIL\n", exit, []string{unclean}},
		"failed TestMain": {passed, exit, []string{unclean}},
		"no sandbox":      {"mount: permission denied\n", exit, []string{unclean}},
		"no test ran":     {"PASS\n", nil, []string{"TestA did not run cleanly to its end: <nil>"}},
	} {
		if d := cmp.Diff(c.want, parseResult(c.output, c.exit).check("TestA")); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}
