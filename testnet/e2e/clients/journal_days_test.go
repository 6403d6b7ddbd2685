//go:build e2e

package clients

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const oneDay = 24 * time.Hour

// Whatever docker ps showed on a day is in that day's proof, or the day is not complete. Days on which nothing was lost
// are complete. The nightly run takes ten long seeds with each Docker, and other runs one short seed.
func TestJournalDaysAgreeWithDocker(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	seeds := 1
	if testenv.Nightly() {
		seeds = 10
	}
	for i := range seeds {
		seed := uint64(2*i + 1)
		if sandbox.Current() == sandbox.Sid {
			seed++
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := newDockerHost(t, seed)
			outages := []func(){h.stopWithLoss, h.suspend}
			if testenv.Nightly() {
				outages = append(outages, h.stop, h.suspendWithLoss)
			}
			h.random.Shuffle(len(outages), func(a, b int) { outages[a], outages[b] = outages[b], outages[a] })
			h.simulate(outages)
			h.checkDays()
		})
	}
}

// dockerHost is a real Docker with a node that watches it, and a record of what its user saw.
type dockerHost struct {
	t      *testing.T
	random *rand.Rand
	docker tool.Client
	engine *shiftedEngine
	node   *testnet.Process
	home   string
	image  string
	names  int // for unique names

	first    time.Time                     // midnight before the journal began
	services []string                      // IDs of the containers that actions choose from
	seen     map[time.Time]map[string]bool // by day and ID, what docker ps showed; false if it was only restarting
	removed  map[string]time.Time          // by ID, a time when the container was gone
	lossy    map[time.Time]bool            // the days on which events may have been lost
}

func newDockerHost(t *testing.T, seed uint64) *dockerHost {
	h := &dockerHost{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), docker: tool.Docker(t), home: testnet.Home(t), image: fixture.Unique() + ":1",
		first: time.Now().UTC().Truncate(oneDay).Add(-20 * oneDay),
		seen:  map[time.Time]map[string]bool{}, removed: map[string]time.Time{}, lossy: map[time.Time]bool{},
	}
	h.engine = newShiftedEngine(t, h.first.Add(12*time.Hour))
	// The image has only the links into /usr, which each container mounts.
	tool.New(t, "sh").Must("-c", "tar -C / --ignore-failed-read -c bin lib lib64 | docker import - "+h.image)
	return h
}

// simulate starts the node among running services, and lets one day pass for each outage.
func (h *dockerHost) simulate(outages []func()) {
	defer func() { h.docker.Must(append([]string{"rm", "-f"}, strings.Fields(h.docker.Must("ps", "-aq"))...)...) }()
	h.deploy("--health-cmd", "true", "--health-interval", "500ms")
	committed, plain := h.deploy(), h.deploy()
	if sandbox.Current() == sandbox.Sid {
		h.compose()
	}
	h.engine.flood(h.t, h.image, 300) // Docker forgets their starts
	h.docker.Must("commit", committed)
	h.startNode()
	h.awaitEntry(api.JournalRequest{Container: plain})
	for _, outage := range outages {
		h.passMidnight()
		h.act(2)
		outage()
		h.awaitRecorded()
	}
	h.passMidnight()
}

func (h *dockerHost) startNode() {
	h.node = testnet.RunWithin(h.t, []string{"env", "DOCKER_HOST=unix://" + h.engine.socket}, fixture.Program(h.t), h.home, "--watch-docker")
	h.awaitRecorded()
}

// passMidnight lets a day end while the node watches, is off, or is suspended. Containers start and end meanwhile.
func (h *dockerHost) passMidnight() {
	midnight := h.today().Add(oneDay)
	h.node.Stop() // a running node would notice the jump
	h.engine.setClock(midnight.Add(-2 * time.Second))
	wake := func() {}
	switch h.random.IntN(4) {
	case 0:
		wake = h.startNode
	case 1:
		h.startNode()
		h.node.Pause()
		wake = h.node.Resume
	default:
		h.startNode()
	}
	for h.engine.now().Before(midnight.Add(time.Second)) {
		h.remove(h.run())
	}
	wake()
	h.awaitRecorded()
}

func (h *dockerHost) stop() {
	h.node.Stop()
	h.act(3)
	h.startNode()
}

func (h *dockerHost) suspend() {
	h.node.Pause()
	h.act(2)
	h.engine.flood(h.t, h.image, 600) // more than Docker remembers, but less than it buffers
	h.node.Resume()
}

func (h *dockerHost) stopWithLoss() {
	h.node.Stop()
	h.act(2)
	h.deploy("--health-cmd", "true", "--health-interval", "500ms")
	plain := h.deploy()
	h.engine.flood(h.t, h.image, 300)
	h.lossy[h.today()] = true
	h.startNode()
	h.awaitEntry(api.JournalRequest{Container: plain})
}

// suspendWithLoss runs containers while Docker drops the node's events. Docker usually still remembers them afterwards.
func (h *dockerHost) suspendWithLoss() {
	h.node.Pause()
	h.engine.flood(h.t, h.image, 20_000)
	h.remove(h.run())
	id := h.deploy()
	h.lossy[h.today()] = true
	h.node.Resume()
	h.awaitEntry(api.JournalRequest{Container: id})
}

// act does what users do. Docker refuses some actions, such as exec in a stopped container.
func (h *dockerHost) act(count int) {
	for range count {
		i := h.random.IntN(len(h.services))
		id := h.services[i]
		try := func(args ...string) { _, _ = h.docker.Try(args...) }
		actions := []func(){
			func() { h.deploy("--health-cmd", "false", "--health-interval", "1s") },
			func() { h.remove(h.run()) },
			func() { try("exec", id, "true") },
			func() { try("pause", id) },
			func() { try("unpause", id) },
			func() { try("commit", id) },
			func() { try("rename", id, h.newName()) },
			func() { try("kill", id) },
			func() { try("restart", "-t", "0", id) },
			func() { h.services = append(h.services, h.runProgram("0.5", "--restart", "always")) },
			func() { h.services[i] = h.run(); h.remove(id) },
		}
		if sandbox.Current() == sandbox.Sid {
			actions = append(actions, h.compose)
		}
		actions[h.random.IntN(len(actions))]()
		h.look()
	}
}

// compose creates two services, or replaces them.
func (h *dockerHost) compose() {
	file := filepath.Join(h.t.TempDir(), "compose.yaml")
	service := fmt.Sprintf(`{image: %q, command: [sleep, "9999"], network_mode: none, volumes: ["/usr:/usr:ro"], `+
		`restart: unless-stopped, stop_signal: SIGKILL, healthcheck: {test: [CMD, "true"], interval: 1s}}`, h.image)
	if err := os.WriteFile(file, []byte("services: {db: "+service+", web: "+service+"}\n"), 0o600); err != nil {
		h.t.Fatal(err)
	}
	h.docker.Must("compose", "-p", "shop", "-f", file, "up", "-d", "--force-recreate")
}

func (h *dockerHost) deploy(flags ...string) string {
	id := h.runProgram("9999", flags...)
	h.services = append(h.services, id)
	return id
}

func (h *dockerHost) run() string { return h.runProgram("9999") }

// runProgram starts a container that sleeps for some seconds, and returns its ID.
func (h *dockerHost) runProgram(seconds string, flags ...string) string {
	args := []string{"run", "-d", "--name", h.newName(), "--network", "none", "-v", "/usr:/usr:ro"}
	out := strings.Fields(h.docker.Must(slices.Concat(args, flags, []string{h.image, "sleep", seconds})...))
	h.look()
	return out[len(out)-1]
}

func (h *dockerHost) remove(id string) {
	h.docker.Must("rm", "-f", id)
	h.removed[id] = h.engine.now()
}

func (h *dockerHost) newName() string {
	h.names++
	return fmt.Sprint("name-", h.names)
}

func (h *dockerHost) today() time.Time { return h.engine.now().Truncate(oneDay) }

// look records what docker ps shows, unless the day changes meanwhile.
func (h *dockerHost) look() {
	day := h.today()
	lines := h.docker.Must("ps", "--no-trunc", "--format", "{{.ID}} {{.State}}")
	if !h.today().Equal(day) {
		return
	}
	if h.seen[day] == nil {
		h.seen[day] = map[string]bool{}
	}
	for line := range strings.Lines(lines) {
		id, state, _ := strings.Cut(strings.TrimSpace(line), " ")
		h.seen[day][id] = h.seen[day][id] || state != "restarting"
	}
}

// awaitRecorded waits until the journal has everything that Docker has done so far.
func (h *dockerHost) awaitRecorded() {
	name := h.newName() + ":1"
	h.docker.Must("tag", h.image, name)
	h.awaitEntry(api.JournalRequest{Image: name})
	h.look()
}

func (h *dockerHost) awaitEntry(req api.JournalRequest) {
	testnet.AwaitNil(h.t, "an entry for "+cmp.Or(req.Image, req.Container), func() error {
		page, err := h.node.JournalEntries(h.t.Context(), req)
		if err == nil && len(page.Entries) == 0 {
			return errors.New("there is none")
		}
		return err
	})
}

func (h *dockerHost) checkDays() {
	for day := h.first.Add(oneDay); day.Before(h.today()); day = day.Add(oneDay) {
		res, err := h.node.ProveStretch(h.t.Context(), api.StretchRequest{Since: day, Until: day.Add(oneDay)})
		if err != nil {
			h.t.Fatal(err)
		}
		proofs, err := journal.CheckStretch([]byte(res.Proof), nil)
		if err != nil {
			h.t.Fatal(err)
		}
		p, date := proofs[0].Period, day.Format(time.DateOnly)
		h.t.Logf("%s: docker ps showed %d containers; complete: %t; lossy: %t", date, len(h.seen[day]), p.Complete, h.lossy[day])
		if !p.Complete {
			if !h.lossy[day] {
				h.t.Errorf("%s lost nothing, but is not complete: %v, %+v", date, p.Lacks, p.Gaps)
			}
			continue
		}
		omitted := maps.Clone(h.seen[day])
		for _, e := range slices.Concat(proofs[0].Entries, p.Running) {
			delete(omitted, e.ID)
		}
		for id, hasRun := range omitted {
			if hasRun {
				h.t.Errorf("%s is complete, but omits %s", date, id)
			} else { // Docker waits up to a minute before a restart, which is longer than these days
				h.t.Logf("%s omits %s, which waited for its restart all day", date, id)
			}
		}
		for _, e := range p.Running {
			if at, isRemoved := h.removed[e.ID]; isRemoved && at.Before(day) {
				h.t.Errorf("%s begins with %s, which was removed at %s", date, e.Name, at)
			}
		}
	}
}
