package main

import (
	"context"
	"fmt"
	nethttp "net/http"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// sites runs the LAN benchmarks that the planned rows need, with new nodes in each round.
func (r *rig) sites(ctx context.Context, plan []plannedRow, s series) error {
	for round := range r.rounds {
		if err := r.site(ctx, plan, s, round); err != nil {
			return fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	return nil
}

func (r *rig) site(ctx context.Context, plan []plannedRow, s series, round int) error {
	o, err := r.openSiteLab(ctx)
	if err != nil {
		return err
	}
	defer o.close()
	if round == 0 && (needs(plan, "site/"+alone+"/ratio") || needs(plan, "site/"+alone+"/copies")) {
		if err := o.directPulls(ctx, s); err != nil {
			return fmt.Errorf("each alone: %w", err)
		}
	}
	if needs(plan, "site/"+ours+"/one") {
		if err := o.singlePull(ctx, s, round); err != nil {
			return fmt.Errorf("one pull: %w", err)
		}
	}
	if needs(plan, "site/"+ours+"/away") {
		if err := o.registryDown(ctx, s); err != nil {
			return fmt.Errorf("without the registry: %w", err)
		}
	}
	for _, way := range []struct {
		name  string
		upset func(*siteHost)
	}{{"cold", nil}, {"stopped", func(d *siteHost) { d.pause() }}, {"killed", func(d *siteHost) { d.process.kill() }}} {
		if !needs(plan, "site/"+ours+"/"+way.name) {
			continue
		}
		if err := o.rushed(ctx, way.name, way.upset, s); err != nil {
			return fmt.Errorf("%s: %w", way.name, err)
		}
	}
	return nil
}

func (o *siteLab) rushed(ctx context.Context, name string, upset func(*siteHost), s series) error {
	img, err := o.newSample(ctx, officeLayers, o.r.scaled(officeImage))
	if err != nil {
		return err
	}
	res, err := o.rush(ctx, img, upset)
	if err != nil {
		return err
	}
	for _, d := range o.hosts {
		d.resume()
	}
	o.r.logf("site, %s: %s", name, res)
	for of, v := range map[string]float64{
		"copies": res.copies, "manifests": float64(res.manifests), "ratio": res.seconds * officeRate / float64(img.size),
		"failed": float64(res.failed), "cpu": res.cpu, "peak": res.peak,
	} {
		s.add("site/"+ours+"/"+name+"/"+of, v)
	}
	return nil
}

// directPulls measures the baseline in which all clients pull directly from the registry at once.
func (o *siteLab) directPulls(ctx context.Context, s series) error {
	img, err := o.newSample(ctx, officeLayers, o.r.scaled(aloneImage))
	if err != nil {
		return err
	}
	o.gate.Reset()
	var g errgroup.Group
	began := time.Now()
	for _, d := range o.hosts {
		g.Go(func() error {
			_, err := o.pullAlone(ctx, d, img)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	ratio, counted := time.Since(began).Seconds()*officeRate/float64(img.size), o.gate.Counted()
	copies := float64(counted.Blobs) / float64(img.size)
	s.add("site/"+alone+"/ratio", ratio)
	s.add("site/"+alone+"/copies", copies)
	s.add("site/"+alone+"/manifests", float64(counted.Manifests))
	o.r.logf("site, each alone: last after %.1f × one copy, %.1f copies, %d manifests", ratio, copies, counted.Manifests)
	return nil
}

// singlePull times one client's pull through its node and directly from the registry, alternating the order by round.
func (o *siteLab) singlePull(ctx context.Context, s series, round int) error {
	img, err := o.newSample(ctx, officeLayers, o.r.scaled(loneImage))
	if err != nil {
		return err
	}
	ways := []struct {
		name string
		pull func(context.Context, *siteHost, sample) (float64, error)
	}{{ours, o.pull}, {alone, o.pullAlone}}
	for i := range ways {
		way := ways[(round+i)%len(ways)]
		took, err := way.pull(ctx, o.hosts[round%len(o.hosts)], img)
		if err != nil {
			return err
		}
		s.add("site/"+way.name+"/one", took)
		o.r.logf("site, one pull, %s: %.2f s", way.name, took)
	}
	return nil
}

// registryDown measures a node's first pull of an image while the registry is down and another trusted node on the LAN
// has the image.
func (o *siteLab) registryDown(ctx context.Context, s series) error {
	flags, err := o.membership()
	if err != nil {
		return err
	}
	img, err := o.newSample(ctx, officeLayers, o.r.scaled(keptImage))
	if err != nil {
		return err
	}
	ways := []struct {
		name string
		fail nethttp.Handler
	}{{"kept", nil}, {"refusing", testnet.Status(nethttp.StatusServiceUnavailable)}, {"silent", testnet.Silence}}
	var members []*siteHost
	for range ways {
		d, err := o.addNode(ctx, flags...)
		if err != nil {
			return err
		}
		members = append(members, d)
	}
	defer o.gate.Fail(nil)
	for i, way := range ways {
		d := members[i]
		if err := o.r.awaitPeers(ctx, d.nodeProcess, len(o.hosts)+i); err != nil {
			return err
		}
		o.gate.Fail(way.fail)
		began, failed := time.Now(), 0.0
		_, err := request(ctx, d.client(), nethttp.MethodGet, "http://127.0.0.1:5000/v2/"+o.host+"/"+img.repo()+"/manifests/1")
		answered := time.Since(began)
		if err == nil {
			_, err = o.pull(ctx, d, img)
		}
		if err != nil {
			failed = 1
		}
		o.r.logf("site, registry %s: manifest after %.0f ms, pulled: %v", way.name, answered.Seconds()*1000, err)
		if way.fail == nil {
			if err != nil {
				return err
			}
			continue
		}
		s.add("site/"+ours+"/away/"+way.name, answered.Seconds()*1000)
		s.add("site/"+ours+"/away/failed", failed)
	}
	return nil
}

// membership returns the flags that make a node a member of a site, whose members trust each other's tag resolutions.
func (o *siteLab) membership() ([]string, error) {
	secret := filepath.Join(o.r.dir, "site-secret")
	return []string{"--site", "office", "--site-secret", secret}, os.WriteFile(secret, []byte("a secret that only this office knows\n"), 0o600)
}
