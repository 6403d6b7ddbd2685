//go:build e2e

package clients

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// After a random history, Docker, podman and ctr get exactly those names in an outage that status --outage has called
// safe. ctr needs --skip-metadata exactly where the forecast says so. The nightly run takes six seeds, and other runs
// one. To repeat a seed, use DOCKCHAIN_NIGHTLY=1 with -run TestForecastAgreesWithClients/sid/4.
func TestForecastAgreesWithClients(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) { // older Docker uses the node only for Docker Hub
		return
	}
	registries := startForecastRegistries(t)
	clients := startEmptyClients(t, registries)
	outages := []registryOutage{{verdict: "reject with tcp reset"}, {behindLogin: true}, {errorPage: true}}
	seeds := 1
	if testenv.Nightly() {
		seeds = 6
	}
	for seed := 1; seed <= seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := newPullHistory(t, seed, registries, clients)
			for range historySteps {
				h.step()
			}
			forecast := h.forecast()
			if seed == 1 && len(forecast.SkipMetadata) == 0 {
				t.Error("no name needs --skip-metadata, so a run with only this seed would not test that advice")
			}
			for _, r := range registries {
				r.fail(t, outages[(seed-1)%len(outages)])
			}
			h.wantPullsAs(forecast)
		})
	}
}

const historySteps = 20

// A pullHistory is a new node, the clients that pull through it, and the tags that they pull.
type pullHistory struct {
	t         *testing.T
	random    *rand.Rand
	dockchain tool.Client
	clients   []emptyClient
	tags      []*historyTag
}

type historyTag struct {
	registry  *teamRegistry
	tag       string
	shape     imageShape
	isDeleted bool
	names     []string // the tag's own name, and then the digests of all images that it has had
}

func newPullHistory(t *testing.T, seed int, registries []*teamRegistry, clients []emptyClient) *pullHistory {
	program, home, logins := fixture.Program(t), testnet.Home(t), t.TempDir()
	auth := base64.StdEncoding.EncodeToString([]byte("alice:right"))
	appendFile(t, filepath.Join(logins, "config.json"), fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, nodeLoginHost, auth))
	testnet.RunWithin(t, []string{"env", "DOCKER_CONFIG=" + logins}, program, home)
	h := &pullHistory{
		t:         t,
		random:    rand.New(rand.NewPCG(uint64(seed), 0)),
		dockchain: tool.New(t, program, "--home", home),
		clients:   clients,
	}
	setupPodman := []string{"setup", "podman"}
	shapes := []imageShape{singlePlatform, multiPlatform, attested, attested}
	h.random.Shuffle(len(shapes), func(a, b int) { shapes[a], shapes[b] = shapes[b], shapes[a] })
	for i, r := range registries {
		setupPodman = append(setupPodman, "--host", r.host)
		tag := &historyTag{registry: r, tag: fmt.Sprint(shapes[i], "-", seed), shape: shapes[i]}
		tag.names = []string{r.host + "/org/app:" + tag.tag}
		h.tags = append(h.tags, tag)
		h.push(tag)
	}
	h.dockchain.Must("setup", "docker")
	h.dockchain.Must("setup", "containerd")
	h.dockchain.Must(setupPodman...)
	return h
}

// push points tag at a new image.
func (h *pullHistory) push(tag *historyTag) {
	store := storeLab{t: h.t, origin: tag.registry.origin}
	digests := store.pushShape(tag.shape, tag.tag, fmt.Sprint(h.random.Uint64()))
	for _, d := range digests {
		tag.names = append(tag.names, tag.registry.host+"/org/app@"+d.String())
	}
	tag.isDeleted = false
	h.t.Logf("push %s: %s", tag.names[0], digests)
}

// step takes a random action on a random name.
func (h *pullHistory) step() {
	tag := h.tags[h.random.IntN(len(h.tags))]
	name := tag.names[0]
	if h.random.IntN(4) == 0 {
		name = tag.names[1+h.random.IntN(len(tag.names)-1)]
	}
	switch n := h.random.IntN(40); {
	case n < 21:
		c := h.clients[h.random.IntN(len(h.clients))]
		err := c.pull(h.t, name)
		h.t.Logf("%s pull %s: succeeded = %t", c.name, name, err == nil)
		isGone := tag.isDeleted && name == tag.names[0]
		if err != nil && !isGone {
			h.t.Fatalf("the pull failed before the outage: %v", err)
		}
	case n < 25:
		h.try("pin", name)
	case n < 28:
		h.try("pin", "--platform", foreignPlatform, name)
	case n < 31:
		h.try("rm", "--yes", name)
	case n < 32:
		h.try("gc", "--to", "0", "--grace", "0s")
	case n < 37 || tag.isDeleted:
		h.push(tag)
	default:
		tag.registry.origin.Send(http.MethodDelete, "/v2/org/app/manifests/"+tag.tag, "", nil)
		tag.isDeleted = true
		h.t.Logf("delete %s", tag.names[0])
	}
}

// try runs a command that may fail, for example because the image is not cached, or lacks the platform.
func (h *pullHistory) try(args ...string) {
	out, err := h.dockchain.Try(args...)
	if err == nil {
		out = "succeeded"
	}
	h.t.Logf("dockchain %s: %s", strings.Join(args, " "), strings.TrimSpace(out))
}

// names returns all names that have ever existed, also those that nobody has pulled.
func (h *pullHistory) names() (all []string) {
	for _, tag := range h.tags {
		all = append(all, tag.names...)
	}
	return all
}

// forecast asks the node about all names, and checks that the text has the same advice for ctr as the JSON.
func (h *pullHistory) forecast() (f api.Forecast) {
	list := filepath.Join(h.t.TempDir(), "images.txt")
	appendFile(h.t, list, strings.Join(h.names(), "\n")+"\n")
	out, _ := h.dockchain.Try("status", "--outage", "--file", list, "-o", "json") // it fails if an image is at risk
	if err := json.NewDecoder(strings.NewReader(out)).Decode(&f); err != nil {
		h.t.Fatalf("status --outage: %v: %s", err, out)
	}
	h.t.Logf("%d safe, %d at risk, %d need --skip-metadata", len(f.Safe), len(f.AtRisk), len(f.SkipMetadata))

	text, _ := h.dockchain.Try("status", "--outage", "--file", list)
	want := "These lack other platforms' manifests, so they need ctr images pull --skip-metadata:\n  " +
		strings.Join(f.SkipMetadata, "\n  ") + "\nSafe in an outage:"
	if len(f.SkipMetadata) > 0 && !strings.Contains(text, want) {
		h.t.Errorf("status --outage printed:\n%s\nwant it to contain:\n%s", text, want)
	}
	return f
}

// wantPullsAs starts a parallel subtest for each client, which pulls every name and compares the result with f.
func (h *pullHistory) wantPullsAs(f api.Forecast) {
	verdicts := map[string]string{}
	for _, name := range f.Safe {
		verdicts[name] = "safe"
	}
	for _, image := range f.AtRisk {
		verdicts[image.Name] = "at risk: " + image.Reason
	}
	if len(verdicts) != len(h.names()) {
		h.t.Fatalf("the forecast is %+v, want a verdict for each of %q", f, h.names())
	}
	for _, c := range h.clients {
		h.t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for _, name := range h.names() {
				args := []string{name}
				if c.name == "ctr" && slices.Contains(f.SkipMetadata, name) {
					if c.pull(t, name) == nil {
						t.Errorf("ctr pulls %s without --skip-metadata, but the forecast says that it needs it", name)
					}
					args = []string{"--skip-metadata", name}
				}
				if err := c.pull(t, args...); (err == nil) != slices.Contains(f.Safe, name) {
					t.Errorf("the forecast is %q, but %s pull %s = %v", verdicts[name], c.name, strings.Join(args, " "), err)
				}
			}
		})
	}
}
