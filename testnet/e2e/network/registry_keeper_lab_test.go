//go:build e2e

package network

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	keeperHost      = "hub.example"
	keeperNamespace = keeperHost + "/alice"
	// nextHost is where Alice moves. The same registry serves it, so one schedule of faults covers both hosts.
	nextHost      = "next.example"
	nextNamespace = nextHost + "/moved"

	claimLine = "dockchain author claim " + keeperNamespace
)

var (
	magnetPattern = regexp.MustCompile(`magnet:\S+`)
	// claimPattern matches the command that hints and warnings name as a remedy.
	claimPattern = regexp.MustCompile(`dockchain author claim [a-z.]+/[a-z]+( --end)?`)
)

// A keeperLab has a registry in which Alice has claimed a namespace. She runs no node, so strangers never reach her.
type keeperLab struct {
	*hostLab
	registry *faultyRegistry
	alice    laptop
	id       string
}

// A laptop is a machine with a data directory and no running node.
type laptop struct {
	hostUser
	home string
}

func newKeeperLab(t *testing.T) *keeperLab {
	t.Helper()
	l := newUnclaimedLab(t)
	l.alice.types(claimLine, 0)
	return l
}

// newUnclaimedLab returns the lab before her claim.
func newUnclaimedLab(t *testing.T) *keeperLab {
	t.Helper()
	l := &keeperLab{hostLab: newWebLab(t), registry: newFaultyRegistry(t)}
	for _, host := range []string{keeperHost, nextHost} {
		l.web.Handle(host, l.registry)
		l.dns.Set(host, l.servers.Addr)
	}
	l.logIn()
	l.alice = l.laptop()
	out, err := l.alice.command("dockchain author create -o name").Output()
	if err != nil {
		t.Fatal(err)
	}
	l.id = strings.TrimSpace(string(out))
	return l
}

func (l *keeperLab) logIn() {
	login := `{"auth":"` + base64.StdEncoding.EncodeToString([]byte("alice:secret")) + `"}`
	l.write("config.json", `{"auths":{"`+keeperHost+`":`+login+`,"`+nextHost+`":`+login+`}}`)
}

func (l *keeperLab) laptop() laptop {
	home := testnet.Home(l.t)
	within := append(l.environment(l.place(), home), "DOCKCHAIN_FIND_PEERS=false", "DOCKCHAIN_MAINLINE_DHT=false", "DOCKCHAIN_PORT_MAPPING=false")
	return laptop{hostUser{&roadNode{lab: l.roadLab}, within}, home}
}

// copyOf returns another machine with the data that m has now, and none of its settings.
func (l *keeperLab) copyOf(m laptop) laptop {
	other := l.laptop()
	tool.New(l.t, "cp").Must("-aT", m.home, filepath.Clean(other.home))
	return other
}

// publishLine returns the command that publishes img as app:tag.
func publishLine(img *testnet.Layout, tag string) string {
	return "dockchain publish oci:" + img.Dir + " --as me/app:" + tag + " --yes"
}

// run types a line, and returns its output and its exit code, which is -1 if it was killed. started gets its process.
func (m laptop) run(line string, started func(*exec.Cmd)) (out string, code int) {
	t := m.lab.t
	t.Helper()
	var b bytes.Buffer
	cmd := m.command(line)
	cmd.Stdout, cmd.Stderr = &b, &b
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	hung := time.AfterFunc(testnet.Patience, func() { _ = cmd.Process.Kill() })
	defer hung.Stop()
	if started != nil {
		started(cmd)
	}
	_ = cmd.Wait()
	t.Logf("$ %s\n%s(%d)", line, &b, cmd.ProcessState.ExitCode())
	return b.String(), cmd.ProcessState.ExitCode()
}

// publishKept publishes img, and returns its link.
func (m laptop) publishKept(img *testnet.Layout, tag string) string {
	m.lab.t.Helper()
	out, code := m.run(publishLine(img, tag), nil)
	if code != 0 || !strings.Contains(out, "Kept by "+keeperNamespace+".") {
		m.lab.t.Fatal("the release is not kept")
	}
	return magnetPattern.FindString(out)
}

func (m laptop) setKeeper(namespace string) {
	m.lab.t.Helper()
	m.types("dockchain config set keeper docker://"+namespace, 0)
}

// restoreLacking types the remedy, if the output of a command that has succeeded says that the registry lacks releases.
func (m laptop) restoreLacking(out string) {
	m.lab.t.Helper()
	_, warning, isLacking := strings.Cut(out, "lacks")
	if !isLacking {
		return
	}
	remedy := claimPattern.FindString(warning)
	if remedy == "" {
		m.lab.t.Fatal("the warning about missing releases names no remedy")
	}
	m.types(remedy, 0)
}

// ownLog returns the state of the log on m.
func (m laptop) ownLog() (log api.Log) {
	m.lab.t.Helper()
	out, err := m.command("dockchain ledger log me -o json").Output()
	if err == nil {
		err = json.Unmarshal(out, &log)
	}
	if err != nil {
		m.lab.t.Fatalf("reading her log: %v", err)
	}
	return log
}

// stranger returns a new node that knows Alice only by her namespace, and checks that it gets the whole log of m.
func (l *keeperLab) stranger(namespace string, m laptop) hostUser {
	l.t.Helper()
	u := l.user()
	u.types("dockchain alias add alice "+namespace, 0, l.id)
	got, want := u.logOf(l.id), m.ownLog()
	if got.Root != want.Root || got.Frozen != "" {
		l.t.Fatalf("a stranger gets %d entries from %s, want her %d; frozen: %q", got.Size, namespace, want.Size, got.Frozen)
	}
	return u
}

// gets checks that u can fetch target, and that it is img.
func (u hostUser) gets(target string, img *testnet.Layout) {
	u.lab.t.Helper()
	got, err := u.Fetch(u.lab.t.Context(), api.FetchRequest{Target: target, Timeout: time.Minute}, nil)
	if err != nil || !got.Verdict.Accepted || got.Digest != img.Root.Digest.String() {
		u.lab.t.Fatalf("Fetch(%q) = %q, %v; want %s", target, got.Digest, err, img.Root.Digest)
	}
}

// logOf returns all of author's log that u has, or an empty one.
func (u hostUser) logOf(author string) api.Log {
	log, _ := u.Process.Client.Log(u.lab.t.Context(), api.LogRequest{Author: author, From: new(uint64), Limit: 1000})
	return log
}

func hasEntry(log api.Log, words string) bool {
	return strings.Contains(fmt.Sprint(log.Entries), words)
}
