//go:build long

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// An audienceLab has the nodes around the jobs of TestAudienceTable. All are processes on loopback.
type audienceLab struct {
	upstream string            // a registry with the images to share
	values   map[string]string // for the $NAMEs in a sign
	// founder has founded acme. It and keeper, in the public network, keep the releases of jobs.
	founder, keeper, stranger *machine
}

// A machine runs commands with one data directory.
type machine struct {
	t         *testing.T
	dir       string
	addresses api.Addresses
}

func newMachine(t *testing.T) *machine {
	dir, err := os.MkdirTemp("", "dc") // short, as the path of a socket must be
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{t: t, dir: dir}
	t.Cleanup(func() {
		stopAll(t, dir)
		_ = os.RemoveAll(dir)
	})
	return m
}

func (m *machine) client() *api.Client {
	c := api.NewSocketClient(datadir.SocketPath(filepath.Join(m.dir, "home")))
	m.t.Cleanup(func() { _ = c.Close() })
	return c
}

// try runs a command without a terminal.
func (m *machine) try(env []string, args ...string) (stdout, stderr string, err error) {
	cmd := exec.CommandContext(m.t.Context(), cmp.Or(*audienceBefore, "dockchain"), args...)
	cmd.Args[0], cmd.Dir, cmd.SysProcAttr = "dockchain", m.dir, &syscall.SysProcAttr{Setsid: true}
	cmd.Env = slices.Concat(strings.Fields(`DOCKCHAIN_REGISTRY=127.0.0.1:0 DOCKCHAIN_API=127.0.0.1:0 DOCKCHAIN_WORK=16
		DOCKCHAIN_PEER=/ip4/127.0.0.1/tcp/0 DOCKCHAIN_MDNS=false DOCKCHAIN_PORT_MAPPING=false DOCKCHAIN_FIND_PEERS=false
		DOCKCHAIN_MAINLINE_DHT=false DOCKCHAIN_KEEP_FREE=0 DOCKCHAIN_LIMIT_NEW_AUTHORS=100:1000`), []string{
		"DOCKCHAIN_HOME=" + filepath.Join(m.dir, "home"), "HOME=" + m.dir, "TMPDIR=" + m.dir,
		"DOCKER_HOST=" + os.Getenv("DOCKER_HOST"),
	}, env)
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	err = cmd.Run()
	m.t.Logf("%v dockchain %s: %v\n%s", env, strings.Join(args, " "), err, &errOut)
	return strings.TrimSpace(out.String()), errOut.String(), err
}

func (m *machine) must(args ...string) string {
	m.t.Helper()
	out, _, err := m.try(nil, args...)
	m.check(err)
	return out
}

func (m *machine) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// in returns m for use in the subtest t.
func (m *machine) in(t *testing.T) *machine { return &machine{t, m.dir, m.addresses} }

// start runs the node, and reports whether that succeeded.
func (m *machine) start(env []string, flags ...string) bool {
	out, _, err := m.try(env, append([]string{"run", "--detach", "-o", "json", "--bittorrent="}, flags...)...)
	if err == nil {
		m.check(json.Unmarshal([]byte(out), &m.addresses))
	}
	return err == nil
}

func (m *machine) mustStart() *machine {
	m.t.Helper()
	if !m.start(nil) {
		m.t.Fatal("the node did not start")
	}
	return m
}

func (m *machine) write(file, text string) string {
	path := filepath.Join(m.dir, file)
	m.check(os.WriteFile(path, []byte(text+"\n"), 0o600))
	return path
}

func (m *machine) await(what string, isDone func() bool) {
	m.t.Helper()
	for deadline := time.Now().Add(patience); !isDone(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			m.t.Fatalf("waited too long for %s", what)
		}
	}
}

func newAudienceLab(t *testing.T) *audienceLab {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	t.Cleanup(server.Close)
	founder := newMachine(t)
	founder.must("network", "create", "acme", "--name", "alice")
	l := &audienceLab{
		upstream: server.Listener.Addr().String(),
		founder:  founder.mustStart(),
		keeper:   newMachine(t).mustStart(),
		stranger: newMachine(t).mustStart(),
	}
	expired := founder.write("expired", founder.must("network", "invite", "temp", "--expires", "1s"))

	public := newMachine(t)
	l.keeper.must("pin", "--follow", public.must("author", "create", "-o", "name")+"/*")
	private := newMachine(t)
	private.must("network", "join", founder.write("ci", founder.must("network", "invite", "ci")))
	founder.must("pin", "--follow", private.must("author", "create", "-o", "name")+"/*")
	l.values = map[string]string{
		"expired":    expired,
		"publicKey":  public.write("key", public.must("author", "ci-key", "--keeper", l.keeper.addresses.Peer[0])),
		"privateKey": private.write("key", private.must("author", "ci-key", "--keeper", founder.addresses.Peer[0])),
	}
	founder.await("the invitation to expire", func() bool {
		all, err := founder.client().Members(t.Context(), "acme")
		return err == nil && slices.ContainsFunc(all, func(m api.NetworkMember) bool { return m.State == "expired" })
	})
	return l
}

// A job offers images on a machine of its own.
type job struct {
	*machine
	lab  *audienceLab
	id   string // begins the names of its repositories
	sign sign
}

func (l *audienceLab) newJob(t *testing.T, id string, s sign) *job {
	j := &job{machine: newMachine(t), lab: l, id: id}
	invitation := j.write("invitation", l.founder.in(t).must("network", "invite", id))
	expand := func(texts ...string) (expanded []string) {
		for _, text := range texts {
			expanded = append(expanded, os.Expand(text, func(name string) string { return cmp.Or(l.values[name], invitation) }))
		}
		return expanded
	}
	s.env = append(expand(s.env...), "DOCKCHAIN_CONFIG="+j.write("config.toml", expand(s.config)[0]))
	s.commandEnv = append(expand(s.commandEnv...), s.env...)
	s.runFlags = expand(s.runFlags...)
	j.sign = s
	return j
}

// offerInEveryWay gives the data directory a history, and returns who gets an image in each of audienceWays.
func (j *job) offerInEveryWay(history string) []string {
	j.live(history)
	var results []string
	if j.start(j.sign.env, j.sign.runFlags...) {
		results = []string{j.publish("publish"), j.share(), j.setRepo(), j.push(), j.callAPI()}
	} else {
		results = slices.Repeat([]string{"no-node"}, 5)
	}
	j.must("stop")
	// A temporary node gets the same history, because the node above may have changed the data directory.
	temp := j.lab.newJob(j.t, j.id+"t", sign{})
	temp.sign = j.sign
	temp.live(history)
	return append(results, temp.publishWithTempNode())
}

func (j *job) live(history string) {
	if history == "new" {
		return
	}
	j.mustStart()
	switch history {
	case "running":
		return
	case "member":
		j.must("network", "join", j.write("own", j.lab.founder.in(j.t).must("network", "invite", j.id+"-own")))
	case "author": // each repository of the job has a public image
		args := []string{"publish", j.archive("old"), "--as", "me/acme/bob/" + j.id + "-publish:0", "--as", "me/acme/bob/" + j.id + "-temp:0"}
		for _, way := range []string{"publish", "set", "push", "api", "temp"} {
			args = append(args, "--as", j.repo(way)+":0")
		}
		j.must(args...)
		j.must("share", "--yes", j.upstreamImage("0"))
	}
	j.must("stop")
}

func (j *job) repo(way string) string { return "me/" + j.id + "-" + way }

func (j *job) newImage() v1.Image {
	img, err := random.Image(100, 1)
	j.check(err)
	return img
}

// archive returns the source of a new image, which has the name of a private one.
func (j *job) archive(way string) string {
	tag, err := name.NewTag("localhost:5000/acme/bob/" + j.id + "-" + way + ":1")
	j.check(err)
	path := filepath.Join(j.dir, way+".tar")
	j.check(tarball.WriteToFile(path, tag, j.newImage()))
	return "docker-archive:" + path + ":" + tag.String()
}

func (j *job) pushNew(to string) error {
	ref, err := name.ParseReference(to, name.Insecure)
	j.check(err)
	return remote.Write(ref, j.newImage(), remote.WithContext(j.t.Context()))
}

func (j *job) upstreamImage(tag string) string {
	ref := j.lab.upstream + "/org/" + j.id + ":" + tag
	j.check(j.pushNew(ref))
	return ref
}

// command runs one of the job's commands. result is "" if it succeeded, and "warned" if it warned of the audience.
func (j *job) command(args ...string) (stdout, result string) {
	if j.sign.network != "" {
		args = append(args, "--network", j.sign.network)
	}
	stdout, stderr, err := j.try(j.sign.commandEnv, args...)
	switch {
	case err != nil && *audienceBefore == "" && strings.Contains(stderr, "would reach") && strings.Contains(stderr, "becomes public"):
		j.t.Errorf("a refused image was said to become public: %s", stderr)
	case err != nil:
		result = "nobody"
	case strings.Contains(stderr, "but this reaches"):
		result = "warned"
	}
	return stdout, result
}

func (j *job) publish(way string, flags ...string) string {
	args := append([]string{"publish", j.archive(way), "-o", "json"}, flags...)
	repo := "me/acme/bob/" + j.id + "-" + way
	if !j.sign.privateName {
		repo = j.repo(way)
		args = append(args, "--as", repo+":1")
	}
	out, result := j.command(args...)
	if result == "nobody" {
		return j.nobody(repo + ":1")
	}
	var p api.Published
	j.check(json.Unmarshal([]byte(out), &p))
	return j.whoGets(p.Magnet, result)
}

// publishWithTempNode publishes through a keeper, so that the command starts a node unless one is running.
func (j *job) publishWithTempNode() string {
	if slices.ContainsFunc(j.sign.env, func(v string) bool { return strings.HasPrefix(v, ciKeyEnv) }) {
		return j.publish("temp")
	}
	keeper, author := j.lab.keeper.in(j.t), j.must("author", "create", "-o", "name")
	keeper.must("pin", "--follow", author+"/*")
	if j.sign.network == "acme" || strings.Contains(j.sign.config, `default_network = "acme"`) {
		return "-" // the keeper is not in acme
	}
	return j.publish("temp", "--keeper", keeper.addresses.Peer[0])
}

func (j *job) share() string {
	ref := j.upstreamImage("1")
	out, result := j.command("share", "--yes", "-o", "json", ref)
	if result == "nobody" {
		return j.nobody(ref)
	}
	var shared []api.SharedImage
	j.check(json.Unmarshal([]byte(out), &shared))
	return j.whoGets(shared[0].Magnet, result)
}

// setRepo has the job turn on publishing, and push.
func (j *job) setRepo() string {
	_, result := j.command("repo", "set", j.repo("set"), "--publish-on-push")
	if result == "nobody" {
		return j.nobody(j.repo("set") + ":1")
	}
	return j.pushTo(j.repo("set"), result)
}

// push pushes to a repository that somebody else has set to publish.
func (j *job) push() string {
	yes := true
	_, err := j.client().SetRepo(j.t.Context(), j.repo("push"), api.RepositorySettings{PublishOnPush: &yes})
	j.check(err)
	return j.pushTo(j.repo("push"), "")
}

func (j *job) pushTo(repo, result string) string {
	c, prefix := j.client(), ""
	if j.sign.network == "acme" {
		c, prefix = c.In("acme"), "acme/"
	}
	if r, _ := c.Repo(j.t.Context(), repo); !r.PublishOnPush { // it was turned on in another network
		return "-"
	}
	if err := j.pushNew(j.addresses.Registry + "/" + prefix + repo + ":1"); err != nil {
		j.t.Log(err)
		return j.nobody(repo + ":1")
	}
	var shown api.Shown
	j.await("the push to be published", func() bool {
		shown, _ = c.Show(j.t.Context(), repo+":1")
		return shown.Magnet != ""
	})
	return j.whoGets(shown.Magnet, result)
}

func (j *job) callAPI() string {
	req := api.PublishRequest{Source: j.archive("api"), As: j.repo("api") + ":1"}
	p, err := j.client().In(j.sign.network).Publish(j.t.Context(), req, nil)
	if err != nil {
		j.t.Log(err)
		return j.nobody(req.As)
	}
	return j.whoGets(p.Magnet, "")
}

// nobody checks that neither the job's node nor the public keeper has an entry for a refused image.
func (j *job) nobody(ref string) string {
	for _, m := range []*machine{j.machine, j.lab.keeper.in(j.t)} {
		found, _, err := m.client().Search(j.t.Context(), api.SearchRequest{Query: j.id, Limit: 100})
		b, _ := json.Marshal(found)
		if err == nil && bytes.Contains(b, []byte(strings.TrimPrefix(ref, "me")+`"`)) {
			j.t.Errorf("%s was refused, but a search finds it: %s", ref, b)
		}
	}
	return "nobody"
}

// whoGets has the stranger fetch link, and returns "all", "warned" or "members".
func (j *job) whoGets(link, result string) string {
	isPrivate := api.NetworkOfLink(link) != ""
	timeout := patience
	if isPrivate {
		timeout = time.Second
	}
	ctx, cancel := context.WithTimeout(j.t.Context(), timeout)
	defer cancel()
	stranger := j.lab.stranger.in(j.t).client()
	for _, peer := range slices.Concat(j.addresses.Peer, j.lab.keeper.addresses.Peer) {
		_ = stranger.Connect(ctx, peer) // a private node refuses
	}
	_, err := stranger.Fetch(ctx, api.FetchRequest{Target: link}, nil)
	switch {
	case err == nil:
		return cmp.Or(result, "all")
	case !isPrivate:
		j.t.Errorf("the stranger cannot fetch %s: %v", link, err)
	}
	return "members"
}
