//go:build e2e

package network

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// An author publishes, revokes and rotates, while she is killed and her registry misbehaves. After exit code 0, a reader
// who never meets her has what she has signed. If the command names earlier releases that the registry lacks, she first
// types its remedy. Nobody accepts a release whose revocation he has, and her log never forks.
func TestRegistryKeeperAgreesWithModel(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	var seeds []uint64
	for seed := range uint64(100) {
		seeds = append(seeds, seed+1)
	}
	for _, seed := range testenv.Sample(t, seeds, 2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			m := &keeperModel{keeperLab: newKeeperLab(t), random: rand.New(rand.NewPCG(seed, 0)), seed: seed}
			m.reader = m.user()
			m.alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
			for range 9 {
				m.step()
			}
			m.compareWithAuthor()
		})
	}
}

type keeperModel struct {
	*keeperLab
	seed     uint64
	random   *rand.Rand
	reader   hostUser
	releases []*modelRelease
	rollBack func()  // to an earlier state of the registry; may be nil
	stale    *laptop // a copy of her machine that has her current keys; may be nil
	isKept   bool    // her last command has succeeded, and the registry still has its result
}

type modelRelease struct {
	tag        string
	image      *testnet.Layout
	link       string // empty unless the command has succeeded
	mayRevoke  bool   // a command has tried to revoke it
	isRevoked  bool   // and has succeeded
	wasRefused bool   // by the reader
}

func (r *modelRelease) reason() string { return "flaw-in-" + r.tag + "-found" }

func (m *keeperModel) step() {
	m.changeSurroundings()
	switch n := m.random.IntN(10); {
	case n < 5 || len(m.releases) == 0:
		m.publish()
	case n < 8:
		r := m.releases[m.random.IntN(len(m.releases))]
		r.mayRevoke = true
		_, isKept := m.sign("dockchain revoke me/app:" + r.tag + " --yes --reason " + r.reason())
		r.isRevoked = r.isRevoked || isKept
	default:
		m.stale = nil
		m.sign("dockchain author rotate --yes")
	}
	if m.isKept {
		m.checkAcknowledged()
	}
	m.readUnderFault()
}

// changeSurroundings sometimes cleans up or rolls back the registry, or moves her to a machine that is behind.
func (m *keeperModel) changeSurroundings() {
	switch m.random.IntN(9) {
	case 0, 1:
		m.t.Log("the registry collects garbage")
		m.registry.collect()
	case 2, 3:
		if m.rollBack == nil {
			m.rollBack = m.registry.snapshot()
			return
		}
		m.t.Log("the registry rolls back")
		m.rollBack()
		m.rollBack, m.isKept = nil, false
	case 4, 5:
		if m.stale == nil && m.isKept {
			m.stale = new(m.copyOf(m.alice))
		} else if m.isKept {
			m.t.Log("she goes on from an earlier copy")
			m.alice, m.stale, m.rollBack = *m.stale, nil, nil // only the registry has the newer releases now
			m.alice.types("dockchain config set keeper docker://"+keeperNamespace, 0)
			m.alice.types("dockchain author claim "+keeperNamespace, 0) // imports, before the registry can fail
		}
	}
}

func (m *keeperModel) publish() {
	n := uint64(len(m.releases))
	img := testnet.Image{Seed: m.seed<<8 + n, Layers: []int64{100, int64(1+m.random.IntN(3)) << 18}}
	if m.random.IntN(3) == 0 {
		img.Platforms = []string{"linux/amd64", "linux/arm64"}
	}
	r := &modelRelease{tag: fmt.Sprint("v", n), image: img.Lay(m.t)}
	m.releases = append(m.releases, r)
	if out, isKept := m.sign(publishLine(r.image, r.tag)); isKept {
		r.link = magnetPattern.FindString(out)
	}
}

// sign types a signing command, mostly with a fault.
func (m *keeperModel) sign(line string) (out string, isKept bool) {
	kind, fault := m.random.IntN(8), registryFaults[m.random.IntN(len(registryFaults))]
	skip, count := m.random.IntN(30), 1+m.random.IntN(8)
	delay := time.Duration(m.random.IntN(600)) * time.Millisecond
	out, code := m.alice.run(line, func(cmd *exec.Cmd) {
		kill := func() { _ = cmd.Process.Kill() }
		switch kind {
		case 0, 1, 2:
		case 3:
			m.t.Logf("she is killed after %v", delay)
			time.AfterFunc(delay, kill)
		default:
			m.t.Logf("the registry %s: %d requests after %d", fault, count, skip)
			m.registry.schedule(fault, skip, count, kill)
		}
	})
	m.registry.heal()
	m.isKept = code == 0
	if isUnsigned := code == 10; kind < 3 && code != 0 && !isUnsigned { // a killed command may not have signed a release
		m.t.Fatal("the command fails without a fault")
	}
	if m.isKept {
		m.alice.restoreLacking(out)
	}
	return out, m.isKept
}

// checkAcknowledged has the reader fetch every release whose command has succeeded.
func (m *keeperModel) checkAcknowledged() {
	for _, r := range m.releases {
		switch {
		case r.link == "":
		case r.isRevoked:
			if m.accepts(m.reader, r, r.link, testnet.Patience) {
				m.t.Fatalf("the reader accepts %s after its revocation", r.tag)
			}
		case !r.mayRevoke:
			m.reader.fetch(r.link, r.image, nil)
		}
	}
}

// readUnderFault has the reader download a release again, from a registry that misbehaves.
func (m *keeperModel) readUnderFault() {
	r := m.releases[m.random.IntN(len(m.releases))]
	fault, skip, count := registryFaults[m.random.IntN(len(registryFaults))], m.random.IntN(5), 1+m.random.IntN(5)
	if r.link == "" {
		return
	}
	m.t.Logf("while %s is read, the registry %s: %d requests after %d", r.tag, fault, count, skip)
	_ = m.reader.command("dockchain rm " + m.id + "/app:" + r.tag).Run() // he may not have it
	m.registry.schedule(fault, skip, count, nil)
	defer m.registry.heal()
	m.accepts(m.reader, r, r.link, 2*time.Second)
}

// accepts fetches target. It fails the test if u accepts other content, or a release that he knows to be revoked.
func (m *keeperModel) accepts(u hostUser, r *modelRelease, target string, timeout time.Duration) bool {
	isRevoked := hasEntry(u.logOf(m.id), r.reason())
	got, err := u.Fetch(m.t.Context(), api.FetchRequest{Target: target, Timeout: timeout}, nil)
	if err != nil {
		m.t.Logf("fetching %s: %v", r.tag, err)
		r.wasRefused = r.wasRefused || (u.roadNode == m.reader.roadNode && hasEntry(u.logOf(m.id), r.reason()))
		return false
	}
	if isRevoked || r.wasRefused || got.Digest != r.image.Root.Digest.String() {
		m.t.Fatalf("%s is accepted as %s; revoked: %v, refused before: %v", r.tag, got.Digest, isRevoked, r.wasRefused)
	}
	return true
}

// compareWithAuthor completes her uploads, and then compares the reader and a newcomer with her own node.
func (m *keeperModel) compareWithAuthor() {
	m.alice.types("dockchain author claim "+keeperNamespace, 0)
	m.registry.collect()
	newcomer := m.user()
	newcomer.types("dockchain alias add alice "+keeperNamespace, 0, m.id)
	m.reader.types("dockchain alias add alice "+keeperNamespace, 0, m.id)
	author := hostUser{&roadNode{Process: testnet.RunWithin(m.t, m.alice.within, m.bin, m.alice.home), lab: m.roadLab}, m.alice.within}
	for _, r := range m.releases {
		own, err := author.Verify(m.t.Context(), "me/app:"+r.tag, nil)
		want := err == nil && own.Verdict.Accepted
		for _, u := range []hostUser{newcomer, m.reader} {
			if got := m.accepts(u, r, "alice/app:"+r.tag, testnet.Patience); got != want {
				m.t.Errorf("a reader accepts %s: %v; her own node: %v", r.tag, got, want)
			}
		}
	}
	own := author.logOf(m.id)
	for _, u := range []hostUser{author, newcomer, m.reader} {
		if log := u.logOf(m.id); log.Frozen != "" || log.Root != own.Root || log.Size < 3 {
			m.t.Errorf("a log has %d entries, and hers %d; frozen: %q", log.Size, own.Size, log.Frozen)
		}
	}
}
