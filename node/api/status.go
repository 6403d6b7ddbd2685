package api

import (
	"time"

	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/api/podcheck"
)

// UnreachableRegistry is a recently used registry that does not respond, or returns only errors.
type UnreachableRegistry struct {
	Host  string    `json:"host"`
	Since time.Time `json:"since"`
	Old   int       `json:"old_answers"` // number of pulls served from a stale tag during the outage
}

// Status is an overview of the node.
//
// See [Client.Status].
type Status struct {
	Version   string    `json:"version"`
	Network   string    `json:"network"`
	Peer      string    `json:"peer"`   // this node's peer id
	Author    string    `json:"author"` // id of the node's author, "me"
	Home      string    `json:"home"`
	Addresses Addresses `json:"addresses"`
	Peers     int       `json:"peers"` // number of connected peers
	// Private is the node's membership status in a private network; absent in an open network.
	Private *Network `json:"private,omitempty"`
	// FurtherNetworks lists the names of the node's secondary networks. Only the primary network reports them.
	FurtherNetworks []string `json:"further_networks,omitempty"`
	// DHTSearch is how the latest search for this network in BitTorrent's DHT ended: "answered", or "silent" if that DHT
	// cannot be reached. It is "off" if the node does not search, and absent before the first search has ended.
	DHTSearch string `json:"dht_search,omitempty"`
	// MeetingOff says why the node does not meet nodes behind routers through that DHT, such as "mainline_dht is off".
	MeetingOff string `json:"meeting_off,omitempty"`
	// Joined is how a running node joined the network, or "" while it has no peers: "known" (saved peers),
	// "local-network", "bittorrent" (the mainline DHT), "dns", "bootstrap" (--bootstrap), "address" (from the user or
	// a magnet link), or "called" (another node connected to this one).
	Joined string `json:"joined,omitempty"`
	// Reach says whether peers on the internet can connect directly to a running node: "public", "private" or "unknown".
	Reach    string `json:"reach,omitempty"`
	Relaying bool   `json:"relaying,omitempty"` // the node offers to relay for nodes behind NAT
	Authors  int    `json:"authors"`
	Entries  uint64 `json:"entries"`
	Releases int    `json:"releases"` // number of releases in the catalogue
	// Indexing is the progress of the search index while it catches up with the logs. Search results are incomplete
	// until it finishes.
	Indexing  *LogLag    `json:"indexing,omitempty"`
	Images    int        `json:"images"` // number of images held and seeded
	Blobs     int        `json:"blobs"`
	Bytes     int64      `json:"bytes"` // bytes of all blobs
	Transfers []Transfer `json:"transfers,omitempty"`
	// StoredImages is the number of all images on this disk, including those cached from other registries.
	StoredImages int `json:"stored_images,omitempty"`
	// MissingReleases describes your own releases that are not on this disk; absent if there are none.
	MissingReleases *MissingReleases `json:"missing_releases,omitempty"`
	// Keeper describes what the node keeps for authors who sign through it; absent on other nodes.
	Keeper *KeeperStatus `json:"keeper,omitempty"`
	// Today is the pull statistics since midnight UTC; absent if there were no pulls.
	Today *PullFigures `json:"today,omitempty"`
	// Site describes the nodes with which a running node exchanges cached registry images.
	Site *SiteStatus `json:"site,omitempty"`
	// Problems lists what needs attention on the node. Its page and dockchain doctor show the same.
	Problems []health.CacheProblem `json:"problems,omitempty"`
	// RegistriesAway lists the upstream registries that clients use and that are currently unreachable.
	RegistriesAway []UnreachableRegistry `json:"registries_away,omitempty"`
	// Pod describes how the machine's containerd uses the node; absent outside of Kubernetes.
	Pod *podcheck.Report `json:"pod,omitempty"`
	// RefusedUsers lists up to 20 accounts of this machine that the registry has refused since the node's start.
	RefusedUsers []RefusedUser `json:"refused_users,omitempty"`
	// Proxy is the URL of the node's proxy for HTTPS, without credentials; absent if it has none.
	Proxy string `json:"proxy,omitempty"`
	// RateLimits lists the remaining pull allowance at each registry that reports one.
	RateLimits []RateLimit `json:"rate_limits,omitempty"`
	// Members lists all nodes of this node's site, this node first, if the request was about the site.
	Members []MemberStatus `json:"members,omitempty"`
	Missed  int            `json:"missed,omitempty"` // how many of the members are silent
	Limits  *LimitStatus   `json:"limits,omitempty"` // a running node's quotas for other authors' data
	// Saved is the number of bytes saved by compression between nodes since the start, in both directions.
	Saved int64 `json:"saved,omitempty"`
	// Found is the number of bytes that fetches copied from local layers instead of downloading, since the start.
	Found   int64          `json:"found,omitempty"`
	Storage *StorageStatus `json:"storage,omitempty"` // disk usage
	// Revoked are images on this node that their authors revoked, 100 at most.
	Revoked []RevokedImage `json:"revoked,omitempty"`
	// News counts alerts about local images, such as updates and revocations; absent if there are none.
	News *NewsCounts `json:"news,omitempty"`
	// ChangedNames lists up to 10 claimed names, such as domains, that now point to a different author.
	ChangedNames []ChangedName `json:"changed_names,omitempty"`
	// Talk counts your unread questions and answers; absent if there are none.
	Talk *TalkCounts `json:"talk,omitempty"`
	// MissingKeys describes missing encryption keys: yours, and those of the people who hold shares of your journal's
	// key.
	MissingKeys []string `json:"missing_keys,omitempty"`
	// Timestamps lists the services that timestamp the node's log and journal.
	Timestamps []TimestampService `json:"timestamps,omitempty"`
	// Guests is the status of the listener for users without a node, if it is enabled.
	Guests *GuestsStatus `json:"guests,omitempty"`
	// JournalEndpoints lists the endpoints that this machine's journal is forwarded to.
	JournalEndpoints []JournalEndpoint `json:"journal_endpoints,omitempty"`
	// JournalCopiedTo are nodes that keep a copy of this machine's journal.
	JournalCopiedTo []JournalCopiedTo `json:"journal_copied_to,omitempty"`
	// JournalCopies are journals of other machines that are copied here.
	JournalCopies []JournalCopy `json:"journal_copies,omitempty"`
	Started       time.Time     `json:"started"`
	Frozen        string        `json:"frozen,omitempty"` // why the log of the node's author is frozen
	Thaws         bool          `json:"thaws,omitempty"`  // dockchain author recover can unfreeze the log
	// Lost says what the node has lost to damaged files. It is cleared after a week.
	Lost string `json:"lost,omitempty"`
	// Unclaimed is the path of the list of files that the node keeps because it has lost their records.
	Unclaimed string `json:"unclaimed,omitempty"`
	// IncompleteLogs lists the authors whose releases are refused, because damage may have cost a revocation.
	IncompleteLogs []string `json:"incomplete_logs,omitempty"`
	// Restored is why a node that was restored from a backup cannot sign yet.
	Restored string `json:"restored,omitempty"`
	// Replaced is true if another node has rotated the author's keys, so that this node can no longer sign.
	Replaced bool `json:"replaced,omitempty"`
	// UsesCIKey is true if the node signs with a key for CI, and so cannot change the author's keys.
	UsesCIKey bool `json:"uses_ci_key,omitempty"`
	// Copies are other nodes that run with this node's keys, from a copy of its data
	// directory.
	Copies []Copy `json:"copies,omitempty"`
}

// A RefusedUser is an account of this machine that has tried to push, or asked for an image that is not public.
type RefusedUser struct {
	User string `json:"user"` // the name and number, such as "carol (1003)"
	Fix  string `json:"fix"`  // how to admit the user
}

// Addresses holds the addresses that a node listens on. dockchain run --ready-file writes them as JSON.
type Addresses struct {
	Registry    string   `json:"registry,omitempty"`     // host:port of the node's image registry
	Mirror      string   `json:"mirror,omitempty"`       // host:port of the node's docker.io mirror
	Events      string   `json:"events,omitempty"`       // host:port that receives registries' notifications
	API         string   `json:"api"`                    // host:port of the node's HTTP API
	Metrics     string   `json:"metrics,omitempty"`      // host:port of the metrics-only listener
	Socket      string   `json:"socket"`                 // unix socket path
	GroupSocket string   `json:"group_socket,omitempty"` // path of a second API socket, open to a Unix group
	Peer        []string `json:"peer"`                   // libp2p multiaddrs with /p2p/
	BitTorrent  string   `json:"bittorrent,omitempty"`   // host:port for BitTorrent connections
}

// GuestsStatus is the status of the listener for users who pull without running a node.
type GuestsStatus struct {
	Name             string    `json:"name"`                       // the host name that guests use
	Listen           string    `json:"listen,omitempty"`           // the host:port on which the node listens for these users
	BehindProxy      bool      `json:"behind_proxy,omitempty"`     // the listener speaks plain HTTP
	Pulls            int64     `json:"pulls"`                      // pulls since midnight UTC
	Bytes            int64     `json:"bytes"`                      // bytes served since midnight UTC
	Limit            int64     `json:"limit"`                      // maximum bytes served per day; 0 means no limit
	CertificateUntil time.Time `json:"certificate_until,omitzero"` // when the certificate expires
	Problem          string    `json:"problem,omitempty"`          // why guests cannot pull, and what to do
}
