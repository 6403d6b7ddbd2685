package routedoc

import (
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

func networkRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/networks",
			Does: "Lists the node's networks, starting with the primary one. All other routes apply to the " +
				"primary network, unless the header `Dockchain-Network` names another. Without the header, a " +
				"statement about a digest or an author's id goes to the network that has it. Blocks apply to " +
				"all networks.",
			Answer: api.NetworksResponseBody{},
		},
		{
			Pattern: "GET /api/v1/networks/locate",
			Does: "Finds the network of a digest, a link or an id. " +
				"The purpose is `read`, `sign`, `revoke`, `remove` or `talk`.",
			Query:  "target=TARGET purpose=PURPOSE default=NETWORK",
			Answer: api.Location{},
		},
		{
			Pattern: "POST /api/v1/networks",
			Does:    "Joins a private network with an invitation, or creates one.",
			Body:    api.NetworkRequest{},
			Answer:  api.Joined{},
		},
		{
			Pattern: "DELETE /api/v1/networks/{name}",
			Does:    "Leaves a private network. remove also deletes its images, and force lets the founder leave.",
			Query:   "remove=true force=true",
			Answer:  api.Left{},
		},
		{
			Pattern: "GET /api/v1/networks/{name}/members",
			Does:    "Lists everyone who was invited to the network.",
			Answer:  api.NetworkMembersResponseBody{},
		},
		{
			Pattern: "POST /api/v1/networks/{name}/members",
			Does:    "Invites a member. Only the founder's node can do this.",
			Body:    api.InviteRequest{},
			Answer:  api.Invited{},
		},
		{
			Pattern: "GET /api/v1/networks/{name}/members/{member}/missing",
			Does:    "Lists a member's images that the founder's node lacks. Pin them before you remove the member.",
			Answer:  api.MissingImagesResponseBody{},
		},
		{
			Pattern: "DELETE /api/v1/networks/{name}/members/{member}",
			Does:    "Removes a member. Only the founder's node can do this.",
			Query:   "propose=true&keeper=ADDRESS",
			Answer:  api.Said{},
		},
	}
}

func journalRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/journal",
			Does: "Lists what happened on the node's machine: the last entries, or those before a number. With " +
				"`from`, the first entries from that number on. With `wait`, the request waits for a new " +
				"entry. `next` is the `from` of the next request.",
			Query:  "image=IMAGE container=CONTAINER since=TIME until=TIME limit=100 before=ENTRY from=ENTRY wait=20s",
			Answer: api.JournalPage{},
		},
		{
			Pattern: "GET /api/v1/journal/all",
			Does: "Lists recent events on this machine, and on machines whose journals the node copies, by " +
				"time. To get only later events, set `from` to the `next` of an earlier response. With " +
				"`wait`, the request waits for a new event.",
			Query:  "image=IMAGE container=CONTAINER since=TIME until=TIME limit=100 from=NEXT wait=20s",
			Answer: api.HostEntries{},
		},
		{
			Pattern: "GET /api/v1/journal/stretch",
			Does: "Returns a proof of all entries in a time range, from this machine's journal or a copy of " +
				"another's, and lists any gaps.",
			Query:  "since=TIME&until=TIME&host=AUTHOR",
			Answer: api.Stretch{},
		},
		{
			Pattern: "GET /api/v1/journal/proof",
			Does: "Returns a proof of one entry (a C2SP tlog-proof). It can be checked without a node, and " +
				"reveals no other entry.",
			Query:  "entry=ENTRY",
			Answer: api.JournalProof{},
		},
		{
			Pattern: "GET /api/v1/journal/verify",
			Does: "Checks the whole journal, and asks the witnesses what they saw. Tampering is reported in " +
				"the result, not as an error.",
			Answer: api.JournalCheck{},
		},
	}
}

func nodeRouteDocs() []Route {
	return []Route{
		{
			Pattern: "GET /api/v1/status",
			Does: "Returns the node's status. With `site=true`, it also describes all members of its site; " +
				"those that do not answer within two seconds are `silent`. " +
				"With `brief=true`, only the network, addresses, reach, peers, start time and index are filled in.",
			Query:  "site=true",
			Answer: api.Status{},
		},
		{
			Pattern: "GET /api/v1/overview",
			Does: "Returns what the page opens on: problems, registries, members, traffic by source, and the images " +
				"of the last week that are at risk in an outage. " +
				"It also describes your releases, and those that the node keeps. " +
				"With `site=true`, it covers the caches of all members instead.",
			Query:  "site=true",
			Answer: api.Overview{},
		},
		{
			Pattern: "POST /api/v1/outage",
			Does:    "Says which images all members could pull while their registries are down, and why not the others.",
			Body:    api.ForecastRequest{},
			Answer:  api.Forecast{},
		},
		{
			Pattern: "GET /api/v1/journal/reports",
			Does: "Shows exactly what would become public about the images that ran on the node's machine in " +
				"the last four complete weeks. It signs nothing.",
			Answer: api.Reports{},
		},
		{
			Pattern: "POST /api/v1/journal/reports",
			Does:    "Publishes reports about the images that ran, now and every four weeks, or stops doing so.",
			Body:    api.ReportsRequest{},
			Answer:  api.Reports{},
		},
		{
			Pattern: "GET /api/v1/top",
			Does: "Shows how images ran on the node's machine in the last 400 days, according to its journal: " +
				"clean and bad days, how containers ended, and how many are running. `image` is part of a " +
				"name, or a digest.",
			Query:  "order=worst image=IMAGE limit=20",
			Answer: api.TopImages{},
		},
		{Pattern: "GET /api/v1/version", Does: "Returns the version of the program.", Answer: api.VersionResponseBody{}},
		{Pattern: "GET /api/v1/activity", Does: "Shows what the node is doing now.", Answer: api.Activity{}},
		{
			Pattern: "GET /api/v1/clock",
			Does:    "Compares the node's clock with those of its peers.",
			Answer:  api.ClockStatus{},
		},
		{
			Pattern: "GET /api/v1/peers",
			Does:    "Lists the peers that the node knows, and their reputation.",
			Answer:  api.PeersResponseBody{},
		},
		{
			Pattern: "POST /api/v1/connect",
			Does:    "Connects to a node by its multiaddr, which ends in `/p2p/ID`.",
			Body:    api.ConnectRequestBody{},
		},
		{
			Pattern: "GET /api/v1/limits",
			Does:    "Returns the current limits for the traffic with peers, and the current traffic.",
			Answer:  api.LimitsStatus{},
		},
		{
			Pattern: "POST /api/v1/limits",
			Does:    "Changes the limits at once, or pauses the traffic.",
			Body:    api.LimitsRequest{},
			Answer:  api.LimitsStatus{},
		},
		{
			Pattern: "GET /api/v1/backup",
			Does: "Returns the node's data, with its author's keys and the images that may exist nowhere else. " +
				"`images=true` adds the cache, and `images=false` leaves out all layers. Only the unix " +
				"socket has this route, for root and the user that runs the node. `dockchain backup` " +
				"encrypts the answer.",
			Query: "images=true",
			Plain: "a tar archive",
		},
		{
			Pattern: "GET /api/v1/lost-blobs",
			Does:    "Lists the missing files of own, kept and pushed images.",
			Answer:  health.LostBlobs{},
		},
		{
			Pattern: "POST /api/v1/stop",
			Does: "Stops the node. The answer ends when its process has ended. Only the unix socket has this " +
				"route, for root and the user that runs the node.",
			Plain: "nothing",
		},
		{
			Pattern: "POST /api/v1/push-listener",
			Does: "Opens the loopback listener that redirects pushes over TLS for `dockchain setup --strict`, and " +
				"returns its certificate. The listener stays open, also after a restart.",
			Answer: api.PushListenerResponseBody{},
		},
		{
			Pattern: "POST /api/v1/index/rebuild",
			Does:    "Rebuilds the search index from the logs.",
			Body:    api.RebuildRequestBody{},
			Answer:  api.RebuildResponseBody{},
			Stream:  true,
		},
	}
}

func pageRouteDocs() []Route {
	return []Route{
		{Pattern: "GET /{$}", Does: "The node's web page, which `dockchain web` opens.", Plain: "HTML"},
		{Pattern: "GET /page.js", Does: "The page's script.", Plain: "JavaScript"},
		{Pattern: "GET /page.css", Does: "The page's style sheet.", Plain: "CSS"},
		{Pattern: "GET /favicon.ico", Does: "An empty response: the page has no icon.", Plain: "nothing"},
		{
			Pattern: "POST /api/v1/page/link",
			Does: "Returns a login link for the page. It works once, within a minute. Only the unix socket has " +
				"this route.",
			Answer: api.PageLink{},
		},
		{
			Pattern: "POST /api/v1/page/opened",
			Does:    "Waits until a login link was opened or has expired. Only the unix socket has this route.",
			Body:    api.PageCodeBody{},
			Answer:  api.PageOpenedBody{},
		},
		{
			Pattern: "POST /api/v1/page/session",
			Does: "Exchanges the code of a login link for a token that is valid for 30 days. This route needs " +
				"no token.",
			Body:   api.PageCodeBody{},
			Answer: api.PageSessionBody{},
		},
	}
}

func monitoringRouteDocs() []Route {
	return []Route{
		{Pattern: "GET /healthz", Does: "Shows whether the process answers.", Plain: "text"},
		{
			Pattern: "GET /readyz",
			Does: "Shows whether the node is ready; if not, the status is 503. With `verbose`, it lists each " +
				"condition.",
			Query: "verbose",
			Plain: "text",
		},
		{Pattern: "GET /metrics", Does: "Metrics for Prometheus.", Plain: "text"},
		{
			Pattern: "/ledger/",
			Does: "Logs of authors as C2SP tlog-tiles: `/ledger/AUTHOR-ID/checkpoint` and " +
				"`/ledger/AUTHOR-ID/tile/…`.",
			Plain: "tiles",
		},
		{
			Pattern: "POST /witness/add-checkpoint",
			Does:    "Asks this node to cosign a checkpoint (C2SP tlog-witness).",
			Plain:   "cosignatures",
		},
		{
			Pattern: "GET /webseed/{name}/{path...}",
			Does:    "A file of an image that the node seeds, for BitTorrent clients (BEP 19).",
			Plain:   "the file",
		},
		{
			Pattern: "GET /webseed/{file}",
			Does:    "The `.torrent` file of an image that the node seeds, as `sha256-….torrent`.",
			Plain:   "the file",
		},
	}
}
