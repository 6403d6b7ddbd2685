package robustness

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// restTime is longer than idle connections and abandoned downloads last.
const restTime = 3 * time.Minute

// resources counts what the whole site uses.
type resources struct{ goroutines, connections, openFiles, stagedFiles int }

// restingResources lets the site rest and collect its garbage, and then measures it.
func (r *run) restingResources() resources {
	time.Sleep(restTime)
	now := resources{goroutines: math.MaxInt}
	for _, m := range r.site {
		// The kernel stamps partial downloads with the real time, at which they would never be old.
		r.must(filepath.WalkDir(filepath.Join(m.Config.Home, "staging"), func(path string, _ fs.DirEntry, err error) error {
			return errors.Join(err, os.Chtimes(path, time.Time{}, time.Now().Add(-restTime)))
		}))
		_, err := m.API().Collect(r.t.Context(), api.CollectRequest{Grace: new(time.Duration)}, nil)
		r.must(err)
		staged, _ := r.listFiles(m, "staging")
		now.stagedFiles += len(staged)
		now.connections += m.Host.OpenConns()
	}
	for range 5 { // periodic tasks come and go
		time.Sleep(time.Second)
		synctest.Wait()
		now.goroutines = min(now.goroutines, runtime.NumGoroutine())
	}
	open, err := os.ReadDir("/dev/fd")
	r.must(err)
	now.openFiles = len(open)
	r.w.Logf("at rest: %+v", now)
	return now
}

// checkResources allows for what does not grow with the work: a plain connection from each member to each other one,
// its goroutines, and the files of the database and the search index.
func (r *run) checkResources(before, after resources) {
	check := func(what string, before, after, spare int, details string) {
		r.check(after <= before+spare, violation{rule: noLeak}, "%d %s became %d\n%s", before, what, after, details)
	}
	var stacks strings.Builder
	r.must(pprof.Lookup("goroutine").WriteTo(&stacks, 1))
	n, newConnections := len(r.site), max(after.connections-before.connections, 0)
	check("goroutines", before.goroutines, after.goroutines, 8*n+5*newConnections, stacks.String())
	check("connections", before.connections, after.connections, 2*n*(n-1), "")
	check("open files", before.openFiles, after.openFiles, 7*n, "")
	check("files in staging", before.stagedFiles, after.stagedFiles, 0, "")
}
