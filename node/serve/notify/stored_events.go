package notify

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// maxEventsPage is the maximum number of events per page. Each can have up to 32 KiB.
const maxEventsPage = 100

// KeptEvents returns a page of quarantined events or dead letters, oldest first. Dead letters are grouped by endpoint.
func (s *Service) KeptEvents(_ context.Context, req api.KeptEventsRequest) (api.KeptEventsPage, error) {
	page := api.KeptEventsPage{Events: []api.KeptEvent{}}
	prefix, read := quarantinePrefix, readOdd
	switch req.Kind {
	case api.OddEvents:
	case api.DeadEvents:
		prefix, read = deadPrefix, readDead
	default:
		return page, fmt.Errorf("%w: events are %s or %s, not %q", api.ErrBadRequest, api.OddEvents, api.DeadEvents, sanitizeLine(req.Kind, 64))
	}
	limit := req.Limit
	if limit <= 0 || limit > maxEventsPage {
		limit = maxEventsPage
	}
	err := s.bucket.View(func(tx kv.Txn) error {
		for key, value := range tx.Each(prefix, req.After) {
			if key == req.After {
				continue
			}
			if len(page.Events) == limit {
				page.Next = page.Events[limit-1].ID
				break
			}
			e := read(key, value)
			e.ID = key
			page.Events = append(page.Events, e)
		}
		return tx.Err()
	})
	if err != nil {
		err = fmt.Errorf("reading the saved events: %w", err)
	}
	return page, err
}

// readOdd decodes a quarantine record. It returns a placeholder for a corrupt one.

func readOdd(_ string, value []byte) api.KeptEvent {
	var r oddRecord
	if err := json.Unmarshal(value, &r); err != nil {
		return damagedEvent
	}
	raw := json.RawMessage(r.Raw)
	if !json.Valid(raw) { // malformed or truncated, so show it as a string
		raw, _ = json.Marshal(string(r.Raw))
	}
	return api.KeptEvent{At: r.Received, Reason: r.Reason, Event: raw}
}

func readDead(key string, value []byte) api.KeptEvent {
	var l deadLetter
	if err := json.Unmarshal(value, &l); err != nil {
		return damagedEvent
	}
	endpoint, _, _ := strings.Cut(key, " ")
	return api.KeptEvent{At: l.Given, Endpoint: endpoint, Reason: l.Reason, Event: l.Event}
}

var damagedEvent = api.KeptEvent{Reason: "its record is damaged", Event: json.RawMessage("null")}
