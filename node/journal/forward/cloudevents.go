package forward

import (
	"encoding/json"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// format is how entries are written.
type format interface {
	contentType() string
	// entry is one of them, as JSON has it.
	entry(id string, e runs.Event) any
	// body has all that are sent together.
	body(entries []json.RawMessage) any
	// batchLimit is how many can be sent together, of so many.
	batchLimit(n int) int
}

// typePrefix is before kind and action in the type of an event.
const typePrefix = "com.github.dockchains."

// cloudEvent is an entry of the journal.
type cloudEvent = cloudEventOf[runs.Event]

// cloudEventOf is one of CloudEvents 1.0. Host is an extension.
type cloudEventOf[T any] struct {
	SpecVersion     string    `json:"specversion"`
	ID              string    `json:"id"`
	Source          string    `json:"source"`
	Type            string    `json:"type"`
	Subject         string    `json:"subject,omitempty"`
	Time            time.Time `json:"time"`
	Host            string    `json:"host,omitempty"`
	DataContentType string    `json:"datacontenttype"`
	Data            T         `json:"data"`
}

// cloudEvents come in batches, or one by one where single is set: not every endpoint takes batches.
type cloudEvents struct {
	source, host string
	single       bool
}

func (c cloudEvents) contentType() string {
	if c.single {
		return "application/cloudevents+json"
	}
	return "application/cloudevents-batch+json"
}

func (c cloudEvents) entry(id string, e runs.Event) any {
	return cloudEvent{
		SpecVersion: "1.0", ID: id, Source: c.source, Type: typePrefix + string(e.Kind) + "." + e.Action, Subject: subject(e),
		Time: e.At, Host: c.host, DataContentType: "application/json", Data: e,
	}
}

func (c cloudEvents) body(entries []json.RawMessage) any {
	if c.single && len(entries) == 1 {
		return entries[0]
	}
	return entries
}

func (c cloudEvents) batchLimit(n int) int {
	if c.single {
		return 1
	}
	return n
}

// subject is the name of a container or image, or its id where it has none.
func subject(e runs.Event) string {
	if e.Name != "" {
		return e.Name
	}
	return e.ID
}
