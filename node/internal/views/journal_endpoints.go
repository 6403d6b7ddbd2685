package views

import "time"

// JournalEndpoint is an endpoint that receives the journal of this machine.
type JournalEndpoint struct {
	Name     string     `json:"name"`
	Behind   uint64     `json:"behind"`           // number of entries that it has not received yet
	Oldest   *time.Time `json:"oldest,omitempty"` // when the first of these happened
	Error    string     `json:"error,omitempty"`  // why the last attempt failed, if it did
	Disabled bool       `json:"disabled,omitempty"`
}
