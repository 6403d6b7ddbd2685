package main

import (
	"context"
	"encoding/base64"
	"fmt"
	nethttp "net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
)

const (
	// teamImage is the size of the image that the LAN's nodes download in advance (preheat), in teamLayers layers. The
	// registry requires a login and serves teamRate bytes per second.
	teamImage  = 1000 * oneMB
	teamLayers = 10
	teamRate   = 12.5 * oneMB
	// teamPulls is the number of site members that concurrently pull an image of teamPulled bytes.
	teamPulls  = 10
	teamPulled = teamImage / 5
)

// teamRows returns the benchmark rows for a site whose registry requires a login.
func teamRows() []plannedRow {
	row := func(name, what, unit string, most float64, digits int) plannedRow {
		return plannedRow{name: "team/" + name, what: what, unit: unit, ours: "team/" + ours + "/" + name, aim: &aim{bound: most}, digits: digits}
	}
	return []plannedRow{
		row("copies", fmt.Sprintf("%d members of a site pull %d MB behind a login at once: downloaded from the registry",
			teamPulls, teamPulled/oneMB), copiesSent, 1.1, 2),
		row("preheat", fmt.Sprintf("%d members preheat %d MB, registry of %g MB/s, until all have it", siteHosts,
			teamImage/oneMB, teamRate/1e6), "× one copy", 1.3, 2),
		row("preheat-copies", "the same: downloaded from the registry", copiesSent, 1.1, 2),
	}
}

// teamLogin is the Authorization header that the private test registry requires.
var teamLogin = "Basic " + base64.StdEncoding.EncodeToString([]byte("alice:secret"))

// behindLogin wraps h with basic authentication that accepts only teamLogin.
func behindLogin(h nethttp.Handler) nethttp.Handler {
	return nethttp.HandlerFunc(func(w nethttp.ResponseWriter, r *nethttp.Request) {
		if r.Header.Get("Authorization") != teamLogin {
			w.Header().Set("WWW-Authenticate", `Basic realm="team"`)
			w.WriteHeader(nethttp.StatusUnauthorized)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// logIn writes a Docker config.json with the registry's credentials to dir, and returns dir.
func (o *siteLab) logIn(dir string) (string, error) {
	text := fmt.Sprintf(`{"auths":{%q:{"auth":%q}}}`, o.host, strings.TrimPrefix(teamLogin, "Basic "))
	return dir, os.WriteFile(filepath.Join(dir, "config.json"), []byte(text), 0o600)
}

// team measures nodes on one LAN that use a registry with a login. They pull one image, and download another in
// advance (preheat).
func (r *rig) team(ctx context.Context, s series) error {
	o, err := r.openTeam(ctx)
	if err != nil {
		return err
	}
	defer o.close()
	img, err := o.newSample(ctx, teamLayers, r.scaled(teamPulled))
	if err != nil {
		return err
	}
	o.gate.Reset()
	var g errgroup.Group
	for _, d := range o.hosts[:teamPulls] {
		g.Go(func() error {
			client, base := d.client(), "http://127.0.0.1:5000/v2/"+o.host+"/"+img.repo()
			if err := getBy(ctx, client, base+"/manifests/1"); err != nil {
				return err
			}
			return each(img.layers, func(name string) error { return getBy(ctx, client, base+"/blobs/sha256:"+name) })
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	copies := float64(o.gate.Counted().Blobs) / float64(img.size)
	s.add("team/"+ours+"/copies", copies)
	r.logf("behind a login, %d members: %.2f copies", teamPulls, copies)

	if img, err = o.newSample(ctx, teamLayers, r.scaled(teamImage)); err != nil {
		return err
	}
	if err := r.warm.settle(); err != nil {
		return err
	}
	o.gate.Reset()
	began := time.Now()
	all, err := o.hosts[0].Preheat(ctx, api.PreheatRequest{Images: []string{o.host + "/" + img.name}, Site: true}, func(api.Progress) {})
	if err != nil {
		return fmt.Errorf("preheating: %w", err)
	}
	for _, p := range all {
		r.logf("%s has it after %.1f s", p.Name, p.Seconds)
		if p.State != api.FetchDone {
			return fmt.Errorf("preheating: %s: %s", p.Name, p.Why)
		}
	}
	ratio := time.Since(began).Seconds() * teamRate / float64(img.size)
	copies = float64(o.gate.Counted().Blobs) / float64(img.size)
	s.add("team/"+ours+"/preheat", ratio)
	s.add("team/"+ours+"/preheat-copies", copies)
	r.logf("preheating, %d members: %.2f × one copy, %.2f copies", len(o.hosts), ratio, copies)
	return nil
}

// openTeam starts a siteLab whose nodes share a site secret and are each logged in to the registry.
func (r *rig) openTeam(ctx context.Context) (*siteLab, error) {
	o := &siteLab{r: r, isTeam: true}
	flags, err := o.membership()
	if err != nil {
		return nil, err
	}
	return o.open(ctx, teamRate, flags...)
}
