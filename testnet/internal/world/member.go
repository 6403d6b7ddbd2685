package world

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
)

const (
	guestAddress   = "127.0.0.1:8080"
	peerPort       = 4747
	peerAckTimeout = 12 * time.Second // package p2p sets this on real sockets
)

// A Member is a machine with a node, on a link of 1 Gbit/s.
type Member struct {
	Host   *simnet.Host
	Config node.Config // changes apply at the next start
	Node   *node.Node  // nil while it is stopped

	w         *World
	name      string
	lan       int
	cancel    context.CancelFunc
	done      chan error
	loggedOut atomic.Bool
}

func memberLink(bytesPerSecond float64) simnet.Link {
	return simnet.Link{Latency: 250 * time.Microsecond, Bandwidth: bytesPerSecond}
}

func (w *World) addMember(lan int, settings []Setting) *Member {
	w.t.Helper()
	m := &Member{w: w, name: fmt.Sprint("m", len(w.members)), lan: lan}
	ip := fmt.Sprintf("10.%d.%d.1", lan, len(w.members))
	m.Host = w.t.Network.AddHost(ip, memberLink(125e6))
	m.Host.SetAckTimeout(peerPort, peerAckTimeout)
	m.Config = node.Config{
		Sockets:    sockets.Scaled{Stack: m.Host, Scale: w.scale},
		Home:       filepath.Join(w.dir, m.name),
		Version:    "dev",
		Registry:   "127.0.0.1:5000",
		Peer:       []string{fmt.Sprintf("/ip4/%s/tcp/%d", ip, peerPort)},
		BitTorrent: ip + ":4748",
		PEX:        true,
		WorkBits:   quota.DefaultWorkBits, // the minimum that peers accept
		FindDocker: func() (engine.Place, error) { return engine.Place{}, errors.New("this machine has no Docker") },
	}
	m.Config.Upstream.CertDirs = []string{w.Registry.certDir()}
	m.Config.Site.Name, m.Config.Site.SecretFile = fmt.Sprint("site", lan), w.secretFile(lan)
	m.Config.Site.Machine = m.name
	// Bootstrap addresses stand in for multicast. The first member also joins the sites into one network.
	for i, other := range w.members {
		if i == 0 || other.lan == lan {
			m.Config.Bootstrap = append(m.Config.Bootstrap, other.Config.Peer...)
			other.Config.Bootstrap = append(other.Config.Bootstrap, m.Config.Peer...)
		}
	}
	for _, set := range settings {
		set(&m.Config)
	}
	w.members = append(w.members, m)
	m.Start()
	return m
}

// Machine adds a machine that has only clients. See [Client.Through].
func (w *World) Machine() *Member {
	w.machines++
	host := w.t.Network.AddHost(fmt.Sprint("10.254.0.", w.machines), simnet.Link{Latency: 250 * time.Microsecond})
	return &Member{Host: host, w: w, name: fmt.Sprint("runner", w.machines)}
}

// LogOut removes the node's [Login], as "docker logout" does.
func (m *Member) LogOut() {
	m.w.Logf("%s logs out", m)
	m.loggedOut.Store(true)
}

// String returns the machine's name: m0, m1 and so on.
func (m *Member) String() string { return m.name }

// Start starts a stopped node. As after a reboot, it has not met its site yet: see [Site.AwaitMembers].
func (m *Member) Start() {
	m.w.t.Helper()
	m.w.must(m.TryStart())
}

// TryStart is like Start, but returns the error.
func (m *Member) TryStart() error {
	cfg := m.Config
	if login := cfg.Upstream.Credentials; login != nil {
		cfg.Upstream.Credentials = func(host string) (string, string) {
			if m.loggedOut.Load() {
				return "", ""
			}
			user, secret := login(host)
			if secret == password {
				secret = m.w.currentPassword()
			}
			return user, secret
		}
	}
	undo := m.w.asUser(cfg)
	n, err := node.New(cfg, m.w.logger(m.name))
	undo()
	if err != nil {
		return err
	}
	m.w.Logf("%s starts as %s", m, n.Primary().Host.ID())
	ctx, cancel := context.WithCancel(context.Background())
	m.Node, m.cancel, m.done = n, cancel, make(chan error, 1)
	go func() { m.done <- n.Run(ctx) }()
	return nil
}

// Supervise waits up to d for the node to ask for a restart, and then restarts it, as "dockchain run" does.
func (m *Member) Supervise(d time.Duration) {
	select {
	case <-time.After(d):
	case err := <-m.done:
		if errors.Is(err, node.ErrRestart) {
			err = nil
		}
		m.done <- err
		m.Restart()
	}
}

// Stop shuts the node down, as SIGTERM does.
func (m *Member) Stop() {
	m.w.Logf("%s stops", m)
	m.shutDown()
}

func (m *Member) shutDown() {
	if m.Node == nil {
		return
	}
	m.cancel()
	if err := <-m.done; err != nil && !errors.Is(err, context.Canceled) {
		m.w.t.Errorf("running %s: %v", m, err)
	}
	if err := m.Node.Close(); err != nil {
		m.w.t.Errorf("closing %s: %v", m, err)
	}
	m.Node = nil
}

// Kill ends the node as SIGKILL does: its connections break, and its files stay as they are at this moment.
func (m *Member) Kill() {
	m.w.t.Helper()
	m.w.Logf("%s is killed", m)
	thaw := m.Host.Freeze()
	defer thaw()
	time.Sleep(time.Nanosecond) // all other goroutines now wait, so no file changes
	home, saved := m.Config.Home, m.Config.Home+".killed"
	m.w.must(snapshot(home, saved))
	m.Host.Reset()
	m.shutDown()
	m.Host.Reset()
	m.w.must(moveLocks(home, saved))
	m.w.must(errors.Join(os.RemoveAll(home), os.Rename(saved, home)))
}

// CutPower is Kill, but unsynced blobs also lose their content and their records.
func (m *Member) CutPower() {
	m.w.t.Helper()
	unsynced := m.Node.Primary().Blobs.UnsyncedDir()
	m.Kill()
	files, _ := os.ReadDir(unsynced) // it need not exist
	for _, f := range files {
		info, err := f.Info()
		m.w.must(err)
		m.w.must(os.WriteFile(filepath.Join(unsynced, f.Name()), make([]byte, info.Size()), 0o600))
	}
	m.w.must(os.RemoveAll(filepath.Join(m.Config.Home, "db", "unsynced-origins")))
	m.w.must(os.RemoveAll(filepath.Join(m.Config.Home, "db", "unsynced-records")))
}

// Restart stops the node, and starts it with the same data.
func (m *Member) Restart() {
	m.w.t.Helper()
	m.Stop()
	m.Start()
}

// LoseData stops the node, and deletes its data directory. Start then gives it a new identity at the same address.
func (m *Member) LoseData() {
	m.w.t.Helper()
	m.w.Logf("%s stops and loses its data", m)
	m.shutDown()
	m.w.must(os.RemoveAll(m.Config.Home))
}

// Freeze stops the traffic of the node and its clients, until thaw is called. See [simnet.Host.Freeze].
func (m *Member) Freeze() (thaw func()) { return m.w.fault(m.name+" is frozen", m.Host.Freeze()) }

// LimitLink sets the bandwidth that all connections of the machine share.
func (m *Member) LimitLink(bytesPerSecond float64) {
	m.w.Logf("%s has a link of %.0f bytes a second", m, bytesPerSecond)
	m.Host.SetLink(memberLink(bytesPerSecond))
}

// Corrupt changes a byte in every 64 KiB of a stored blob. The file keeps its size and time.
func (m *Member) Corrupt(d digest.Digest) {
	m.w.t.Helper()
	m.w.Logf("%s has a corrupt copy of %.15s", m, d)
	path := filepath.Join(m.Config.Home, "blobs", d.Algorithm().String(), d.Encoded())
	if m.Node != nil {
		m.w.must(m.Node.Primary().Blobs.Sync(d))
	}
	info, err := os.Stat(path)
	m.w.must(err)
	b := slices.Clone(m.w.blob(d))
	for i := 0; i < len(b); i += 64 << 10 {
		b[i]++
	}
	m.w.must(errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, b, 0), os.Chtimes(path, time.Time{}, info.ModTime())))
}

// API returns a client of the running node, for what people do with commands.
func (m *Member) API() *api.Client {
	c := api.NewLocalClient(m.Node.Handler())
	m.w.t.Cleanup(func() { _ = c.Close() })
	return c
}

// Has reports whether the running node stores all blobs of img.
func (m *Member) Has(img *Image) bool {
	for d := range img.Blobs {
		if _, err := m.Node.Primary().Blobs.Stat(d); err != nil {
			return false
		}
	}
	return true
}

// Pull pulls an image with [Member.Containerd], and waits for the result.
func (m *Member) Pull(name string) *Pull { return m.Containerd().Pull(name) }

// StartPull is Pull in the background.
func (m *Member) StartPull(name string) *Pull { return m.Containerd().StartPull(name) }
