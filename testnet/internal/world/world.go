// Package world simulates the surroundings of a cache: machines with nodes, a registry, and clients that pull. Nodes
// have the default timeouts.
//
//	w := world.New(t)
//	site := w.Site(3)
//	app := w.Registry.Push("org/app:1.0", 1<<20)
//	site[0].Pull(app.Name).WantImage(app)
//	site[1].Freeze()
//	w.Registry.Fail(503)
//	site[2].Pull(app.Name).WantImage(app).WantWarning().WantWithin(time.Second)
//
// A fault returns the function that ends it, so time.AfterFunc(d, m.Freeze()) is a pause. A failed scenario prints its
// faults and pulls in order, and keeps the nodes' log.
package world

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
)

// A World is a registry and the machines that use it. Only the scenario's own goroutine may add, start or stop members.
type World struct {
	Registry *Registry

	t          *sim.T
	dir        string
	began      time.Time
	log        *os.File
	members    Site
	registries []*Registry
	machines   int
	lans       int
	images     uint64
	blobs      sync.Map // the bytes of all images, by digest
	pulls      sync.WaitGroup
	scale      int64
	rotations  atomic.Int64 // of the passwords

	publishOnly *keeper.PublishOnly // for jobs
}

// New returns a world with an empty registry. It ends with the scenario.
func New(t *sim.T) *World {
	t.Helper()
	w := &World{t: t, began: time.Now(), scale: 1}
	var err error
	w.dir, err = os.MkdirTemp("", "w") // t.TempDir is too long for Unix sockets
	w.must(err)
	w.log, err = os.Create(filepath.Join(w.dir, "nodes.log"))
	w.must(err)
	w.Registry = w.AddRegistry(RegistryName, "203.0.113.1")
	t.Cleanup(w.close)
	return w
}

func (w *World) close() {
	w.pulls.Wait()
	w.t.Network.Close()
	for _, m := range w.members {
		m.shutDown()
		w.must(os.RemoveAll(m.Config.Home))
	}
	for _, r := range w.registries {
		w.must(r.server.Close())
	}
	for _, line := range w.logLines("panic", "record is not declared") {
		w.t.Errorf("a node logged: %s", line)
	}
	w.must(w.log.Close())
	if w.t.Failed() {
		w.t.Logf("the nodes' log is %s", w.log.Name())
		return
	}
	w.must(os.RemoveAll(w.dir))
}

// Partition cuts some members off from all others, until heal is called. All still reach the registry.
func (w *World) Partition(some ...*Member) (heal func()) {
	var inside, outside []*simnet.Host
	for _, m := range w.members {
		if slices.Contains(some, m) {
			inside = append(inside, m.Host)
		} else {
			outside = append(outside, m.Host)
		}
	}
	return w.fault(fmt.Sprint("a partition isolates ", some), w.t.Network.Partition(inside, outside))
}

// fault logs the start of a fault, and returns a function that undoes it once.
func (w *World) fault(what string, undo func()) func() {
	w.Logf("%s", what)
	return sync.OnceFunc(func() {
		w.Logf("over: %s", what)
		undo()
	})
}

func (w *World) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}
