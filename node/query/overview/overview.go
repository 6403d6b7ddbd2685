// Package overview reports whether the cache works, what it saves, and which images an outage would affect.
//
// Each node describes itself in a report. The overview of a site merges the reports of its members, and that of one
// node is the same merge of a single report. A report names only images that clients pulled, which every member can
// list anyway. It has nothing about containers, the names of pins, authors or private networks.
//
// An image is at risk if a client pulled it in the last week, and at most one member holds it completely. Without a
// site, it is at risk only if this node does not hold it. Platforms count separately: those that a member holds, and
// those of the members that pulled the image. It is also at risk if a member's pull would fail in an outage. Each member
// works that out with [tags.Forecaster].
//
// Members remember each other's images and totals in a history, which stands in for the reports of those that are gone.
package overview

import (
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/query/views"
)

// Overview describes one node, or the cache of its site.
type Overview struct {
	Site       string               `json:"site,omitempty"` // the name of the node's site
	Problems   []views.CacheProblem `json:"problems"`       // failures first
	Registries []RegistryState      `json:"registries"`     // the worst state first
	Members    []site.MemberStatus  `json:"members"`        // this node first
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
	Publishing *views.Publishing `json:"publishing,omitempty"`
	// Keeping describes what the node keeps for authors; absent on other nodes, and in the overview of a site.
	Keeping *views.Keeping `json:"keeping,omitempty"`
}

// RegistryState describes a registry that clients pull from.
type RegistryState struct {
	Host       string          `json:"host"`
	State      string          `json:"state"`          // failing, limited, ok, or idle if it was not asked lately
	Since      time.Time       `json:"since,omitzero"` // when it began to fail or to refuse pulls
	LastAnswer time.Time       `json:"last_answer,omitzero"`
	OldAnswers int64           `json:"old_answers,omitempty"` // pulls served from the cache during the outage
	RateLimit  *site.RateLimit `json:"rate_limit,omitempty"`  // the one with the fewest pulls left
	Members    []string        `json:"members,omitempty"`     // the members for which it is failing or limited
	Pulls      int64           `json:"pulls"`                 // in the last 30 days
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

func firstN[T any](all []T, n int) []T { return all[:min(len(all), n)] }
