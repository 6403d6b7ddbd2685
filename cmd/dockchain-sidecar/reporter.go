package main

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dockchains/dockchain/node/api/podcheck"
)

// A reporter turns the machine's state into the report for the node, and logs what changed.
type reporter struct {
	strict    bool
	useLogins bool // the node gets containerd's logins
	inspect   func() podcheck.Findings
	write     func(name string, content []byte) error
	log       *slog.Logger

	ready    atomic.Bool
	summary  string             // as last logged
	problems []podcheck.Problem // likewise
}

const filesFix = "check the chart's values distribution and paths, and the machine's disk"

func (r *reporter) publish(s state) {
	found := r.inspect()
	if r.useLogins {
		s.export = errors.Join(s.export, r.writeJSON("auth.json", map[string]any{"auths": found.Logins}))
	}
	level, summary, ready := r.summarize(s)
	problems := r.problemsOf(s, found)
	if err := r.writeJSON(podcheck.ReportFile, podcheck.Report{Ready: ready, Problems: problems}); err != nil {
		problems = append(problems, podcheck.Problem{Kind: podcheck.Files, Text: err.Error(), Fix: filesFix})
	}
	r.ready.Store(ready)

	for _, p := range problems {
		if !slices.Contains(r.problems, p) {
			r.log.Warn("pulls may not use the node", "problem", p.Text, "fix", p.Fix)
		}
	}
	if summary != r.summary {
		var attrs []any
		if s.down != nil {
			attrs = []any{"probe", s.down}
		}
		r.log.Log(context.Background(), level, summary, attrs...)
	}
	r.summary, r.problems = summary, problems
}

func (r *reporter) summarize(s state) (_ slog.Level, summary string, ready bool) {
	switch {
	case errors.Is(s.files, fs.ErrNotExist):
		return slog.LevelInfo, "waiting for the node's certificate", false
	case s.files != nil:
		return slog.LevelError, "containerd's files cannot be changed", false
	case r.strict && len(s.skipped) > 0:
		return slog.LevelError, "strict mode does not hold for all registries", false
	case s.down != nil && r.strict:
		return slog.LevelWarn, "the node does not answer: pulls fail in strict mode", false
	case s.down != nil:
		return slog.LevelWarn, "the node does not answer: containerd asks the registries", false
	case s.check == nil || s.check.err != nil:
		return slog.LevelInfo, "waiting for containerd to pull through the node", false
	}
	return slog.LevelInfo, "containerd asks the node", true
}

// problemsOf lists each problem once, the worst first.
func (r *reporter) problemsOf(s state, found podcheck.Findings) (all []podcheck.Problem) {
	add := func(kind, text, fix string) {
		p := podcheck.Problem{Kind: kind, Text: strings.ReplaceAll(text, "\n", "; "), Fix: fix}
		if !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	switch {
	case s.check == nil || s.check.err == nil:
	case errors.Is(s.check.err, errIgnored):
		add(podcheck.Ignored, errIgnored.Error(), found.Fix)
	default:
		add(podcheck.Unchecked, "cannot check that containerd uses the node: "+s.check.err.Error(),
			"check the chart's values distribution and paths.socket, and containerd's log")
	}
	if s.files != nil && !errors.Is(s.files, fs.ErrNotExist) {
		add(podcheck.Files, s.files.Error(), filesFix)
	}
	for _, err := range append(s.skipped, s.export) {
		if err != nil {
			add(podcheck.Files, err.Error(), filesFix)
		}
	}
	for _, p := range found.Problems {
		add(p.Kind, p.Text, p.Fix)
	}
	if !r.useLogins {
		for _, host := range slices.Sorted(maps.Keys(found.Logins)) {
			add(podcheck.Login, "the node cannot pull the images that need containerd's own login for "+host,
				"use imagePullSecrets instead, or set the chart's value machineLogins, or add the registry to except")
		}
	}
	return all
}

func (r *reporter) writeJSON(name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return r.write(name, text)
}
