package forward

import (
	"encoding/json"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// format encodes journal entries for an endpoint.
type format interface {
	contentType() string
	// entry returns the JSON-encodable form of one event.
	entry(id string, e runs.Event) any
	// body wraps encoded entries in a JSON-encodable request body.
	body(entries []json.RawMessage) any
	// batchLimit returns how many of n entries may be sent in one request.
	batchLimit(n int) int
}

// typePrefix starts the type of every CloudEvent sent, as in com.github.dockchains.container.die.
const typePrefix = "com.github.dockchains."

// cloudEvent is a CloudEvent that carries a journal entry.
type cloudEvent = cloudEventOf[runs.Event]

// cloudEventOf is a CloudEvents 1.0 event with data of type T. Host is an extension attribute.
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

// cloudEvents is the CloudEvents format. It sends batches unless single is set, for endpoints that reject them.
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

// subject returns the name of the event's container or image, or its ID if it has no name.
func subject(e runs.Event) string {
	if e.Name != "" {
		return e.Name
	}
	return e.ID
}
