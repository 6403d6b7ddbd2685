package scenarios

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// listingsAt returns all that a client without credentials gets from the listings of one of m's listeners.
func listingsAt(t testing.TB, m *world.Member, address, digest string) (all string) {
	client := http.Client{Transport: &http.Transport{
		DialContext:       sockets.DialFunc(m.Host, net.Dialer{}),
		DisableKeepAlives: true,
	}}
	for _, path := range []string{
		"/", "/metrics", "/v2/_catalog", "/v1/search?q=org&cached=true",
		"/api/v1/search?cached=true", "/api/v1/images", "/api/v1/pulls", "/api/v1/show?ref=" + digest,
	} {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+path, http.NoBody)
		res, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		b, _ := io.ReadAll(res.Body)
		_ = res.Body.Close()
		all += string(b)
	}
	return all
}

func TestCachedImageNamesStayPrivate(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		site := w.Site(1, world.Login("alice"), world.Guests(w.Registry), world.Serve, func(cfg *node.Config) {
			cfg.API, cfg.FullIndex = "127.0.0.1:4780", true
		})
		holder, member, neighbour := site[0], site.Add(), site.Add(world.NoSecret)
		img := w.Registry.PushPrivate("org/payroll:1", "alice")
		d := img.Root.Digest.String()
		holder.Pull(img.Name).WantImage(img)
		fixture.AddNetwork(t, holder.API(), api.NetworkRequest{Name: "home"})
		if !showCached(t, holder.API(), d).Cached.Private {
			t.Error("the image counts as public")
		}

		views := func(c *api.Client) string {
			everywhere := api.SearchRequest{Cached: true, Remote: true, Site: true}
			return fmt.Sprint(c.SearchPage(ctx, everywhere)) + fmt.Sprint(c.Show(ctx, d))
		}
		holds := func(m *world.Member, name string) string {
			key := sha256.Sum256([]byte(name))
			b, _ := m.Node.Primary().Host.Request(ctx, holder.Node.Primary().Host.ID(), "holds", fmt.Appendf(nil, `{"keys":["%x"]}`, key[:16]))
			return strings.Replace(string(b), `"0":`, img.Name, 1)
		}
		for _, tt := range []struct {
			who, got string
			maySee   bool
		}{
			{"the owner", views(holder.API()), true},
			{"the search index", fmt.Sprint(holder.API().SearchPage(ctx, api.SearchRequest{})), false},
			{"a second network", views(holder.API().In("home")), false},
			{"another user, at the API", listingsAt(t, holder, "127.0.0.1:4780", d), false},
			{"another user, at the registry", listingsAt(t, holder, "127.0.0.1:5000", d), false},
			{"a client of the mirror", listingsAt(t, holder, "127.0.0.1:5005", d), false},
			{"a guest", listingsAt(t, holder, holder.Config.Guests.Listen, d), false},
			{"a neighbour", views(neighbour.API()), false},
			{"a neighbour with name and digest", holds(neighbour, img.ByDigest()), false},
			{"a neighbour, in the site's pulls", fmt.Sprint(neighbour.API().SitePulls(ctx, api.PullsRequest{})), false},
			{"a member without the login", views(member.API()), false},
			{"a member with the digest", holds(member, "@"+d), false},
			{"a member with another name", holds(member, world.RegistryName+"/org/app@"+d), false},
			{"a member with name and digest", holds(member, img.ByDigest()), true},
			{"a member, in the site's pulls", fmt.Sprint(member.API().SitePulls(ctx, api.PullsRequest{})), true},
		} {
			if strings.Contains(tt.got, "payroll") != tt.maySee {
				t.Errorf("%s may see the name: %t, and gets %.500s", tt.who, tt.maySee, tt.got)
			}
		}
	})
}

// The node's owner sees which image a client has pulled with its own login, but not that image's configuration.
func TestCachedImageOfClientLogin(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site, img := w.Site(2, world.ClientLogins), w.Registry.PushPrivate("org/payroll:1", "alice")
		for _, m := range site {
			m.Containerd().As("alice").Pull(img.Name).WantImage(img)
		}
		if c := showCached(t, site[0].API(), img.Name).Cached; !c.Private || !c.Complete || len(c.Members) != 2 {
			t.Errorf("shown as %+v", c)
		}
		got, err := site[0].API().Contents(t.Context(), api.ContentsRequest{Target: img.Name})
		if err != nil || len(got.Layers) == 0 || got.Platform != "" {
			t.Errorf("contents: %+v, %v", got, err)
		}
	})
}

func TestCachedImageAndIndexNodes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n, intranet, l := newIndexedNet(t), fixture.NewOrigin(t), smallImage(t, 8802)
		intranet.Push(l, "1")
		name := intranet.Host + "/org/app"
		pullLayout(t, n.index.Addresses().Registry, name, "1", l)
		n.awaitRemote(api.SearchRequest{Query: "app", Cached: true}, 2) // only the releases

		pullLayout(t, n.laptop.Addresses().Registry, name, "1", l)
		if found := n.awaitRemote(api.SearchRequest{Query: "app", Cached: true}, 3); found[0].Ref != name+":1" {
			t.Errorf("found %+v", found)
		}
		for _, query := range []string{name, name + ":2", "org/app", "repo:org/app", l.Root.Digest.String()} {
			if got := n.search(api.SearchRequest{Query: query, Remote: true}).Remote; got.State != api.RemoteWithheld {
				t.Errorf("searching %s: %+v", query, got)
			}
		}
	})
}
