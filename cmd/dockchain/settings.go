package main

// settings declares the settings of a node, bound to the fields of o. The help and the manual list them in this order,
// with the most commonly needed first. One [define] gives a setting its flag, its variable and its key in the
// configuration file. Keys of the configuration file that have no flag are in [fileConfig].
func (o *runOptions) settings() []settingGroup {
	c := &o.node
	q, limits := &c.Quota, &c.Bandwidth.Limits
	return []settingGroup{
		{title: "Start here", settings: []setting{
			define("detach", &o.detach,
				"run in the background, and return when the node is ready; stop it with dockchain stop",
			).withShorthand("d").flagOnly(),
			define("mirror", &c.Mirror, "`address`: mirror of docker.io for docker, such as 127.0.0.1:5005"),
			define("serve", &c.Serve, "`range`: machines without a node that may pull public images, such as "+
				"10.0.0.0/8, or private; repeatable"),
			define("bootstrap", &c.Bootstrap,
				"`multiaddr`: node to join the network through, or HOST:PORT; repeatable"),
			define("network", &c.Network, "`name`: open network to join (default: the data directory's, else public)"),
			define("registry", &c.Registry, "`address`: registry for docker push and pull"),
			define("api", &c.API, "`address`: JSON API and metrics"),
			define("storage-quota", (*spaceLimit)(&c.Storage.Quota), "`size`: maximum disk space for images, such as "+
				"50GB (default no limit)").withKey("storage.quota").offline(),
			define("upload-limit", &byteRate{&limits.Upload},
				"`rate`: maximum bytes per second sent to peers, such as 5MB (default no limit)"),
			define("download-limit", &byteRate{&limits.Download},
				"`rate`: maximum bytes per second received from peers (default no limit)"),
		}},
		{title: "Network", settings: []setting{
			define("peer", &c.Peer, "`multiaddr`: listener for other nodes; repeatable"),
			define("invitation", &c.Invitation, "`file`: invitation to a private network (dockchain network --help)"),
			define("keeper", &c.Keeper,
				"`multiaddr`: node that stores all that you sign, or HOST:PORT, or docker://REGISTRY/NAMESPACE; or NETWORK=ADDRESS").offline(),
			define("find-peers", findPeersValue{c}, "find nodes through BitTorrent's DHT if peers are few or all "+
				"local; this reveals that your address runs a node (default: in open networks)"),
			define("site", &c.Site.Name, "`name`: site to join, with --site-secret; off stops the exchange of cached "+
				"images, also with neighbours"),
			define("site-secret", &c.Site.SecretFile, "`file`: secret of the members of --site"),
			define("site-zone", &c.Site.Zone, "`zone` of this member, or the absolute path of a file with it"),
			define("site-copies", &c.Site.Copies,
				"`number` of members that keep each image that the site used in the last week"),
			define("login-valid", (*durationOrNever)(&c.Site.LoginValid), "`time`: how long site members pass on a "+
				"private image while its registry is down; 0 for never (default 24h)"),
			define("open-in-outage", &c.OpenInOutage, "`pattern`: private repositories that the clients and pods of "+
				"this node and the site's members may pull without a login while the registry is down; repeatable"),
			define("accept-preheat", &o.preheat,
				"fetch images that members of the site ask for with dockchain preheat").withDefault("true"),
			define("reach", &c.Reach,
				"`auto|public|private`: whether others can connect to this node").withDefault("auto"),
			define("relay", &o.relay, "relay limited traffic for nodes behind NAT").withDefault("true"),
			define("relay-budget", (*relayBudget)(&c.RelayBudget),
				"`size`: hourly traffic through relays in a private network, or unlimited (default 64MiB)"),
			define("port-mapping", &c.PortMapping,
				"open the ports of --peer and --bittorrent on the router, by UPnP or NAT-PMP"),
			define("mdns", &c.MDNS, "find nodes on the local network"),
			define("encrypt-lan", &c.EncryptLAN,
				"also encrypt traffic on the local network, at two thirds of the speed"),
			define("remote-search", (*negatedBool)(&c.NoRemoteSearch),
				"let searches ask index nodes about logs that this node left out"),
		}},
		{title: "Behind a proxy", settings: []setting{
			define("proxy", &o.proxy.url,
				"`URL`: proxy for the node's HTTP and HTTPS requests (default: $HTTPS_PROXY and $HTTP_PROXY)"),
			define("no-proxy", &o.proxy.direct,
				"`host`: host, domain or range to reach without the proxy, in place of $NO_PROXY; repeatable"),
		}},
		{title: "BitTorrent", settings: []setting{
			define("bittorrent", &c.BitTorrent, "`address`: listener for ordinary BitTorrent clients"),
			define("mainline-dht", mainlineValue{c}, "announce images in BitTorrent's DHT, and meet nodes behind "+
				"routers there (default: in new data directories of the public network)"),
			define("mainline-listen", &c.MainlineListen,
				"`address`: UDP listener for BitTorrent's DHT (default: any port)"),
			define("mainline-bootstrap", &c.MainlineBootstrap,
				"`address`: bootstrap node for BitTorrent's DHT, instead of the defaults; repeatable"),
			define("tracker", &c.Trackers, "`URL`: BitTorrent tracker to announce images to; repeatable"),
			define("local-discovery", &c.LocalDiscovery, "find BitTorrent clients on the local network, by multicast"),
			define("web-seed", &c.WebSeeds,
				"`URL`: web server with copies of this node's images, added to magnet links; repeatable"),
			define("local-links", &c.LocalLinks, "allow local and private addresses for trackers and web seeds in "+
				"links, for BitTorrent clients, and for hosts that authors claim"),
		}},
		{title: "Registry and API for other machines", settings: []setting{
			define("serve-public", &c.ServePublic, "allow public addresses in --serve"),
			define("registry-cert", &c.RegistryCert, "`file`: certificate of registry and mirror, PEM"),
			define("registry-key", &c.RegistryKey, "`file`: private key for --registry-cert, PEM"),
			define("registry-htpasswd", &c.RegistryHtpasswd,
				"`file`: users of registry and mirror, written by htpasswd -B"),
			define("registry-readers", &c.RegistryReaders, "`file`: users who may only pull, written by htpasswd -B"),
			define("logins-for", &c.LoginsFor, "`all|none|USER,…`: clients that may pull private images with your "+
				"logins at other registries (default none if clients log in here, else all)"),
			define("publish-pushes", &c.PublishPushes, "`pattern`: repositories, such as acme/*, whose pushes are "+
				"published as me/acme/…; logins then reach no other names; repeatable"),
			define("registry-ca", &c.RegistryCA, "`file`: where to write a certificate with which containerd can use "+
				"TLS, and pull private images with its own logins"),
			define("registry-host", &c.RegistryHosts, "`name`: additional host name of the registry; repeatable"),
			define("api-cert", &c.APICert, "`file`: certificate of the API, PEM"),
			define("api-key", &c.APIKey, "`file`: private key for --api-cert, PEM"),
			define("metrics", &c.Metrics,
				"`address`: metrics-only listener, readable by anyone who reaches it, such as 0.0.0.0:4781"),
		}},
		{title: "People without a node", settings: []setting{
			define("guests", &c.Guests.Name, "`host`: name at which everybody can pull your releases and see their "+
				"pages, such as images.example.org"),
			define("guests-for", &c.Guests.For,
				"`author`: whose repositories guests get without a prefix, and who may claim that host (default: you)"),
			define("guests-show", &c.Guests.Show,
				"`repository`: images of others on this disk that guests get too, such as 'bob/*'; repeatable"),
			define("guests-contact", &c.Guests.Contact,
				"`contact`: e-mail address or URL for reports about images; needed with --guests-show"),
			define("guests-htpasswd", &c.Guests.Htpasswd,
				"`file`: users who may be guests, written by htpasswd -B (default: everybody)"),
			define("guests-traffic", limitOrOff{&c.Guests.Traffic},
				"`size`: maximum traffic to guests per day, or off (default 10GB)"),
			define("guests-pulls", countOrOff{&c.Guests.Pulls},
				"`number`: maximum pulls per IP address and hour, or off (default 100)"),
			define("guests-listen", &c.Guests.Listen, "`address`: listener for a proxy, in plain HTTP unless "+
				"--guests-cert or --guests-acme is given (default: port 443, with TLS)"),
			define("guests-proxy", &c.Guests.Proxies,
				"`range`: proxy whose X-Forwarded-For is trusted, besides loopback; repeatable"),
			define("guests-acme", &c.Guests.ACME,
				"`URL`: ACME directory of the certificate authority, whose terms you accept (default: Let's Encrypt)"),
			define("guests-cert", &c.Guests.Cert,
				"`file`: certificate for guests, PEM (default: the node gets one itself)"),
			define("guests-key", &c.Guests.Key, "`file`: private key for --guests-cert, PEM"),
		}},
		{title: "In a container", settings: []setting{
			define("only-this-machine", &c.OnlyThisMachine, "restrict registry, mirror and API to this machine, for "+
				"containers whose ports are published on 127.0.0.1 only"),
		}},
		{title: "Other users of this machine", settings: []setting{
			define("local-users", &c.LocalUsers, "`user`: further account, @group or all, that may push, and pull "+
				"private and pushed images, as root and Docker's group may; repeatable"),
			define("group-socket", &c.GroupSocket,
				"`file`: socket for commands of other users in the directory's group, who then sign as you"),
		}},
		{title: "Notifications of other registries", settings: []setting{
			define("events", &c.Events,
				"`address`: listener for registry notifications, at /events (dockchain help notifications)"),
			define("events-cert", &c.EventsCert, "`file`: certificate of --events, PEM"),
			define("events-key", &c.EventsKey, "`file`: private key for --events-cert, PEM"),
			define("events-token-file", &c.EventsTokenFile,
				"`file`: bearer token that registries send to --events (default: the API token)"),
		}},
		{title: "Journal of this machine", settings: []setting{
			define("watch-docker", &c.WatchDocker, "record in the journal what Docker or podman does with containers "+
				"and images, without labels, environment or arguments"),
			define("journal-keep", (*durationValue)(&c.Journal.Keep),
				"`time`: how long journal entries are kept (default 400 days)"),
			define("journal-size", (*byteCount)(&c.Journal.Size),
				"`size`: maximum disk space for the journal (default 1GB)"),
			define("journal-copy", &c.JournalCopy,
				"`peer`: node that keeps a copy of this machine's journal, by peer id or multiaddr; repeatable"),
			define("journal-trustees", commaList{&c.JournalTrustees},
				"`people`: seal the copies of the journal, so that only these people together can disclose them"),
			define("journal-need", &c.JournalNeed,
				"`number`: trustees needed to disclose the journal (default: more than half)"),
			define("journal-copies-of", &c.JournalCopiesOf, "`author`: author whose journal is accepted here, "+
				"besides people you trust or gave a short name; repeatable"),
		}},
		{title: "News of your images", settings: []setting{
			define("news", &c.News.From, "`all|local|off`: sources of news about your images; local does not contact "+
				"other registries").withKey("news.from").offline(),
		}},
		{title: "Storage", table: "storage", settings: []setting{
			define("keep-free", (*keepFree)(&c.Storage), "`size`: disk space to leave free, such as 5GB or 15%, 0 "+
				"for none (default 1GB, or 5% of a small disk)").offline(),
			define("keep-seeders", &c.Storage.KeepSeeders,
				"`number`: nodes that should hold each pin and release of yours (dockchain pin --help)").offline(),
			define("lend", (*byteCount)(&c.Storage.Lend),
				"`size`: disk space for images that other nodes ask to keep (default none)").offline(),
			define("share-room", (*byteCount)(&c.Storage.ShareRoom),
				"`size`: disk space for copies of rare shared images, such as 50GB (default none)").offline(),
			define("containerd-content", &c.Storage.ContainerdContent,
				"`directory`: containerd's content store, whose layers the node serves without a copy").offline(),
			define("follow-every", (*durationValue)(&c.Storage.FollowEvery),
				"`time`: interval between checks of followed tags in other registries (default 15m)").offline(),
			define("loader", &o.loader,
				"load followed images into Docker; false leaves that to dockchain loader").withDefault("true"),
			define("early-holders", &c.Early.Holders,
				"`number`: nodes that must have an image before it starts early").withDefault("2"),
			define("early-site", &c.Early.Site,
				"start images of other registries early, trusting each member of the site"),
			define("check-every", (*durationValue)(&c.Storage.CheckEvery),
				"`time`: interval between counts of the nodes that hold pinned images (default 10m)").offline(),
			define("gc-every", (*durationOrOff)(&c.Storage.Every),
				"`time`: interval between removals of unneeded files, or off (default 1h)").offline(),
			define("gc-grace", (*durationValue)(&c.Storage.Grace),
				"`time`: minimum age of unneeded files (default 24h)").offline(),
			define("gc-settle", (*durationValue)(&c.Storage.Settle),
				"`time`: how long an image stays after use, regardless of the quota (default 1m)").offline(),
			define("gc-untagged", &c.Storage.Untagged, "also remove untagged images that were pushed").offline(),
		}},
		{title: "Bandwidth", settings: []setting{
			define("class-limit", &classRates{limits: limits, guests: &c.Bandwidth.Guests},
				"`CLASS=UP[:DOWN]`: limits for a class of peers (dockchain limits --help); repeatable"),
			define("lan-limited", &limits.LimitLAN, "apply --upload-limit and --download-limit on the local network"),
		}},
		{title: "Trust and witnesses", settings: []setting{
			define("check-names", checkNamesValue{&c.Names},
				"verify the domains and accounts that authors claim (default: in the public network)").offline(),
			define("offline-tags", (*offlineTags)(&c.Pull.TrustPeople), "`known|trusted`: source of another "+
				"registry's tags while it is offline: this node and its site, or also people you trust (default "+
				"known)"),
			define("witness-policy", &c.Policy, "`file`: witness policy (dockchain witness --help)").offline(),
			define("require-witnesses", &c.RequireWitnesses,
				"reject images whose log lacks the policy's quorum of cosignatures").offline(),
			define("witness-max-age", &c.WitnessMaxAge,
				"`time`: maximum age of cosignatures, such as 24h (default: any age)").offline(),
			define("work", &c.WorkBits, "`bits`: proof of work when your author is created (default 18)"),
		}},
		{title: "Dates", settings: []setting{
			define("timestamp", &c.Dates.Services, "`service`: URL of a timestamp authority, or bitcoin; it proves "+
				"that your entries were made not later than some time; repeatable").offline(),
			define("timestamp-ca", &c.Dates.Roots, "`file`: additional roots of timestamp authorities, PEM").offline(),
			define("bitcoin-calendar", &c.Dates.Calendars,
				"`URL`: OpenTimestamps calendar, instead of the default public ones; repeatable").offline(),
			define("bitcoin-server", &c.Dates.Server,
				"`URL`: Esplora server for the headers of Bitcoin's blocks (default: two public ones)").offline(),
			define("bitcoin-headers", &c.Dates.Headers, "`file`: headers of Bitcoin's blocks, 80 bytes each; only "+
				"timestamps in these blocks then count").offline(),
		}},
		{title: quotasTitle, settings: []setting{
			define("limit-peer-entries", rateValue{&q.PeerEntries},
				"`RATE:BURST`: log entries from one peer").offline(),
			define("limit-peer-bytes", rateValue{&q.PeerBytes}, "`RATE:BURST`: log bytes from one peer").offline(),
			define("limit-peer-authors", rateValue{&q.PeerAuthors}, "`RATE:BURST`: new logs from one peer").offline(),
			define("limit-peer-evidence", rateValue{&q.PeerEvidence},
				"`RATE:BURST`: unproven evidence from one peer").offline(),
			define("limit-author-entries", rateValue{&q.AuthorEntries},
				"`RATE:BURST`: log entries by one author").offline(),
			define("limit-author-bytes", rateValue{&q.AuthorBytes}, "`RATE:BURST`: log bytes by one author").offline(),
			define("limit-new-authors", rateValue{&q.NewAuthors}, "`RATE:BURST`: new authors").offline(),
			define("limit-subjects", (*countValue)(&q.MaxSubjects),
				"`number`: peers, and authors, whose rates are tracked").offline(),
			define("limit-work", (*countValue)(&q.WorkBits),
				"`bits`: minimum proof of work of an author without vouches, -1 for none").offline(),
			define("limit-room", quotaValue{&q.Base.Entries, &q.Base.Bytes},
				"`ENTRIES:BYTES`: log size of an author with the minimum work; each extra bit doubles it").offline(),
			define("limit-vouch-room", quotaValue{&q.PerVouch.Entries, &q.PerVouch.Bytes},
				"`ENTRIES:BYTES`: additional log size for each vouch of a trusted author").offline(),
			define("limit-vouches", (*countValue)(&q.MaxVouches),
				"`number`: maximum vouches that count for one author").offline(),
			define("limit-max-room", quotaValue{&q.Max.Entries, &q.Max.Bytes},
				"`ENTRIES:BYTES`: maximum log size of one author").offline(),
			define("limit-total", quotaValue{&q.Total.Authors, &q.Total.Bytes},
				"`AUTHORS:BYTES`: maximum for the logs of all other authors").offline(),
			define("limit-unused", (*durationValue)(&q.Unused),
				"`time`: idle time after which a log may be evicted for one of equal rank").offline(),
			define("log-budget", (*positiveSize)(&c.LogBudget), "`size`: disk space for strangers' logs and their "+
				"index (default 256MB in new data directories)").offline(),
			define("full-index", &c.FullIndex,
				"keep all logs up to --limit-total, and answer other nodes' searches").offline(),
		}},
		{title: "Logs and scripts", settings: []setting{
			define("log-level", &o.logLevel,
				"`debug|info|warn|error`: lowest level that is logged").withDefault("info"),
			define("log-format", &o.logFormat, "`text|json`: format of the log").withDefault("text"),
			define("ready-file", &o.readyFile,
				"`file`: written when the node is ready, with its addresses as JSON").flagOnly(),
		}},
	}
}

// settings declares the settings that every command has.
func (g *global) settings() settingGroup {
	return settingGroup{title: "Every command", settings: []setting{
		define("home", &g.home, "`directory`: the node's data (default ~/.local/share/dockchain)"),
		define("output", &g.ui.format, "`format`: table, wide (all columns), json, jsonl or name").
			withShorthand("o").withDefault(formatTable),
	}}
}
