package scenarios

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A team is a site whose members have logins of their own at the team's registry.
type team struct {
	*fixture.Origin
	name    string // of its repository
	members []fixture.Puller
	ahead   []atomic.Int64 // of each member's clock

	mu    sync.Mutex
	users map[string]func(w http.ResponseWriter, r *http.Request) bool // nil: the registry gives all; it may answer itself
}

// officeSecret is the file with the secret of a site.
func officeSecret(t testing.TB) string {
	t.Helper()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("what only this office knows"), 0o600); err != nil {
		t.Fatal(err)
	}
	return secret
}

// newTeam has a member for each user; "" has no login.
func newTeam(t testing.TB, users ...string) *team {
	t.Helper()
	m := &team{Origin: fixture.NewOrigin(t), ahead: make([]atomic.Int64, len(users)), users: map[string]func(http.ResponseWriter, *http.Request) bool{}}
	m.name = m.Host + "/org/app"
	secret := officeSecret(t)
	for _, user := range users {
		m.users[user] = nil
	}
	net := onOneLAN(testnet.New(t, len(users)).Configure(func(i int, cfg *node.Config) {
		cfg.Site = site.Config{Name: "office", SecretFile: secret}
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(m.ahead[i].Load())) }
		if users[i] != "" {
			cfg.Upstream.Credentials = func(string) (user, password string) { return users[i], "right" }
		}
	}))
	for _, n := range net.Nodes() {
		m.members = append(m.members, fixture.NewPuller(t, n))
	}
	m.await()
	return m
}

// await waits until all members know each other.
func (m *team) await() {
	for _, p := range m.members {
		testnet.Await(m.T, "the members of a site", func() bool { return p.Node.Primary().Site.Status().Members == len(m.members)-1 })
	}
}

// wantLogins has the registry give nothing any more to who does not log in.
func (m *team) wantLogins() {
	m.Set(func() {
		m.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
			user, _, _ := r.BasicAuth()
			m.mu.Lock()
			answer, known := m.users[user]
			m.mu.Unlock()
			if user == "" || !known {
				w.Header().Set("WWW-Authenticate", `Basic realm="team"`)
				w.WriteHeader(http.StatusUnauthorized)
				return true
			}
			return answer != nil && answer(w, r)
		}
	})
}

// says has the registry answer a user from now on.
func (m *team) says(user string, answer func(http.ResponseWriter, *http.Request) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.users[user] = answer
}

func refuses(w http.ResponseWriter, r *http.Request, what string) bool {
	if !strings.Contains(r.URL.Path, what) {
		return false
	}
	w.WriteHeader(http.StatusForbidden)
	return true
}

// gets has a member read all of an image.
func (m *team) gets(i int, l *testnet.Layout) error {
	for d := range l.Blobs {
		c, err := m.members[i].Node.Primary().Pulls.Open(m.T.Context(), pull.Blob{Name: m.name, Digest: d}, pull.Options{Requester: access.As(access.Local)})
		if err != nil {
			return err
		}
		_, err = c.Read(make([]byte, 1))
		if err = errors.Join(err, c.Close()); err != nil {
			return err
		}
	}
	m.members[i].WantAllBlobs(m.name, l)
	return nil
}

// A private image is downloaded once for all logged-in members, and others get nothing. While the registry is down,
// recently authorized members get it from their peers.
func TestSiteSharesBehindLogins(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		m := newTeam(t, "alice", "bob", "carol", "dave", "")
		first := testnet.Image{Seed: 610, Layers: []int64{4 << 20, 70_000}}.Lay(t)
		second := testnet.Image{Seed: 611, Layers: []int64{1 << 20}}.Lay(t)
		m.Push(first, "1")
		m.Push(second, "2")
		m.wantLogins()
		var wg sync.WaitGroup
		for i := range 3 {
			wg.Go(func() {
				if _, err := m.members[i].Try(m.name + ":1"); err != nil {
					t.Errorf("member %d: %v", i, err)
				} else if err := m.gets(i, first); err != nil {
					t.Errorf("member %d: %v", i, err)
				}
			})
		}
		wg.Wait()
		for d, size := range first.Blobs {
			if sent := m.BytesSent(d); size > 10_000 && float64(sent) > 1.1*float64(size) {
				t.Errorf("%d bytes were sent of %s, which has %d", sent, d, size)
			}
		}
		const dave, stranger = 3, 4
		for _, target := range []string{m.name + ":1", m.name + "@" + first.Root.Digest.String()} {
			if got, err := m.members[stranger].Try(target); err == nil {
				t.Errorf("a member without a login gets %s: %v", target, got)
			}
		}
		layer := fixture.LargestBlob(first)
		if isOfferedTo(t, m.members[stranger].Node, layer) {
			t.Error("members tell one without a login that they have a layer")
		}
		for _, op := range []string{"blob", "layer", "chunks"} { // as for what everybody may have
			for d := range first.Blobs {
				if b, err := m.members[stranger].Node.Primary().Host.Request(t.Context(), m.members[0].Node.ID(), op, []byte(`{"digest":"`+d.String()+`"}`)); err == nil {
					t.Errorf("%s %s is answered with %.100q", op, d, b)
				}
			}
		}
		m.members[0].Pull(m.name + ":2")
		if err := m.gets(0, second); err != nil {
			t.Fatal(err)
		}
		m.members[dave].Pull(m.name + ":1")
		m.members[dave].Pull(m.name + ":2")
		for i := range m.members[:dave] { // what they know outlasts a restart
			m.members[i].Node.Restart()
			for j, other := range m.members {
				if i != j {
					m.members[i].Node.Connect(other.Node)
				}
			}
		}
		m.await()

		m.Server.Close()
		m.ahead[dave].Store(int64(23 * time.Hour))
		if _, err := m.members[dave].Try(m.name + ":1"); err != nil {
			t.Errorf("the registry is away: %v", err)
		} else if err := m.gets(dave, first); err != nil {
			t.Errorf("the registry is away: %v", err)
		}
		if r := m.members[dave].Record(m.name + ":1"); r.FromNeighbours < 4<<20 {
			t.Errorf("the list of pulls does not say that it came from members: %+v", r)
		}
		m.ahead[dave].Store(int64(25 * time.Hour))
		if err := m.gets(dave, second); err == nil {
			t.Error("after a day, members give an image all the same")
		}
	})
}

// Site members do not serve content to a member that the registry denies it to.
func TestSiteHeedsRefusals(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		m := newTeam(t, "alice", "bob", "carol")
		l := testnet.Image{Seed: 612, Layers: []int64{1 << 20}}.Lay(t)
		m.Push(l, "1")
		m.wantLogins()
		m.members[0].Pull(m.name + ":1")
		if err := m.gets(0, l); err != nil {
			t.Fatal(err)
		}
		for i, user := range []string{"bob", "carol"} {
			m.members[i+1].Pull(m.name + ":1")
			m.says(user, func(w http.ResponseWriter, r *http.Request) bool {
				return refuses(w, r, map[string]string{"bob": "/v2/", "carol": "/blobs/"}[user])
			})
			m.ahead[i+1].Store(int64(time.Minute)) // forces a new request to the registry
			if err := m.gets(i+1, l); err == nil {
				t.Errorf("%s gets what the registry refuses", user)
			}
		}
		m.Server.Close()
		if err := m.gets(1, l); err == nil {
			t.Error("the registry refused it, is away, and members give it")
		}
	})
}

// If a registry resolves one tag differently for different users, each user gets their own image.
func TestSiteKeepsUsersApart(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		m := newTeam(t, "alice", "bob")
		var images []*testnet.Layout
		for i, user := range []string{"alice", "bob"} {
			l := testnet.Image{Seed: 613 + uint64(i), Layers: []int64{1 << 20}}.Lay(t)
			m.Push(l, "of-"+user)
			images = append(images, l)
			m.says(user, func(_ http.ResponseWriter, r *http.Request) bool {
				r.URL.Path = strings.Replace(r.URL.Path, "/manifests/1", "/manifests/of-"+user, 1)
				return false
			})
		}
		m.wantLogins()
		for range 2 {
			for i, l := range images {
				if got := m.members[i].Pull(m.name + ":1"); got.Root.Digest != l.Root.Digest {
					t.Errorf("user %d gets %s, want %s", i, got.Root.Digest, l.Root.Digest)
				} else if err := m.gets(i, l); err != nil {
					t.Error(err)
				}
			}
		}
		m.Server.Close()
		for i, l := range images {
			if got := m.members[i].Pull(m.name + ":1"); got.Root.Digest != l.Root.Digest {
				t.Errorf("with the registry away, user %d gets %s, want %s", i, got.Root.Digest, l.Root.Digest)
			}
		}
	})
}
