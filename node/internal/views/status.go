package views

import (
	"time"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/claims"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/members"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/news"
	"github.com/dockchains/dockchain/node/internal/retention"
	"github.com/dockchains/dockchain/node/internal/talk"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Status is an overview of the node.
type Status struct {
	Version   string    `json:"version"`
	Network   string    `json:"network"`
	Peer      string    `json:"peer"`   // this node's peer id
	Author    string    `json:"author"` // id of the node's author, "me"
	Home      string    `json:"home"`
	Addresses Addresses `json:"addresses"`
	Peers     int       `json:"peers"` // number of connected peers
	// Private is how the node stands in this network; nil: the network is open.
	Private *members.Network `json:"private,omitempty"`
	// FurtherNetworks are the names of the node's other networks, if this is its first.
	FurtherNetworks []string `json:"further_networks,omitempty"`
	// Joined is how a running node joined the network, or "" while it is alone: "known" (peers met
	// before), "local-network", "bittorrent" (its DHT), "dns", "bootstrap" (of --bootstrap), "address"
	// (given by a person or a link), or "called" (another node connected to this one).
	Joined   string `json:"joined,omitempty"`
	Authors  int    `json:"authors"`
	Entries  uint64 `json:"entries"`
	Releases int    `json:"releases"` // number of releases in the catalogue
	// Indexing is the progress of the search index while it lacks entries of the logs; until then,
	// searches find less.
	Indexing  *authorlog.Lag       `json:"indexing,omitempty"`
	Images    int                  `json:"images"` // number of images held and seeded
	Blobs     int                  `json:"blobs"`
	Bytes     int64                `json:"bytes"` // bytes of all blobs
	Transfers []transfers.Transfer `json:"transfers,omitempty"`
	// Today is what clients have pulled since midnight UTC, if they did.
	Today *transfers.PullFigures `json:"today,omitempty"`
	// Site are the nodes with which a running node shares what registries sent.
	Site *mirror.Status `json:"site,omitempty"`
	// RegistriesAway are registries that do not answer, and from which clients pull.
	RegistriesAway []mirror.UnreachableRegistry `json:"registries_away,omitempty"`
	// RateLimits are how many pulls registries still allow, where they say so.
	RateLimits []mirror.RateLimit `json:"rate_limits,omitempty"`
	// Members are all members of the site, this node first, if the request was about the site.
	Members []mirror.MemberStatus  `json:"members,omitempty"`
	Limits  *authorlog.LimitStatus `json:"limits,omitempty"` // limits of a running node for what others store on it
	// Saved are bytes saved by compression between nodes since the start, in both directions.
	Saved int64 `json:"saved,omitempty"`
	// Found are bytes of layers fetched since the start that were copied from layers already here.
	Found   int64                    `json:"found,omitempty"`
	Storage *retention.StorageStatus `json:"storage,omitempty"` // disk usage
	// Revoked are images on this node that their authors revoked, 100 at most.
	Revoked []retention.RevokedImage `json:"revoked,omitempty"`
	// News counts what became of images that are on this machine; nil: there is nothing.
	News *news.Counts `json:"news,omitempty"`
	// ChangedNames are names whose hosts name another author than before, 10 at most.
	ChangedNames []claims.ChangedName `json:"changed_names,omitempty"`
	// Talk counts the questions and answers that you have not read; nil: there are none.
	Talk *talk.Counts `json:"talk,omitempty"`
	// MissingKeys says which keys of readers and trustees the node lacks.
	MissingKeys []string `json:"missing_keys,omitempty"`
	// Timestamps are the services that date the node's log and journal.
	Timestamps []TimestampService `json:"timestamps,omitempty"`
	// Guests is the door for people without a node, if there is one.
	Guests *Guests `json:"guests,omitempty"`
	// JournalEndpoints are endpoints that receive what happens on this machine.
	JournalEndpoints []JournalEndpoint `json:"journal_endpoints,omitempty"`
	// JournalCopiedTo are nodes that keep a copy of this machine's journal.
	JournalCopiedTo []JournalCopiedTo `json:"journal_copied_to,omitempty"`
	// JournalCopies are journals of other machines that are copied here.
	JournalCopies []JournalCopy `json:"journal_copies,omitempty"`
	Started       time.Time     `json:"started"`
	Frozen        string        `json:"frozen,omitempty"` // why the log of the node's author is frozen
	Thaws         bool          `json:"thaws,omitempty"`  // dockchain author recover can unfreeze it
	// Restored is why this data, which comes from a backup, does not sign anything yet.
	Restored string `json:"restored,omitempty"`
	// The keys on this node no longer sign anything, because another node changed them.
	Replaced bool `json:"replaced,omitempty"`
	// Copies are other nodes that run with this node's keys, from a copy of its data
	// directory.
	Copies []identity.Copy `json:"copies,omitempty"`
}

// Addresses are the addresses in use, which run --ready-file writes as JSON.
type Addresses struct {
	Registry    string   `json:"registry,omitempty"`     // host:port
	Mirror      string   `json:"mirror,omitempty"`       // host:port
	Events      string   `json:"events,omitempty"`       // host:port
	API         string   `json:"api"`                    // host:port
	Metrics     string   `json:"metrics,omitempty"`      // host:port of the listener for metrics alone
	Socket      string   `json:"socket"`                 // unix socket path
	GroupSocket string   `json:"group_socket,omitempty"` // path of the unix socket for a group, beside Socket
	Peer        []string `json:"peer"`                   // libp2p multiaddrs with /p2p/
	BitTorrent  string   `json:"bittorrent,omitempty"`   // host:port
}

// Guests is the door for people without a node.
type Guests struct {
	Name             string    `json:"name"`                       // the host by which they know the node
	Listen           string    `json:"listen,omitempty"`           // host:port
	BehindProxy      bool      `json:"behind_proxy,omitempty"`     // the listener speaks plain HTTP
	Pulls            int64     `json:"pulls"`                      // today, in UTC
	Bytes            int64     `json:"bytes"`                      // today, in UTC
	Limit            int64     `json:"limit"`                      // bytes a day; 0: no limit
	CertificateUntil time.Time `json:"certificate_until,omitzero"` // when the certificate expires
	Problem          string    `json:"problem,omitempty"`          // why guests cannot pull, and what to do
}

// TimestampService is one that gives dates.
type TimestampService struct {
	Service      string    `json:"service"`           // a URL, or bitcoin
	Dated        time.Time `json:"dated,omitzero"`    // when its last stamp came
	Pending      int       `json:"pending,omitempty"` // stamps that wait for a block
	FailingSince time.Time `json:"failing_since,omitzero"`
	Problem      string    `json:"problem,omitempty"` // why it gives no dates
}
