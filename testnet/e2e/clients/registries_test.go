//go:build e2e

package clients

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

func teamRegistries() []*teamRegistry {
	const systemCAs = "/etc/ssl/certs/ca-certificates.crt"
	return []*teamRegistry{
		{host: "public.example", addr: "203.0.113.1:443", ca: systemCAs},
		{host: "login.example", addr: "203.0.113.2:443", ca: systemCAs, login: true},
		{host: "http.example:81", addr: "203.0.113.3:81", insecure: true, hostsTOML: `[host."http://http.example:81"]`},
		{host: "unverified.example", addr: "203.0.113.4:443", insecure: true, hostsTOML: "skip_verify = true"},
		{host: "ca.example", addr: "203.0.113.5:443", ca: "/etc/team.pem", hostsTOML: `ca = "/etc/team.pem"`},
		{host: "alias.example", addr: "203.0.113.6:81", isAlias: true, hostsTOML: `server = "http://203.0.113.6:81"`},
		{host: "kind.example", addr: "203.0.113.7:81", isAlias: true, hostsTOML: `[host."http://203.0.113.7:81"]`},
		{host: "localhost:5001", addr: "127.0.0.1:5001"},
	}
}

func TestDockerRegistries(t *testing.T) { testRegistries(t, "docker", "refused") }

func TestCtrRegistries(t *testing.T) { testRegistries(t, "containerd", "5xx") }

// After setup, every registry gives what it gave before, and the forecast for its outage is true. Each outage gets a new
// node. Without DOCKCHAIN_NIGHTLY=1, only the sample runs.
func testRegistries(t *testing.T, client, sample string) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	lab := newTeamLab(t, client, teamRegistries())
	for name, outage := range map[string]registryOutage{
		"refused": {verdict: "reject with tcp reset"},
		"dropped": {verdict: "drop"},
		"5xx":     {behindLogin: true},
		"page":    {errorPage: true},
	} {
		if name == sample || os.Getenv("DOCKCHAIN_NIGHTLY") == "1" {
			t.Run(name, func(t *testing.T) {
				l := lab.withNode(t)
				defer l.dockchain.Must("setup", client, "--undo")
				l.wantSamePulls()
				l.wantTrueForecast(outage)
			})
		}
	}
}

// Docker allows plain HTTP for every name of loopback, once it has any insecure registry.
func TestLoopbackName(t *testing.T) {
	t.Parallel()
	if fixture.EnterSandbox(t, sandbox.Sid) {
		newTeamLab(t, "docker", append(teamRegistries(), &teamRegistry{host: "myreg:5002", addr: "127.0.0.1:5002"})).
			withNode(t).wantSamePulls()
	}
}

// With --strict, only the node reaches the registries, and after --undo it no longer can.
func TestStrictSettings(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newTeamLab(t, "docker", slices.DeleteFunc(teamRegistries(), func(r *teamRegistry) bool { return r.login }))
	l = l.withNode(t)
	l.wantSamePulls("--strict")
	l.dockchain.Must("setup", "docker", "--undo")
	if out, _ := l.dockchain.Try("fetch", "ca.example/org/app:2"); !strings.Contains(out, "certificate") {
		t.Errorf("the node still trusts the CA: %s", out)
	}
}

// teamLab has registries, a client, and a node that runs as another user, as the service does.
type teamLab struct {
	t          *testing.T
	registries []*teamRegistry
	client     teamClient
	dockchain  tool.Client
	setup      []string
	digests    map[string]digest.Digest // by image
}

const installedProgram = "/usr/local/bin/dockchain"

func newTeamLab(t *testing.T, client string, registries []*teamRegistry) teamLab {
	tool.New(t, "install").Must(fixture.Program(t), installedProgram)
	tool.New(t, "sh", "-ec").Must("rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 > /etc/resolv.conf")
	for _, r := range registries {
		r.start(t)
	}
	return teamLab{
		registries: registries,
		client:     startTeamClient(t, client, registries),
		setup:      []string{"setup", client},
		digests:    map[string]digest.Digest{},
	}
}

// withNode returns l with a new node, which runs until t ends.
func (l teamLab) withNode(t *testing.T) teamLab {
	dir := filepath.Join("/srv", filepath.Base(t.Name()))
	tool.New(t, "install").Must("-d", "-o", "65534", dir)
	home, ca := filepath.Join(dir, "home"), filepath.Join(dir, "ca.crt")
	l.t, l.client.T, l.dockchain = t, t, tool.New(t, installedProgram, "--home", home)
	flags := []string{"--open-in-outage", "login.example/*"}
	if slices.Contains(l.setup, "containerd") { // it sends its login to a node with TLS
		flags, l.setup = append(flags, "--registry-ca", ca), append(l.setup, "--ca", ca)
	}
	asNobody := []string{"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", "-i", "HOME=" + dir}
	testnet.RunWithin(t, asNobody, installedProgram, home, flags...)
	return l
}

func (l teamLab) images() []string { return slices.Sorted(maps.Keys(l.digests)) }

func (l teamLab) pushAll() {
	for _, r := range l.registries {
		l.digests[r.image()] = r.push(l.t)
	}
}

// wantPulls pulls each image once, and then removes them from the client.
func (l teamLab) wantPulls(when string, images []string) {
	var wg sync.WaitGroup
	for _, image := range images {
		wg.Go(func() {
			out, err := l.client.Try(append(slices.Clip(l.client.pull), image)...)
			if err != nil || !strings.Contains(out, l.digests[image].String()) {
				l.t.Errorf("%s, %s is not %s: %v: %s", when, image, l.digests[image], err, out[max(0, len(out)-400):])
			}
		})
	}
	wg.Wait()
	l.client.Must(slices.Concat(l.client.remove, images)...)
}

func (l teamLab) wantSamePulls(setupFlags ...string) {
	l.pushAll()
	l.wantPulls("without the node", l.images())
	umask := syscall.Umask(0o077) // the sandbox has a process of its own
	l.t.Log(l.dockchain.Must(slices.Concat(l.setup, setupFlags)...))
	syscall.Umask(umask)
	l.wantPulls("after setup", l.images())
	l.pushAll()
	l.wantPulls("after a push", l.images())
	report, _ := l.dockchain.Try("doctor", "-o", "jsonl") // other checks may fail in a sandbox
	fixture.WantWords(l.t, "doctor", report, `"state":"ok"`)
	for line := range strings.Lines(report) {
		isNamed := func(r *teamRegistry) bool { return strings.Contains(line, r.host) }
		if strings.Contains(line, `"state":"fail"`) && slices.ContainsFunc(l.registries, isNamed) {
			l.t.Errorf("doctor: %s", line)
		}
	}
}

func (l teamLab) wantTrueForecast(outage registryOutage) {
	var forecast api.Forecast
	out, _ := l.dockchain.Try("status", "--outage", "-o", "json") // it fails if an image is at risk
	if err := json.NewDecoder(strings.NewReader(out)).Decode(&forecast); err != nil {
		l.t.Fatalf("status --outage: %v: %s", err, out)
	}
	atRisk := map[string]bool{}
	for _, image := range forecast.AtRisk {
		atRisk[image.Name] = true
	}
	for _, r := range l.registries {
		bypasses := r.login && !slices.Contains(l.setup, "--ca")
		if atRisk[r.image()] != bypasses || slices.Contains(forecast.Safe, r.image()) == bypasses {
			l.t.Errorf("want %s listed, with at risk = %t: %+v", r.image(), bypasses, forecast)
		}
		r.fail(l.t, outage)
	}
	l.wantPulls("in the outage", forecast.Safe)
}
