package main

import (
	"context"
	"fmt"
	nethttp "net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
)

const (
	cacheSizeRow                  = "cache/10000-tags"
	fewCachedTags, manyCachedTags = 100, 10_000
	// A full node frees 1/evictedShare of its quota at a time.
	evictedShare = 50
	// A sample covers several operations, because CPU time is counted in steps of 10 ms.
	collectionsPerSample, pullsPerSample = 5, 20
)

func cacheSizeRows() []plannedRow {
	row := func(name, what string, a *aim) plannedRow {
		name = cacheSizeRow + "/" + name
		return plannedRow{
			name: name, what: what + ", with 10,000 cached tags", unit: elapsed, digits: 1,
			ours: name + "/" + ours, who: "with 100", peer: name + "/" + baseline, aim: a,
		}
	}
	return []plannedRow{
		row("pull", "CPU time of a cold pull", &aim{ratio: true, bound: 1.5}),
		row("evict", "CPU time for each evicted image", &aim{ratio: true, bound: 1.5}),
		row("collect", "CPU time of a collection that evicts 2 % of the images", nil),
	}
}

// cacheSize compares one node with many cached tags with several that have few.
func (r *rig) cacheSize(ctx context.Context, s series) error {
	registry := &buildRegistry{}
	server := httptest.NewServer(registry)
	defer server.Close()
	tags := map[string]int{baseline: fewCachedTags, ours: max(int(r.scaled(manyCachedTags)), fewCachedTags)}
	for _, who := range []string{baseline, baseline, ours, baseline, baseline} {
		c := &buildCache{r: r, registry: registry, host: server.Listener.Addr().String(), tags: tags[who]}
		err := c.measure(ctx, func(name string, ms float64) {
			r.logf("%d tags: %s: %.1f ms", c.tags, name, ms)
			s.add(cacheSizeRow+"/"+name+"/"+who, ms)
		})
		if err != nil {
			return fmt.Errorf("%d tags: %w", c.tags, err)
		}
	}
	return nil
}

// A buildCache is a node that caches the images of a buildRegistry.
type buildCache struct {
	r        *rig
	registry *buildRegistry
	host     string
	tags     int
	node     *nodeProcess
}

func (c *buildCache) measure(ctx context.Context, record func(name string, ms float64)) error {
	if err := c.fill(ctx); err != nil {
		return err
	}
	if err := c.start(ctx); err != nil {
		return err
	}
	defer c.node.kill()
	last, err := c.node.Collect(ctx, api.CollectRequest{}, nil)
	if err != nil {
		return err
	}
	evicted, batchBytes := 0, int64(c.tags/evictedShare*c.registry.manifestSize)
	ms, err := c.meanCPU(collectionsPerSample, func() (err error) {
		last, err = c.node.Collect(ctx, api.CollectRequest{To: new(last.Used - batchBytes)}, nil)
		evicted += last.Images
		return err
	})
	if err != nil {
		return err
	}
	if want := collectionsPerSample * (c.tags / evictedShare); evicted < want*9/10 { // configs free some bytes too
		return fmt.Errorf("the node evicted %d images instead of %d", evicted, want)
	}
	record("collect", ms)
	record("evict", ms*collectionsPerSample/float64(evicted))
	if err := c.addTags(ctx, evicted); err != nil {
		return err
	}
	for range c.r.rounds {
		ms, err := c.meanCPU(pullsPerSample, func() error { return c.pull(ctx, c.registry.push()) })
		if err != nil {
			return c.node.failure(err)
		}
		record("pull", ms)
	}
	return nil
}

func (c *buildCache) start(ctx context.Context) (err error) {
	c.node, err = c.r.startNode(ctx, "cache-size",
		"--gc-settle", "1ms", "--keep-free", "100MB", "--find-peers=false", "--mainline-dht=false")
	return err
}

// fill caches tags without their layers. It then stops the node, which ends the leases of these unfinished pulls.
func (c *buildCache) fill(ctx context.Context) error {
	if err := c.start(ctx); err != nil {
		return err
	}
	defer c.node.stop()
	defer c.node.Close()
	return c.addTags(ctx, c.tags)
}

func (c *buildCache) addTags(ctx context.Context, n int) error {
	var g errgroup.Group
	g.SetLimit(2) // the idle connections of the default client
	for range n {
		manifest := c.registry.push()[:1]
		g.Go(func() error { return c.pull(ctx, manifest) })
	}
	return g.Wait()
}

func (c *buildCache) pull(ctx context.Context, paths []string) error {
	for _, p := range paths {
		if err := get(ctx, "http://"+c.node.addresses.Registry+"/v2/"+c.host+"/org/app/"+p); err != nil {
			return err
		}
	}
	return nil
}

// meanCPU calls f n times, and returns the node's CPU time for one call, in milliseconds.
func (c *buildCache) meanCPU(n int, f func() error) (float64, error) {
	before, err := c.node.cpu()
	for i := 0; i < n && err == nil; i++ {
		err = f()
	}
	if err != nil {
		return 0, err
	}
	after, err := c.node.cpu()
	return 1000 * (after - before) / float64(n), err
}

// A buildRegistry has one repository with a tag for each build. All builds share a base layer.
type buildRegistry struct {
	content      sync.Map // strings, by tag or digest
	pushed       int
	manifestSize int // the same for all
}

// push adds a build. It returns the paths of its tag and its blobs, below the repository.
func (b *buildRegistry) push() []string {
	b.pushed++
	tag := fmt.Sprintf("%06d", b.pushed)
	paths := []string{"manifests/" + tag}
	add := func(mediaType, content string) (descriptor string) {
		d := digest.FromString(content).String()
		b.content.Store(d, content)
		paths = append(paths, "blobs/"+d)
		return fmt.Sprintf(`{"mediaType":%q,"digest":%q,"size":%d}`, mediaType, d, len(content))
	}
	manifest := fmt.Sprintf(`{"schemaVersion":2,"mediaType":%q,"config":%s,"layers":[%s,%s]}`,
		ocispec.MediaTypeImageManifest, add(ocispec.MediaTypeImageConfig, `{"author":"`+tag+`"}`),
		add(ocispec.MediaTypeImageLayer, "base"), add(ocispec.MediaTypeImageLayer, tag))
	b.content.Store(tag, manifest)
	b.content.Store(digest.FromString(manifest).String(), manifest)
	b.manifestSize = len(manifest)
	return paths
}

func (b *buildRegistry) ServeHTTP(w nethttp.ResponseWriter, req *nethttp.Request) {
	dir, ref := path.Split(req.URL.Path)
	content, ok := b.content.Load(ref)
	switch {
	case ok && path.Base(dir) == "manifests":
		w.Header().Set("Content-Type", ocispec.MediaTypeImageManifest)
	case ok && path.Base(dir) == "blobs":
		w.Header().Set("Content-Type", "application/octet-stream")
	default:
		nethttp.NotFound(w, req)
		return
	}
	w.Header().Set("Docker-Content-Digest", digest.FromString(content.(string)).String())
	nethttp.ServeContent(w, req, "", time.Time{}, strings.NewReader(content.(string)))
}
