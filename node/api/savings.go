package api

import "context"

type SavingsResponseBody struct {
	Registries []RegistryFigures `json:"registries"`
	// Silent lists the members whose figures are missing.
	Silent []SiteMember `json:"silent,omitempty"`
	Missed int          `json:"missed,omitempty"` // their number
}

// PullFigures counts the pulls of a period.
type PullFigures struct {
	Pulls          int64 `json:"pulls"`                 // images pulled by clients, however many requests each one took
	Asked          int64 `json:"asked"`                 // pulls that downloaded from the upstream registry
	FromPeers      int64 `json:"bytes_from_peers"`      // bytes that peers sent to this node for these pulls
	FromNeighbours int64 `json:"bytes_from_neighbours"` // bytes from peers that came from the local network or the same site
	FromUpstream   int64 `json:"bytes_from_upstream"`   // bytes that registries sent to this node
	FromDisk       int64 `json:"bytes_from_disk"`       // bytes sent to clients from this node's disk
	Saved          int64 `json:"bytes_saved"`           // bytes sent to clients without a registry having to send them
}

// Add adds the counters of o to f.
func (f *PullFigures) Add(o PullFigures) {
	f.Pulls += o.Pulls
	f.Asked += o.Asked
	f.FromPeers += o.FromPeers
	f.FromNeighbours += o.FromNeighbours
	f.FromUpstream += o.FromUpstream
	f.FromDisk += o.FromDisk
	f.Saved += o.Saved
}

// FiguresRequest selects a date range of pull statistics.
//
// See [Client.Savings] and [Client.SiteFigures]. The zero value selects the last 30 days. Set From and To for other
// days, and Daily to get one row for each registry and day.
type FiguresRequest struct {
	// From is the first day, such as 2026-12-21; "": a range of 30 days.
	From  string `json:"from,omitempty" query:"from=DAY"`
	To    string `json:"to,omitempty" query:"to=DAY"`        // the last day; "": today
	Daily bool   `json:"daily,omitempty" query:"daily=true"` // return one row per registry and day
}

// RegistryFigures counts the pulls from one registry.
//
// See [Client.Savings] and [Client.SiteFigures].
type RegistryFigures struct {
	// Registry is the registry's host, such as "docker.io". "dockchain" stands for images published on dockchain, and
	// "others" for registries beyond 1,000 a day.
	Registry string `json:"registry"`
	Day      string `json:"day,omitempty"` // UTC date; empty for the sum of all requested days
	PullFigures
}

// Savings returns pull statistics by upstream registry.
func (c *Client) Savings(ctx context.Context, req FiguresRequest) ([]RegistryFigures, error) {
	res, err := call(ctx, c, RouteSavings, SavingsParams{FiguresRequest: req})
	return res.Registries, err
}
