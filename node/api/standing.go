package api

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// JudgementRequest asks to trust another author's judgement of images.
//
// See [Client.TrustJudgement]. Set Author, and Until to the time when the trust expires.
type JudgementRequest struct {
	Author string    `json:"author"` // alias or author id
	Until  time.Time `json:"until"`  // expiry; a time in the past withdraws the trust
	Way
}

// Standings lists the people whose image ratings count for you. If you asked about an author, or a repository in
// another registry, it also has their reputation scores.
//
// See [Client.Standings].
type Standings struct {
	People []Counted      `json:"people"`           // the people whose image ratings count, highest weight first
	Author *runs.Standing `json:"author,omitempty"` // reputation score of all the requested author's images
	// Repositories are the author's repositories, best first, or the requested one in another
	// registry.
	Repositories []RepositoryStanding `json:"repositories,omitempty"`
}

// Counted is a person whose reports and endorsements contribute to the image reputation scores that you see.
type Counted struct {
	Who       string   `json:"who"`    // your name for them
	Weight    float64  `json:"weight"` // how much the person's ratings count, from 0 to 1
	VouchedBy []string `json:"vouched_by,omitempty"`
	Authors   []string `json:"authors"`          // the person's author ids, if any
	Unread    bool     `json:"unread,omitempty"` // none of the person's logs is on this node yet
}

// RepositoryStanding is the reputation score of an author's repository, or of a repository in another registry.
type RepositoryStanding struct {
	Ref string `json:"ref"` // the repository's name, without a tag
	runs.Standing
}

// RanReport is a run report: everything that is published about the use of one image.
type RanReport struct {
	Author  string    `json:"author"`  // author of the release; "" for a shared image of another registry
	Repo    string    `json:"repo"`    // the image's repository; HOST/REPO if it has no author
	Release uint64    `json:"release"` // index of the release in its author's log
	Digest  string    `json:"digest"`
	From    time.Time `json:"from"`            // first day of the four-week period
	Days    int       `json:"days"`            // approximate number of days on which the image ran
	Bad     int       `json:"bad"`             // approximate number of days with a failed run
	Entry   uint64    `json:"entry,omitempty"` // entry in this author's log, once it is signed
}

// Reports are the statements that this author publishes about the images that ran here.
//
// See [Client.Reports] and [Client.ShareReports].
type Reports struct {
	On      bool        `json:"on"`      // new reports are published every four weeks
	Next    time.Time   `json:"next"`    // end of the current four-week reporting period
	Reports []RanReport `json:"reports"` // reports for the last completed period
}

// ReportsRequest turns the publishing of run reports, every four weeks, on or off.
//
// See [Client.ShareReports]. Set On to start.
type ReportsRequest struct {
	On bool `json:"on"`
}

// TrustJudgement signs a statement that the node's author trusts another author's opinion of images.
func (c *Client) TrustJudgement(ctx context.Context, req JudgementRequest) (Said, error) {
	return call(ctx, c, RouteTrustJudgement, req)
}

// Standings lists the people whose opinion of images the user trusts. If author is set, it also returns the scores of
// that author's images.
func (c *Client) Standings(ctx context.Context, author string) (Standings, error) {
	return call(ctx, c, RouteStandings, AuthorParams{author})
}

// Reports previews the reports that the node would publish about the images that ran on its machine.
func (c *Client) Reports(ctx context.Context) (Reports, error) {
	return call(ctx, c, RouteReports, None{})
}

// ShareReports enables or disables publishing, every four weeks, reports about the images that ran on the node's
// machine.
func (c *Client) ShareReports(ctx context.Context, req ReportsRequest) (Reports, error) {
	return call(ctx, c, RouteShareReports, req)
}
