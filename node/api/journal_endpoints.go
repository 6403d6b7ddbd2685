package api

import "time"

// JournalEndpoint is an endpoint that receives the journal of this machine.
type JournalEndpoint struct {
	Name     string     `json:"name"`
	Behind   uint64     `json:"behind"`           // number of entries not yet delivered
	Oldest   *time.Time `json:"oldest,omitempty"` // time of the oldest undelivered entry
	Error    string     `json:"error,omitempty"`  // why the last attempt failed, if it did
	Disabled bool       `json:"disabled,omitempty"`
}
