package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	nethttp "net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	namedAuthors = 10_000
	// namePairs is how many times each operation in the domain name benchmarks, and its baseline, is timed.
	namePairs = 301
)

// nameRows returns the benchmark rows for the cost of authors' verified domain names.
func nameRows() []plannedRow {
	row := func(name, what, unit string, digits int, who string, bound float64) plannedRow {
		return plannedRow{
			name: "names/" + name, what: what, unit: unit, digits: digits, ours: "names/" + name + "/ours",
			who: who, peer: "names/" + name + "/beside", aim: &aim{ratio: true, bound: bound},
		}
	}
	return []plannedRow{
		row("search", "search among the images of 10,000 authors with a domain each", elapsed, 1, "without names", 1.05),
		row("pull", "pull of a cached image of 16 MiB, by domain", elapsed, 1, "by alias", 1.02),
		row("requests", "requests in an hour at a host that 10,000 authors claim", "requests", 0, "with one author", 1.01),
	}
}

// namedNode is a node that runs in this process, so that the benchmark can advance its clock.
type namedNode struct {
	*api.Client
	node  *node.Node
	ahead atomic.Int64
	stop  func() error
}

// startNamed starts an in-process node that has the logs of the given number of authors. Each has released one image
// and, if domain is not nil, claims the name that domain returns. The node checks those claims against the fake server
// web. Its data directory is called name.
func (r *rig) startNamed(ctx context.Context, name string, web *netns.Web, authors int, domain func(k int, id ledger.AuthorID) string) (*namedNode, error) {
	cfg, n := node.Loopback(filepath.Join(r.dir, name)), &namedNode{}
	if err := os.Mkdir(cfg.Home, 0o700); err != nil {
		return nil, err
	}
	err := writeLogs(r.network, filepath.Join(cfg.Home, "db"), strconv.Itoa(authors), 1, func(ctx context.Context, l *ledger.Ledger, a signer, k int) error {
		if _, err := ledgertest.AppendRelease(ctx, l, a.id, a.key, ledgertest.Release("app", "1.0", k)); err != nil || domain == nil {
			return err
		}
		claim, err := (&ledger.NameClaim{By: a.id, Name: domain(k, a.id)}).Attest()
		if err == nil {
			_, err = l.Append(ctx, a.id, []ledger.Key{a.key}, claim)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	cfg.Network, cfg.Names = r.network, claims.Config{Check: true, Pause: 100 * time.Microsecond, Roots: web.Roots(), Dial: web.Dial}
	cfg.Now = func() time.Time { return time.Now().Add(time.Duration(n.ahead.Load())) }
	if err := n.start(ctx, cfg); err != nil {
		return nil, err
	}
	return n, until(ctx, func() bool {
		s, err := n.Status(ctx)
		return err == nil && s.Indexing == nil
	})
}

func (n *namedNode) start(ctx context.Context, cfg node.Config) (err error) {
	if n.node, err = node.New(cfg, slog.New(slog.DiscardHandler)); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error)
	go func() { done <- n.node.Run(ctx) }()
	n.Client = api.NewLocalClient(n.node.Handler())
	n.stop = sync.OnceValue(func() error {
		cancel()
		<-done // only reports the cancellation
		return n.node.Close()
	})
	return nil
}

func until(ctx context.Context, cond func() bool) error {
	for !cond() {
		if !retry.Sleep(ctx, 200*time.Millisecond) {
			return context.Cause(ctx)
		}
	}
	return nil
}

// timeAlternately repeatedly times the function ours and its baseline, alternating which of them runs first. It adds
// the milliseconds to s, under name+"/ours" and name+"/beside".
func timeAlternately(s series, name string, ours, baseline func() error) error {
	for i := range 2 * namePairs {
		of, do := "/ours", ours
		if (i+i/2)%2 == 1 {
			of, do = "/beside", baseline
		}
		began := time.Now()
		if err := do(); err != nil {
			return err
		}
		s.add(name+of, milliseconds(time.Since(began)))
	}
	return nil
}

func (r *rig) names(ctx context.Context, s series) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	web, err := netns.NewWeb(l)
	if err != nil {
		return err
	}
	defer web.Close()
	if err := r.aimedAtHost(ctx, web, s); err != nil {
		return err
	}
	var ids sync.Map
	web.Handle("", nethttp.HandlerFunc(func(w nethttp.ResponseWriter, req *nethttp.Request) {
		id, _ := ids.Load(req.Host)
		_, _ = io.WriteString(w, fmt.Sprint(id))
	}))
	before := len(web.Asked(""))
	named, err := r.startNamed(ctx, "named", web, namedAuthors, func(k int, id ledger.AuthorID) string {
		domain := fmt.Sprintf("author%d.example", k)
		ids.Store(domain, id)
		return domain
	})
	if err != nil {
		return err
	}
	defer named.stop()
	named.ahead.Store(int64(time.Hour))
	if err := until(ctx, func() bool { return len(web.Asked("")) >= before+2*namedAuthors }); err != nil {
		return err
	}
	plain, err := r.startNamed(ctx, "unnamed", web, namedAuthors, nil)
	if err != nil {
		return err
	}
	defer plain.stop()
	search := func(n *namedNode, names int) func() error {
		return func() error {
			found, total, err := n.Search(ctx, api.SearchRequest{Query: "app"})
			if err == nil && (total != namedAuthors || len(found[0].Names) != names) {
				err = fmt.Errorf("%d images were found, first %s", total, found[0].Ref)
			}
			return err
		}
	}
	if err := errors.Join(timeAlternately(s, "names/search", search(named, 1), search(plain, 0)), plain.stop()); err != nil {
		return err
	}
	return r.pullByNames(ctx, web, named, s)
}

func (r *rig) aimedAtHost(ctx context.Context, web *netns.Web, s series) error {
	for of, authors := range map[string]int{"ours": namedAuthors, "beside": 1} {
		host := of + ".victim.example"
		n, err := r.startNamed(ctx, "aimed-"+of, web, authors, func(int, ledger.AuthorID) string { return host })
		if err != nil {
			return err
		}
		for range 60 {
			n.ahead.Add(int64(time.Minute))
			time.Sleep(20 * time.Millisecond) // gives the node time to send a request
		}
		s.add("names/requests/"+of, float64(len(web.Asked(host))))
		if err := n.stop(); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) pullByNames(ctx context.Context, web *netns.Web, n *namedNode, s series) error {
	alice, err := r.startNode(ctx, "alice", "--bootstrap", n.node.Addresses().Peer[0])
	if err != nil {
		return err
	}
	defer alice.remove()
	img, err := makeImage(filepath.Join(r.dir, "named-image"), tenLayers, trustImage)
	if err != nil {
		return err
	}
	p, err := alice.Publish(ctx, api.PublishRequest{Source: "oci:" + img.path, As: "me/pulled:1"}, nil)
	if err != nil {
		return err
	}
	web.Put("alice.example/.well-known/dockchain", p.Author)
	if _, err := alice.Claim(ctx, api.ClaimRequest{Name: "alice.example"}); err != nil {
		return err
	}
	if err := until(ctx, func() bool { return n.SetAlias(ctx, api.Alias{Name: "alice", Author: "alice.example"}) == nil }); err != nil {
		return err
	}
	if _, err := n.Fetch(ctx, api.FetchRequest{Target: "alice/pulled:1"}, nil); err != nil {
		return err
	}
	pull := func(author string) func() error {
		base := "http://" + n.node.Addresses().Registry + "/v2/" + author + "/pulled/"
		return func() error {
			return errors.Join(get(ctx, base+"manifests/1"), each(img.layers, func(name string) error { return get(ctx, base+"blobs/sha256:"+name) }))
		}
	}
	return timeAlternately(s, "names/pull", pull("alice.example"), pull("alice"))
}
