package routedoc

import (
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

func imageRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/search",
			Does: "Searches the images that this node knows. Without `q`, it lists them all. `signer=trusted` " +
				"finds only images signed by you or by people you trust, `local=true` only images that are " +
				"stored on this node, for at least one platform. `group=true` returns one result for each " +
				"repository. With it or `line=true`, `NAME:17` finds `17.6` in a repository without the tag `17`. " +
				"With `remote=true`, a node that has left logs out also sends the query to up to " +
				"three index nodes, and adds their verified results within two seconds. With `cached=true`, the " +
				"images that this node has pulled from other registries come first. With `site=true` too, " +
				"members of the site see the query, and add the images that only they have.",
			Query: "q=WORDS platform=OS/ARCH author=AUTHOR signer=trusted local=true group=true remote=true " +
				"cached=true site=true line=true limit=25 offset=0",
			Answer: api.SearchPage{},
		},
		{
			Pattern: "GET /api/v1/show",
			Does: "Describes one published, shared or cached image: its files and who has it. With `look=true`, " +
				"the node queries its peers for an unknown image, such as one from a pasted link.",
			Query:  "ref=TARGET look=true",
			Answer: api.Shown{},
		},
		{
			Pattern: "GET /api/v1/names",
			Does: "Expands a short name. It lists the images that match a name with no author (`ref=hello:1`) " +
				"or a short author id (`ref=bafkreid…wu6y/hello:1`), or the authors that match a short id. " +
				"With `look=true`, the node also asks Docker Hub, whose image comes first. No other route " +
				"accepts short names. Even a single match may come from an untrusted author, so let the user " +
				"choose.",
			Query:  "ref=NAME look=true author=SHORT-ID",
			Answer: api.FullNamesResponseBody{},
		},
		{
			Pattern: "GET /api/v1/contents",
			Does: "Describes an image's layers and configuration, for one platform. If its manifest or config " +
				"is missing, the node fetches them from peers and verifies them: at most 8 MiB, within 5 " +
				"seconds.",
			Query:  "ref=TARGET platform=OS/ARCH",
			Answer: api.Contents{},
		},
		{
			Pattern: "GET /api/v1/readme",
			Does: "Returns the README of an image, even if the image is not on this node: as text, and as a " +
				"parsed Markdown tree. `digest` is the digest of the text, and `entry` signs it. Links in " +
				"the tree are absolute, with `http`, `https`, `mailto` or `magnet`.",
			Query:  "ref=TARGET",
			Answer: api.ReadmeResponseBody{},
		},
		{
			Pattern: "POST /api/v1/publish",
			Does:    "Signs, announces and seeds an image.",
			Body:    api.PublishRequest{},
			Answer:  api.Published{},
			Stream:  true,
		},
		{
			Pattern: "POST /api/v1/audience",
			Does: "Says whether the node would refuse to give images to its open network, and changes nothing. " +
				"Publishing and sharing apply the same rule, and return its warnings in the header `Warning`.",
			Body:   audiencerule.Offer{},
			Answer: audiencerule.Ruling{},
		},
		{
			Pattern: "POST /api/v1/fetch",
			Does:    "Fetches and verifies an image.",
			Body:    api.FetchRequest{},
			Answer:  api.Fetched{},
			Stream:  true,
		},
		{
			Pattern: "POST /api/v1/fetches",
			Does: "Fetches an image in the background, and answers at once. The fetch continues after a " +
				"restart, and is retried until it succeeds. Asking twice for the same image starts one fetch.",
			Body:   api.FetchAsked{},
			Answer: api.FetchRecord{},
		},
		{
			Pattern: "GET /api/v1/fetches",
			Does:    "Lists the background fetches, newest first, including those that ended in the last day.",
			Answer:  api.FetchesResponseBody{},
		},
		{
			Pattern: "DELETE /api/v1/fetches/{id}",
			Does:    "Stops a fetch and removes it from the list. You can also name it by its target.",
		},
		{
			Pattern: "POST /api/v1/engine/{id}",
			Does: "Lets the node use the client's Docker Engine, for `fetch`, `publish`, `verify`, `diff` and " +
				"`rebuild` with the header `Dockchain-Engine: ID`. The request waits until the node needs " +
				"the connection, then carries the Engine's API.",
			Plain: "101, and the connection",
		},
		{
			Pattern: "POST /api/v1/files/{id}",
			Does: "Lets the node use a file or directory of the client, for `fetch`, `publish`, `verify`, " +
				"`diff`, `rebuild` and `ledger/export` with the header `Dockchain-Files: ID`. This works " +
				"only over the unix socket. The request waits until the node needs the files, then passes " +
				"them as open file descriptors. `dockchain` does this; otherwise the node opens the path " +
				"with its own permissions.",
			Plain: "101, and the connection",
		},
		{
			Pattern: "POST /api/v1/verify",
			Does: "Checks whether an image is accepted, and lists the reasons. The target is a release, or any " +
				"source that `publish` accepts. A refusal is a normal result, not an error.",
			Body:   api.VerifyRequest{},
			Answer: api.Verified{},
			Stream: true,
		},
		{
			Pattern: "POST /api/v1/diff",
			Does: "Compares two images, file by file. It fetches the layers that it needs. A difference is a " +
				"normal result, not an error.",
			Body:   api.DiffRequest{},
			Answer: api.Diff{},
			Stream: true,
		},
		{
			Pattern: "POST /api/v1/rebuild",
			Does:    "Writes a script that builds an image again from its source. It runs nothing.",
			Body:    api.RebuildRequest{},
			Answer:  api.Rebuild{},
			Stream:  true,
		},
		{
			Pattern: "POST /api/v1/verify/all",
			Does: "Checks every image in the Docker Engine: `trusted`, `refused`, `unknown`, `altered`, or " +
				"`unread` if its bytes could not be read.",
			Body:   api.EmptyRequestBody{},
			Answer: api.CheckedAll{},
			Stream: true,
		},
	}
}

func shareRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/shares",
			Does:    "Lists the images of other registries that the node shares.",
			Answer:  api.SharesResponseBody{},
		},
		{
			Pattern: "POST /api/v1/shares",
			Does: "Signs the digest that a tag in another registry points to, and shares the image with " +
				"everyone. This is public and permanent.",
			Body:   api.ShareRequest{},
			Answer: api.SharedImage{},
			Stream: true,
		},
		{
			Pattern: "DELETE /api/v1/shares",
			Does:    "Stops sharing an image. The signed entry stays in the log.",
			Query:   "name=HOST/REPO:TAG",
		},
	}
}

func talkRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/talk",
			Does: "Lists a repository's threads, one thread or, by default, your inbox. To wait for a change, " +
				"set `after` to the `version` of an earlier response.",
			Query:  "repo=AUTHOR/REPO&thread=ID&nodes=true&after=VERSION&wait=30s",
			Answer: api.ThreadsResponseBody{},
		},
		{
			Pattern: "POST /api/v1/talk",
			Does: "Starts a thread, sends a private message, sets where a repository accepts questions, or " +
				"mutes an author.",
			Body:   api.SayRequest{},
			Answer: api.TalkDone{},
		},
		{
			Pattern: "POST /api/v1/talk/{thread}",
			Does:    "Writes in a thread, marks it as read, closes it or hides it.",
			Body:    api.ReplyRequest{},
			Answer:  api.TalkDone{},
		},
		{
			Pattern: "DELETE /api/v1/talk/{thread}",
			Does:    "Retracts your messages in a thread.",
			Query:   "propose=true&keeper=ADDRESS",
			Answer:  api.TalkDone{},
		},
	}
}

func newsRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/news",
			Does: "Lists news about the images on the node's machine: an image was `revoked`, its author's log " +
				"is `frozen`, a `newer` version exists, or the tag `moved`. To get only later items, set " +
				"`from` to the `next` of an earlier response. With `wait`, the request waits for something " +
				"new.",
			Query:  "since=TIME from=NEXT wait=20s",
			Answer: api.NewsList{},
		},
		{Pattern: "DELETE /api/v1/news/{id}", Does: "Marks an item as read."},
		{Pattern: "PUT /api/v1/news/muted/{name...}", Does: "Leaves a repository out of the news."},
		{Pattern: "DELETE /api/v1/news/muted/{name...}", Does: "Includes the repository in the news again."},
	}
}
