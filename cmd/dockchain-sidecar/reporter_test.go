package main

import (
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api/podcheck"
)

func TestReporter(t *testing.T) {
	t.Parallel()
	passed, logins := &checkResult{}, map[string]map[string]string{"team.example": {"auth": "YTpi"}}
	for name, c := range map[string]struct {
		state            state
		logins           map[string]map[string]string
		useLogins, ready bool
		warning          string
	}{
		"not checked yet": {},
		"works":           {state: state{check: passed}, ready: true},
		"node is down":    {state: state{check: passed, down: io.EOF}},
		"ignored":         {state: state{check: &checkResult{errIgnored}}, warning: "the fitting fix"},
		"no socket":       {state: state{check: &checkResult{fs.ErrNotExist}}, warning: "paths.socket"},
		"unused login":    {state: state{check: passed}, logins: logins, ready: true, warning: "team.example"},
		"used login":      {state: state{check: passed}, logins: logins, useLogins: true, ready: true},
	} {
		var logged strings.Builder
		dir := t.TempDir()
		r := reporter{
			useLogins: c.useLogins,
			inspect:   func() podcheck.Findings { return podcheck.Findings{Fix: "the fitting fix", Logins: c.logins} },
			write:     (&exporter{dir: dir}).write,
			log:       slog.New(slog.NewTextHandler(&logged, nil)),
		}
		r.publish(c.state)
		r.publish(c.state)
		report, text := podcheck.ReadReport(dir), logged.String()
		if report.Ready != c.ready || strings.Contains(text, "containerd asks the node") != c.ready ||
			(report.Problems == nil) != (c.warning == "") || c.warning != "" && strings.Count(text, c.warning) != 1 {
			t.Errorf("%s: %+v\n%s", name, report, text)
		}
		if got := strings.Contains(content(dir, "auth.json")+text+fmt.Sprint(report), "YTpi"); got != c.useLogins {
			t.Errorf("%s: the login is passed on: %v", name, got)
		}
	}
}
