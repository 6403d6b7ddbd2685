package api

import (
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api/health"
)

// Keeping describes the releases that a node keeps for the authors whom it follows.
type Keeping struct {
	Authors      []KeptAuthor `json:"authors"` // 50 at most: those with missing images first, then the largest
	AuthorsTotal int          `json:"authors_total"`
	Images       int          `json:"images"`       // number of images that the follow rules want, with their signatures
	Missing      int          `json:"missing"`      // how many of them are not on the disk
	MissingLogs  int          `json:"missing_logs"` // number of authors whose logs have not arrived
	Bytes        int64        `json:"bytes"`        // a file that authors share counts once
	// Refusals lists up to 20 reasons for which signers were refused in the last week, since the node started.
	Refusals []RefusedSigner `json:"refusals,omitempty"`
}

// KeptAuthor is an author whose releases a node keeps.
type KeptAuthor struct {
	Author       string   `json:"author"`
	Name         string   `json:"name"` // your name for the author, or the id
	Images       int      `json:"images"`
	Bytes        int64    `json:"bytes"` // includes the earlier images of moved tags
	Missing      int      `json:"missing"`
	MissingNames []string `json:"missing_names,omitempty"` // 5 at most, as REPO:TAG
	MissingLog   bool     `json:"missing_log,omitempty"`   // the log has not arrived, so the images are unknown
}

// RefusedSigner counts the requests in one author's name that a keeper refused for the same reason.
type RefusedSigner struct {
	Name   string    `json:"name,omitempty"` // your name for the author, or the id
	Proved bool      `json:"proved"`         // the signer has a current or former key of that author
	Reason string    `json:"reason"`
	Count  int       `json:"count"`
	Last   time.Time `json:"last"`
}

// Publishing describes the current releases of your tags, without revoked ones and signatures.
type Publishing struct {
	ReleaseCounts
	Repositories      []OwnRepository `json:"repositories"` // 50 at most, the one with the newest release first
	RepositoriesTotal int             `json:"repositories_total"`
	Keeper            *OwnKeeper      `json:"keeper,omitempty"`
	Registry          string          `json:"registry,omitempty"` // the namespace that your log names as its keeper
}

// ReleaseCounts counts your releases by who holds them.
type ReleaseCounts struct {
	Releases    int `json:"releases"`
	OnlyHere    int `json:"only_here"`    // no other node is known to hold them
	Unlocated   int `json:"unlocated"`    // they are not on this disk, and your keeper has not confirmed them
	KeeperLacks int `json:"keeper_lacks"` // your keeper did not have them when it was last asked
}

// OwnRepository is a repository in which you have published.
type OwnRepository struct {
	Name string `json:"name"`
	ReleaseCounts
	Published       time.Time `json:"published"`                   // the time of its newest release
	Tags            []string  `json:"tags"`                        // the newest 5
	OnlyHereTags    []string  `json:"only_here_tags,omitempty"`    // the newest 5
	KeeperLacksTags []string  `json:"keeper_lacks_tags,omitempty"` // the newest 5
}

// OwnKeeper describes your keeper's last known state. A restart of this node resets it.
type OwnKeeper struct {
	Host       string    `json:"host"`
	Connected  bool      `json:"connected"`
	Has        int       `json:"has"`              // number of releases that it had when it was last asked
	Checked    time.Time `json:"checked,omitzero"` // the time of the oldest answer that is counted
	LastAnswer time.Time `json:"last_answer,omitzero"`
	// Unreachable means that the last command could not reach it, and that it has not answered since.
	Unreachable bool `json:"unreachable,omitempty"`

	// LacksNewest names those that it lacks among the newest releases of all repositories. It is not sent to clients.
	LacksNewest []string `json:"-"`
}

// ForecastRequest selects the images of a [Forecast].
type ForecastRequest struct {
	Images   []string `json:"images,omitempty"`   // 500 at most; default: those that the site used in the last week
	Platform string   `json:"platform,omitempty"` // that Images must have; default: this node's
}

// Forecast says which images all members could pull while their registries are down.
//
// See [Client.Forecast].
type Forecast struct {
	Safe       []string      `json:"safe"`
	AtRisk     []ImageAtRisk `json:"at_risk"`
	Missed     int           `json:"missed"`                // members that did not answer, or are too old
	MoreImages bool          `json:"more_images,omitempty"` // there were too many, so only the newest were checked
	// SkipMetadata names the images that would not fail, but lack other platforms' manifests or configs. ctr reads
	// those, except in `ctr images pull --skip-metadata`.
	SkipMetadata []string `json:"skip_metadata,omitempty"`
}

// Overview describes one node, or the cache of its site.
type Overview struct {
	Site       string                `json:"site,omitempty"` // the name of the node's site
	Problems   []health.CacheProblem `json:"problems"`       // failures first
	Registries []RegistryState       `json:"registries"`     // the worst state first
	Members    []MemberStatus        `json:"members"`        // this node first
	// Missed is the number of members whose figures or images are left out, because they did not answer.
	Missed       int           `json:"missed"`
	Hours        []PeriodBytes `json:"hours"`       // the last 24 hours, oldest first
	Days         []PeriodBytes `json:"days"`        // the last 30 days in UTC, oldest first
	MostPulled   []PullCount   `json:"most_pulled"` // 10 at most, from each node's last 1,000 pulls in these days
	AtRisk       []ImageAtRisk `json:"at_risk"`     // 50 at most: those without a holder first, then the newest
	AtRiskTotal  int           `json:"at_risk_total"`
	RecentImages int           `json:"recent_images"`         // how many of the last week's images were checked
	MoreImages   bool          `json:"more_images,omitempty"` // there were too many, so only the newest were checked

	// Publishing describes your releases; absent if you have none, and in the overview of a site.
	Publishing *Publishing `json:"publishing,omitempty"`
	// Keeping describes what the node keeps for authors; absent on other nodes, and in the overview of a site.
	Keeping *Keeping `json:"keeping,omitempty"`
}

// RegistryState describes a registry that clients pull from.
type RegistryState struct {
	Host       string     `json:"host"`
	State      string     `json:"state"`          // failing, limited, ok, or idle if it was not asked lately
	Since      time.Time  `json:"since,omitzero"` // when it began to fail or to refuse pulls
	LastAnswer time.Time  `json:"last_answer,omitzero"`
	OldAnswers int64      `json:"old_answers,omitempty"` // pulls served from the cache during the outage
	RateLimit  *RateLimit `json:"rate_limit,omitempty"`  // the one with the fewest pulls left
	Members    []string   `json:"members,omitempty"`     // the members for which it is failing or limited
	Pulls      int64      `json:"pulls"`                 // in the last 30 days
}

// PeriodBytes counts the bytes of an hour or a day by their source. No byte counts twice.
type PeriodBytes struct {
	Start        time.Time `json:"start"`
	FromDisk     int64     `json:"bytes_from_disk"`  // sent to clients without another download
	FromPeers    int64     `json:"bytes_from_peers"` // from members, neighbours and other nodes
	FromUpstream int64     `json:"bytes_from_upstream"`
}

// PullCount is how often clients pulled an image.
type PullCount struct {
	Name  string `json:"name"`
	Pulls int64  `json:"pulls"`
}

// ImageAtRisk is an image that could not be pulled in an outage, or depends on one member.
type ImageAtRisk struct {
	Name     string        `json:"name"` // a target for pins and preheating
	Digest   digest.Digest `json:"digest"`
	Platform string        `json:"platform,omitempty"` // the platform at risk, unless it is this node's
	LastUsed time.Time     `json:"last_used"`
	Holders  []string      `json:"holders"` // the names of the members that hold it
	Pinned   bool          `json:"pinned"`  // on this node
	Fails    bool          `json:"fails"`   // a pull would fail in an outage, even if no member is lost
	Reason   string        `json:"reason"`
	Fix      string        `json:"fix"`
}

// Forecast returns the forecast for the node and its site. It contacts no registry.
func (c *Client) Forecast(ctx context.Context, req ForecastRequest) (Forecast, error) {
	return call(ctx, c, RouteForecast, req)
}
