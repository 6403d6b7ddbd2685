package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	nethttp "net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"
)

// A registryDataset describes a registry's content during a benchmark: the number of tags in the main repository, and
// the number of other repositories.
type registryDataset struct {
	name, words  string
	tags, others int
}

var registryDatasets = []registryDataset{
	{name: "1-tag", words: "one tag", tags: 1},
	{name: "10000-tags", words: "10,000 tags in the repository", tags: 10_000},
	{name: "5000-repositories", words: "5,000 repositories", tags: 1, others: 4999},
}

// A registryQuery is a request that the benchmark's clients send to a registry repeatedly.
type registryQuery struct {
	of, words string
	ask       func(ctx context.Context, c *nethttp.Client, host string) error
	// asked reports whether the query applies to a dataset. If it is nil, the query applies to all.
	asked func(registryDataset) bool
}

const datasetRepository = "me/bench"

var registryQueries = []registryQuery{
	{of: "head", words: "HEAD of a manifest by tag", ask: askManifest(nethttp.MethodHead)},
	{of: "manifest", words: "GET of a manifest by tag", ask: askManifest(nethttp.MethodGet)},
	{of: "tags", words: "list of all tags of a repository, page by page", ask: func(ctx context.Context, c *nethttp.Client, host string) error {
		return readList(ctx, c, "http://"+host+"/v2/"+datasetRepository+"/tags/list")
	}},
	{of: "catalog", words: "list of all repositories, page by page", ask: func(ctx context.Context, c *nethttp.Client, host string) error {
		return readList(ctx, c, "http://"+host+"/v2/_catalog")
	}, asked: func(s registryDataset) bool { return s.others > 0 }},
}

func (q registryQuery) askedWith(s registryDataset) bool { return q.asked == nil || q.asked(s) }

func askManifest(method string) func(context.Context, *nethttp.Client, string) error {
	return func(ctx context.Context, c *nethttp.Client, host string) error {
		_, err := request(ctx, c, method, "http://"+host+"/v2/"+datasetRepository+"/manifests/1")
		return err
	}
}

// request sends an HTTP request and discards the response body. It returns an error unless the status is 200.
func request(ctx context.Context, c *nethttp.Client, method, url string) (*nethttp.Response, error) {
	req, err := nethttp.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", acceptManifests)
	res, err := c.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if _, err := io.Copy(io.Discard, res.Body); err != nil {
		return nil, err
	}
	if res.StatusCode != nethttp.StatusOK {
		return nil, errors.New(res.Status)
	}
	return res, nil
}

// readList requests all pages of a paginated list, following the Link headers.
func readList(ctx context.Context, c *nethttp.Client, list string) error {
	at, err := url.Parse(list)
	for err == nil {
		var res *nethttp.Response
		if res, err = request(ctx, c, nethttp.MethodGet, at.String()); err != nil {
			return err
		}
		next, _, more := strings.Cut(strings.TrimPrefix(res.Header.Get("Link"), "<"), ">")
		if !more {
			return nil
		}
		at, err = at.Parse(next)
	}
	return err
}

// datasetRows returns a benchmark row for each combination of registry query and dataset.
func datasetRows() []plannedRow {
	var rows []plannedRow
	for _, dataset := range registryDatasets {
		for _, q := range registryQueries {
			if !q.askedWith(dataset) {
				continue
			}
			of := q.of + "-with-" + dataset.name
			rows = append(rows, plannedRow{
				name: "registry/" + of, what: q.words + "; " + dataset.words, unit: requestRate,
				ours: "registry/" + ours + "/" + of, who: debianRegistry, peer: "registry/" + debianRegistry + "/" + of,
				aim: &aim{ratio: true, least: true, bound: 1},
			})
		}
	}
	return rows
}

// datasetRequests runs the planned queries on each dataset, alternating between dockchain and docker-registry.
func (r *rig) datasetRequests(ctx context.Context, plan []plannedRow, s series) error {
	for _, dataset := range registryDatasets {
		var asked []registryQuery
		for _, q := range registryQueries {
			if q.askedWith(dataset) && needs(plan, "registry/"+ours+"/"+q.of+"-with-"+dataset.name) {
				asked = append(asked, q)
			}
		}
		if len(asked) == 0 {
			continue
		}
		if err := r.queryDataset(ctx, dataset, asked, s); err != nil {
			return fmt.Errorf("with %s: %w", dataset.words, err)
		}
	}
	return nil
}

func (r *rig) queryDataset(ctx context.Context, dataset registryDataset, asked []registryQuery, s series) error {
	servers := map[string]*registryServer{}
	order := []string{ours, debianRegistry}
	for _, who := range order {
		d, _, err := r.startRegistry(ctx, who)
		if err != nil {
			return err
		}
		defer d.remove()
		if err := r.fill(ctx, d, dataset); err != nil {
			return fmt.Errorf("filling %s: %w", who, d.failure(err))
		}
		servers[who] = d
	}
	for round := range registryRounds {
		for i := range order {
			who := order[(round+i)%len(order)]
			for _, q := range asked {
				perSecond, err := r.queryRate(ctx, q, servers[who].host)
				if err != nil {
					return fmt.Errorf("asking %s for the %s: %w", who, q.words, servers[who].failure(err))
				}
				s.add("registry/"+who+"/"+q.of+"-with-"+dataset.name, perSecond)
				r.logf("%s: %s, %s: %.0f a second", who, q.words, dataset.words, perSecond)
			}
		}
	}
	return nil
}

// queryRate returns how many times per second the registry at host serves q.
func (r *rig) queryRate(ctx context.Context, q registryQuery, host string) (float64, error) {
	transport := &nethttp.Transport{MaxIdleConnsPerHost: loadClients}
	defer transport.CloseIdleConnections()
	client := &nethttp.Client{Transport: transport}
	return throughput(ctx, loadClients, loadWarm, loadDuration, func(ctx context.Context, _ int64) error {
		return q.ask(ctx, client, host)
	})
}

// fill pushes the tags and repositories of a dataset to the registry d.
func (r *rig) fill(ctx context.Context, d *registryServer, dataset registryDataset) error {
	img, err := makeImage(filepath.Join(r.dir, "stock"), oneLayer, smallBlob)
	if err != nil {
		return err
	}
	defer os.RemoveAll(img.path)
	base := "http://" + d.host + "/v2/"
	if err := pushLayout(ctx, img, base+datasetRepository+"/"); err != nil {
		return err
	}
	manifest, err := rootOf(img)
	if err != nil {
		return err
	}
	// An empty index needs no blobs, which would have to be pushed to each repository.
	const emptyIndex = `{"schemaVersion":2,"mediaType":"application/vnd.oci.image.index.v1+json","manifests":[]}`
	var g errgroup.Group
	g.SetLimit(loadClients)
	for i := 1; i < dataset.tags; i++ {
		g.Go(func() error {
			_, err := send(ctx, nethttp.MethodPut, fmt.Sprintf("%s%s/manifests/t%05d", base, datasetRepository, i), acceptManifests, manifest)
			return err
		})
	}
	for i := range dataset.others {
		g.Go(func() error {
			_, err := send(ctx, nethttp.MethodPut, fmt.Sprintf("%sme/other%04d/manifests/1", base, i),
				"application/vnd.oci.image.index.v1+json", []byte(emptyIndex))
			return err
		})
	}
	return g.Wait()
}

// rootOf returns the raw manifest of img.
func rootOf(img imageDir) ([]byte, error) {
	b, err := os.ReadFile(filepath.Join(img.path, "index.json"))
	if err != nil {
		return nil, err
	}
	var top struct{ Manifests []struct{ Digest string } }
	if err := json.Unmarshal(b, &top); err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(img.blobs(), strings.TrimPrefix(top.Manifests[0].Digest, "sha256:")))
}
