//go:build e2e

package browser_test

import (
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/cache/site"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// office is a site whose members reach one registry on loopback under the names registry.example and hub.example.
type office struct {
	*testnet.Net
	t      *testing.T
	origin *fixture.Origin
	pushed uint64
}

// newOffice starts a member for each name. A single node gets no site.
func newOffice(t *testing.T, names ...string) *office {
	t.Helper()
	return newOfficeWith(t, func(*node.Config) {}, names...)
}

// newOfficeWith is like newOffice, but lets configure change each node's settings.
func newOfficeWith(t *testing.T, configure func(*node.Config), names ...string) *office {
	t.Helper()
	secret := filepath.Join(t.TempDir(), "secret")
	writeFile(t, secret, []byte("the secret of this test's site"))
	s := &office{t: t, origin: fixture.NewOrigin(t)}
	s.Net = testnet.New(t, len(names)).Configure(func(i int, cfg *node.Config) {
		url := s.origin.Server.URL
		cfg.Upstream.Instead = map[string]string{"registry.example": url, "hub.example": url}
		if len(names) > 1 {
			cfg.Site = site.Config{Name: "office", SecretFile: secret, AnswerWithin: patience}
		}
		cfg.Site.Machine = names[i]
		configure(cfg)
	}).Start().Connect()
	for _, n := range s.Nodes() {
		testnet.Await(t, "the members to meet", func() bool {
			return n.Primary().Site.Status().Members == len(names)-1
		})
	}
	return s
}

// push puts a new image with one layer into the registry.
func (s *office) push(name string, size int64) *testnet.Layout {
	s.t.Helper()
	s.pushed++
	l := testnet.Image{Seed: 700 + s.pushed, Layers: []int64{size}, Steps: []string{"RUN make install"}}.Lay(s.t)
	_, path, _ := strings.Cut(name, "/")
	push(s.t, l, s.origin.Host+"/"+path)
	return l
}

// pull pulls an image through each of the nodes, one after the other.
func (s *office) pull(name string, nodes ...int) {
	s.t.Helper()
	for _, i := range nodes {
		fixture.PullThrough(s.t, s.Node(i), name)
	}
}

// startSlowPull pushes an image, and starts a pull of it that takes about a minute.
func (s *office) startSlowPull(name string, through int) {
	s.t.Helper()
	const size = 32 << 20
	blob := "/blobs/" + fixture.LargestBlob(s.push(name, size)).String()
	repository, tag, _ := strings.Cut(name, ":")
	s.origin.Throttle(size / 50)

	base := "http://" + s.Node(through).Addresses().Registry + "/v2/" + repository
	fixture.MustRequest(s.t, http.MethodGet, base+"/manifests/"+tag, "", nil)
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, base+blob, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	var client sync.WaitGroup
	s.t.Cleanup(client.Wait)
	client.Go(func() {
		if res, err := http.DefaultClient.Do(req); err == nil {
			_, _ = io.Copy(io.Discard, res.Body) // the end of the test cancels it
			_ = res.Body.Close()
		}
	})
}

// The overview's questions.
const (
	works    = "Is it working?"
	saves    = "What does it save?"
	happens  = "What is happening now?"
	survives = "Would we survive an outage?"
)

// answers waits until the overview's answer to a question begins with a text.
func (b *tab) answers(question, answer string) {
	b.t.Helper()
	b.holds(question+" "+answer,
		`document.querySelector(".answers")?.textContent.includes(`+quote(question+answer)+`)`)
}

// cardSays waits until the card with a title has each of the texts.
func (b *tab) cardSays(title string, texts ...string) {
	b.t.Helper()
	for _, text := range texts {
		b.holds(title+" to say "+text,
			`document.querySelector("section[aria-label='`+title+`']")?.textContent.includes(`+quote(text)+`)`)
	}
}

// setHidden tells the page that its tab became hidden or visible. The overview updates at once when it is visible.
func (b *tab) setHidden(hidden bool) {
	b.t.Helper()
	has[bool](b, `Object.defineProperty(document, "hidden", {configurable: true, value: `+strconv.FormatBool(hidden)+`})
		.dispatchEvent(new Event("visibilitychange"))`)
}
