//go:build long

package scenarios

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// twinExcuses has the kinds of reported losses that may change an answer, each with the name that a report must cover.
type twinExcuses map[string]string

// A twinHistory is the random life of a node in one role.
type twinHistory struct {
	t         *sim.T
	r         *rand.Rand
	w         *world.World
	role      string
	m         *world.Member
	author    *world.Member // m, or a peer
	peers     world.Site
	authorID  string
	images    []*world.Image
	questions map[string]twinExcuses
	secrets   []*world.Image // no client without a login may get a part of these
	releases  []*world.Image

	backup   bytes.Buffer
	atBackup map[string]digest.Digest
}

func newTwinHistory(t *sim.T, role string, seed uint64) *twinHistory {
	h := &twinHistory{t: t, r: rand.New(rand.NewPCG(seed, uint64(role[0]))), w: world.New(t), role: role}
	h.questions = map[string]twinExcuses{}
	site := h.w.Site(1, world.NoSecret, world.ClientLogins)
	h.m, h.author = site[0], site[0]
	switch role {
	case "author":
		site.Add(world.NoSecret)
	case "keeper":
		h.author = site.Add(world.NoSecret, world.Keeper(h.m))
		wantNoError(t, h.m.API().SetAlias(t.Context(), api.Alias{Name: "alice", Author: h.author.Author()}))
		h.m.Follow(h.author, "*")
	case "cache":
		h.author = site.Add(world.NoSecret)
	}
	h.peers, h.authorID = site[1:], h.author.Author()
	for i := range 6 {
		h.images = append(h.images, h.w.Registry.Push(fmt.Sprint("org/source:", i), 200))
	}
	steps := map[string][]func(){
		"author":   {h.publish, h.publish, h.publish, h.revoke, h.push, h.block},
		"keeper":   {h.publish, h.publish, h.publish, h.revoke, h.block},
		"registry": {h.push, h.push, h.push, h.push, h.removeRepository, h.block},
		"cache":    {h.pull, h.pull, h.pull, h.pullPrivate, h.forbid, h.publish, h.revoke},
	}[role]
	for i := range 24 {
		steps[h.r.IntN(len(steps))]()
		time.Sleep(3 * time.Second)
		switch {
		case i == 17:
			h.atBackup = h.ask()
			wantNoError(t, h.m.Node.Primary().Backup(t.Context(), &h.backup, api.AllImages))
		case i == 10 || i == 20:
			h.stopSomehow()
			h.m.Start()
			time.Sleep(time.Minute)
		}
	}
	steps[0]() // so that something is left to serve
	h.stopSomehow()
	return h
}

func (h *twinHistory) stopSomehow() {
	if h.r.IntN(3) == 0 {
		h.m.Kill()
	} else {
		h.m.Stop()
	}
}

func (h *twinHistory) publish() {
	name := fmt.Sprint("app:", h.r.IntN(5))
	img := h.author.Publish(name, 200)
	h.releases = append(h.releases, img)
	excuses := twinExcuses{"entries of logs": h.authorID}
	switch h.role {
	case "keeper":
		h.questions["alice/"+name] = twinExcuses{"entries of logs": h.authorID, "aliases": "alice"}
	case "cache":
		h.m.AwaitLog(h.author)
		wantNoError(h.t, onlyError(h.m.API().Fetch(h.t.Context(), api.FetchRequest{Target: img.Name}, nil)))
		excuses["revocations and forks that peers reported"] = ""
	}
	h.questions[img.Name] = excuses
	h.questions[img.ByDigest()] = excuses
}

func (h *twinHistory) revoke() {
	req := api.RevokeRequest{Target: fmt.Sprint("me/app:", h.r.IntN(5)), Reason: "test"}
	h.w.Logf("revoking %s: %v", req.Target, onlyError(h.author.API().Revoke(h.t.Context(), req)))
}

func (h *twinHistory) push() {
	for range 5 {
		repo := fmt.Sprint("team/app", h.r.IntN(4))
		img := h.m.Push(fmt.Sprint(repo, ":", h.r.IntN(20)), h.images[h.r.IntN(len(h.images))])
		h.questions[img.Name] = twinExcuses{"pushed tags": img.Name}
		h.questions[img.ByDigest()] = twinExcuses{"pushed images without a tag": repo + ":" + img.Root.Digest.String()}
	}
}

func (h *twinHistory) removeRepository() {
	repo := fmt.Sprint("team/app", h.r.IntN(4))
	h.w.Logf("removing %s: %v", repo, h.m.API().RemoveRepo(h.t.Context(), repo))
}

func (h *twinHistory) block() {
	img := h.images[0]
	if len(h.releases) > 0 {
		img = h.releases[h.r.IntN(len(h.releases))]
	}
	h.images[0] = h.w.Registry.Push("org/source:0", 200)
	req := api.BlockRequest{Target: img.Root.Digest.String(), Reason: "test"}
	wantNoError(h.t, onlyError(h.m.API().Block(h.t.Context(), req)))
}

var cacheExcuses = twinExcuses{"cached images": "", "permissions for cached images": ""}

func (h *twinHistory) pull() {
	img := h.w.Registry.Push(fmt.Sprint("org/app", h.r.IntN(6), ":1"), 200)
	h.m.Pull(img.Name)
	h.questions[img.Name] = cacheExcuses
	h.questions[img.ByDigest()] = cacheExcuses
}

func (h *twinHistory) pullPrivate() {
	name := fmt.Sprint("pay/api", len(h.secrets), ":1")
	h.w.Registry.MakePrivate(name, "ann")
	img := h.w.Registry.Push(name, 200)
	h.m.Containerd().As("ann").Pull(img.Name).WantImage(img)
	h.secrets = append(h.secrets, img)
	h.questions[img.Name] = cacheExcuses
}

func (h *twinHistory) forbid() {
	img := h.w.Registry.Push(fmt.Sprint("org/app", h.r.IntN(6), ":1"), 200)
	h.w.Registry.MakePrivate(img.Name, "ann")
	h.m.Pull(img.Name)
}

// ask returns what the node serves while the registry is down.
func (h *twinHistory) ask() map[string]digest.Digest {
	defer h.w.Registry.Fail(503)()
	pulls, answers := map[string]*world.Pull{}, map[string]digest.Digest{}
	for key := range h.questions {
		pulls[key] = h.m.Skopeo().StartPull(key)
	}
	for key, p := range pulls {
		if p.Wait().Err == nil {
			answers[key] = p.Digest
		}
	}
	return answers
}
