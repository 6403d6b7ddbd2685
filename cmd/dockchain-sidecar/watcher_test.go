package main

import (
	"context"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// fakeHosts records its calls. Mirror returns skipped and err.
type fakeHosts struct {
	calls   []string
	skipped []error
	err     error
}

func (h *fakeHosts) Mirror([]byte) ([]error, error) {
	h.calls = append(h.calls, "mirror")
	return h.skipped, h.err
}

func (h *fakeHosts) Restore() error {
	h.calls = append(h.calls, "restore")
	return nil
}

// The node starts after 10 seconds, and hangs from 20 to 40. The export always fails, which must stop nothing.
func TestWatcher(t *testing.T) {
	t.Parallel()
	skipped := []error{fs.ErrPermission}
	for name, c := range map[string]struct {
		strict       bool
		hosts        fakeHosts
		calls        string
		ready, fails bool
	}{
		"default":                {calls: "restore mirror restore mirror", ready: true},
		"skipped folder":         {hosts: fakeHosts{skipped: skipped}, calls: "restore mirror restore mirror", ready: true},
		"full disk":              {hosts: fakeHosts{err: syscall.ENOSPC}, calls: "restore mirror restore mirror"},
		"stale mount":            {hosts: fakeHosts{err: fs.ErrNotExist}, calls: "restore mirror", fails: true},
		"strict":                 {strict: true, calls: "mirror", ready: true},
		"strict, skipped folder": {strict: true, hosts: fakeHosts{skipped: skipped}, calls: "mirror"},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, ready := time.Now(), false
			w := watcher{
				hosts:  &c.hosts,
				strict: c.strict,
				probe: func(ctx context.Context) ([]byte, error) {
					switch time.Since(start) / (10 * time.Second) {
					case 0:
						return nil, fs.ErrNotExist
					case 2, 3:
						<-ctx.Done()
					}
					return []byte("ca"), ctx.Err()
				},
				export: func() error { return syscall.ENOSPC },
				check:  &checker{},
				report: func(s state) {
					_, _, is := (&reporter{strict: c.strict}).summarize(s)
					if ready = ready || is; is && time.Since(start) < 10*time.Second {
						t.Errorf("%s: ready before the node", name)
					}
				},
			}
			w.check.result.Store(&checkResult{})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := w.run(ctx)
			calls := strings.Join(slices.Compact(c.hosts.calls), " ")
			if calls != c.calls || ready != c.ready || (err != nil) != c.fails {
				t.Errorf("%s: calls %q, ready %v, error %v", name, calls, ready, err)
			}
		})
	}
}
