package routedoc

import (
	"github.com/dockchains/dockchain/node/api"
)

func storageRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/images",
			Does: "Lists the images on this node, largest first, and what fills the data directory. Kinds of " +
				"images are `published`, `pinned`, `fetched`, `lent` (kept for others) and `registry` " +
				"(pulled from another registry). Other space is used by images that are only `pushed` to the " +
				"local registry, and by `unfinished`, `unneeded` and `database`. Files that several images " +
				"use count once in the sums.",
			Query:  "kind=KIND limit=100 offset=0",
			Answer: api.ImagesHere{},
		},
		{
			Pattern: "DELETE /api/v1/images",
			Does: "Removes an image from the node's disk, and stops serving it. Files that other images need " +
				"stay. Images that you published, shared or pinned need `yes=true`. `preview=TARGET` in place of " +
				"`image` only returns the names that would go.",
			Query:  "image=TARGET yes=true",
			Answer: api.RemovedImage{},
		},
		{
			Pattern: "POST /api/v1/cache/details",
			Does: "Counts the stored signatures of up to 1,000 cached images, and asks the site which members have " +
				"them. The lists of images, pins and search results leave both out.",
			Body:   api.CacheDetailsRequestBody{},
			Answer: api.CacheDetailsResponseBody{},
		},
		{
			Pattern: "GET /api/v1/blocks",
			Does: "Lists the images, repositories and authors that the node neither serves nor fetches, newest " +
				"first.",
			Answer: api.BlocksResponseBody{},
		},
		{
			Pattern: "PUT /api/v1/blocks",
			Does:    "Blocks an image, a repository or an author, or changes the reason.",
			Body:    api.BlockRequest{},
			Answer:  api.Block{},
		},
		{Pattern: "DELETE /api/v1/blocks", Does: "Removes a block.", Query: "target=TARGET", Answer: api.Block{}},
		{
			Pattern: "GET /api/v1/pins",
			Does: "Lists the pinned images and followed repositories. They stay on disk regardless of the " +
				"quota.",
			Answer: api.Pins{},
		},
		{
			Pattern: "GET /api/v1/kept-releases",
			Does:    "Lists the current releases that a keeper's rules and pins keep. Other nodes list none.",
			Answer:  api.RefsResponseBody{},
		},
		{
			Pattern: "POST /api/v1/pins",
			Does:    "Pins an image, and fetches it if necessary.",
			Body:    api.PinRequest{},
			Answer:  api.Pin{},
			Stream:  true,
		},
		{
			Pattern: "POST /api/v1/sticks/export",
			Does:    "Fetches images, and writes them to a stick with their signatures and their authors' logs.",
			Body:    api.StickExportRequest{},
			Answer:  api.StickResult{},
			Stream:  true,
		},
		{
			Pattern: "POST /api/v1/sticks/import",
			Does:    "Imports the logs of a stick, and pins its images. It also reads the layouts of other tools.",
			Body:    api.StickImportRequest{},
			Answer:  api.StickResult{},
			Stream:  true,
		},
		{
			Pattern: "POST /api/v1/loads/next",
			Does: "Waits for the next followed image that a loader should have Docker pull. After 25 seconds " +
				"without one, the job is empty.",
			Body:   api.Loader{},
			Answer: api.LoadJob{},
		},
		{
			Pattern: "POST /api/v1/loads/report",
			Does:    "Reports a load job's progress. Loaders must call this at least every 30 seconds.",
			Body:    api.LoadReport{},
		},
		{
			Pattern: "GET /api/v1/mounts",
			Does:    "Lists the layers that are mounted for early starts.",
			Answer:  api.MountsStatus{},
		},
		{
			Pattern: "POST /api/v1/mounts/sync",
			Does: "Takes the report of `dockchain mounts`, and returns the layers to mount as soon as they " +
				"change, or after 20 seconds.",
			Body:   api.MountsReport{},
			Answer: api.MountsPlan{},
		},
		{
			Pattern: "GET /api/v1/mounts/{id}",
			Does:    "Returns the data needed to mount a layer.",
			Answer:  api.MountSource{},
		},
		{
			Pattern: "POST /api/v1/mounts/chain",
			Does:    "Starts a layer early that containerd lacks, or answers 404 if containerd should download it.",
			Body:    api.ChainRequest{},
			Answer:  api.Mount{},
		},
		{
			Pattern: "POST /api/v1/mounts/read",
			Does: "Fetches a piece of a mounted layer before all others, and returns when it is in the layer's " +
				"file.",
			Body: api.PieceRequest{},
		},
		{
			Pattern: "DELETE /api/v1/pins",
			Does:    "Removes a pin, or stops following a repository.",
			Query:   "target=TARGET",
		},
		{
			Pattern: "POST /api/v1/gc",
			Does:    "Runs garbage collection, which removes unreferenced files.",
			Body:    api.CollectRequest{},
			Answer:  api.Collected{},
			Stream:  true,
		},
	}
}

func registryRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/unpublished",
			Does:    "Lists the pushes that no release contains, if the node has a key for CI.",
			Answer:  api.RefsResponseBody{},
		},
		{
			Pattern: "GET /api/v1/repositories",
			Does:    "Lists the repositories pushed to this node, without tags.",
			Answer:  api.RepositoriesResponseBody{},
		},
		{
			Pattern: "GET /api/v1/repositories/{name...}",
			Does:    "Describes one repository, with its tags.",
			Answer:  api.Repository{},
		},
		{
			Pattern: "PUT /api/v1/repositories/{name...}",
			Does:    "Changes the settings of a repository, which need not exist yet.",
			Body:    api.RepositorySettings{},
			Answer:  api.Repository{},
		},
		{
			Pattern: "DELETE /api/v1/repositories/{name...}",
			Does:    "Deletes a repository from the local registry. Published images stay published.",
		},
		{
			Pattern: "GET /api/v1/pulls",
			Does: "Lists the pulls through the local registry, newest first. With `site=true`, it lists the " +
				"pulls through all members of the site. With `running=true`, it lists only running pulls, " +
				"with their progress and rate.",
			Query:  "limit=20 after=ID running=true site=true",
			Answer: api.PullsResponseBody{},
		},
		{
			Pattern: "GET /api/v1/stats/registries",
			Does: "Counts pulls by registry, where their bytes came from, and the upstream traffic saved. Days " +
				"are written like `2026-12-21`, in UTC; the default is the last 30. With `daily=true`, each " +
				"day has its own rows. With `site=true`, the figures are sums over all members of the site.",
			Query:  "from=DAY to=DAY daily=true site=true",
			Answer: api.SavingsResponseBody{},
		},
		{
			Pattern: "GET /api/v1/stats/repositories",
			Does: "Counts pushes, pulls and stars. `last` is the `next` of the previous page, and " +
				"`format=drec` returns a list of [DRECStats], with the field names of the docker registry " +
				"event collector.",
			Query:  "q=PART-OF-NAME sort=pulls order=desc n=100 last=NAME actors=true format=drec",
			Answer: api.StatsPage{},
		},
		{
			Pattern: "GET /api/v1/stats/repositories/{name...}",
			Does:    "Returns the statistics of one repository, by day, tag and actor.",
			Query:   "format=drec",
			Answer:  api.RepositoryDetail{},
			Or:      api.DRECStats{},
		},
		{Pattern: "PUT /api/v1/stats/stars/{name...}", Does: "Gives a repository your star."},
		{Pattern: "DELETE /api/v1/stats/stars/{name...}", Does: "Removes your star."},
		{
			Pattern: "GET /api/v1/events/{kind}",
			Does: "Lists notifications that the node did not understand (`odd`), or could not deliver " +
				"(`dead`). `after` is the `next` of the previous page.",
			Query:  "after=ID n=100",
			Answer: api.KeptEventsPage{},
		},
		{Pattern: "/events", Does: "Receives the notifications that registries post.", Plain: "nothing"},
	}
}
