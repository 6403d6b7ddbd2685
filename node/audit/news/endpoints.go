package news

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/forward"
)

// A sender delivers messages to one endpoint. Send retries, and fails only when the context is done.
type sender interface {
	Send(context.Context, forward.Message) error
	Close()
}

// An endpoint is a webhook that receives news.
type endpoint struct {
	sender sender
	name   string
	next   uint64 // sequence number of the next notification to send
}

// openEndpoints loads, for each webhook, the number of the next notification to send. It deletes the saved numbers of
// webhooks that are no longer configured. A new webhook gets only future notifications, unless its FromStart is set.
func (n *News) openEndpoints() error {
	names := map[string]bool{}
	for _, e := range n.cfg.Endpoints {
		names[e.Name] = true
		ep := &endpoint{name: e.Name, next: n.state.last + 1}
		if e.FromStart {
			ep.next = 1
		}
		known, err := n.state.cursor(e.Name)
		if err != nil {
			return fmt.Errorf("reading the progress of endpoints of the news: %w", err)
		}
		if known > 0 {
			ep.next = known
		} else {
			n.saveCursor(ep)
		}
		if e.Disabled {
			continue
		}
		if ep.sender, err = forward.NewSender(n.sources.Sending, "news", e); err != nil {
			return fmt.Errorf("endpoint %q of the news: %w", e.Name, err)
		}
		n.endpoints = append(n.endpoints, ep)
	}
	return n.state.pruneCursors(names)
}

func (n *News) saveCursor(e *endpoint) {
	if err := n.state.setCursor(e.name, e.next); err != nil {
		n.log.Warn("cannot save the progress of an endpoint; after a restart, it gets some news again",
			"endpoint", e.name, "err", err)
	}
}

// deliver sends each notification to webhook e once, until ctx is done. It skips those that the user has read, or that
// no longer apply, by the time they would be sent.
func (n *News) deliver(ctx context.Context, e *endpoint) {
	defer e.sender.Close()
	for ctx.Err() == nil {
		n.mu.Lock()
		came, items := n.changed, slices.Clone(n.current)
		n.mu.Unlock()
		items = slices.DeleteFunc(items, func(i item) bool { return i.number < e.next || i.Read })
		slices.SortFunc(items, func(a, b item) int { return cmp.Compare(a.number, b.number) })
		if len(items) == 0 {
			select {
			case <-ctx.Done():
			case <-came:
			}
			continue
		}
		if e.sender.Send(ctx, items[0].message()) != nil {
			return
		}
		e.next = items[0].number + 1
		n.saveCursor(e)
	}
}

// message converts i to a webhook message.
func (i item) message() forward.Message {
	return forward.Message{
		ID: i.ID, Kind: "news." + i.Kind, Subject: i.Ref, Time: i.Since, Data: i,
		Line: i.Line(), Warning: i.Kind == api.NewsRevoked || i.Kind == api.NewsFrozen,
	}
}

// cursor returns the sequence number of the next notification to send to the named webhook, or 0 for a new webhook.
func (k *stateStore) cursor(name string) (next uint64, err error) {
	err = k.bucket.View(func(tx kv.Txn) error {
		b, err := tx.Get(cursorKey + name)
		if err == nil {
			next, _ = strconv.ParseUint(string(b), 10, 64) // a corrupt cursor counts as a new endpoint
		}
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		err = nil
	}
	return next, err
}

func (k *stateStore) setCursor(name string, next uint64) error {
	return k.bucket.Update(func(tx kv.Txn) error { return tx.Set(cursorKey+name, strconv.AppendUint(nil, next, 10)) })
}

// pruneCursors deletes the saved delivery positions of webhooks. The argument holds the names of those to keep.
func (k *stateStore) pruneCursors(but map[string]bool) error {
	var gone []string
	err := k.bucket.View(func(tx kv.Txn) error {
		for name := range kv.Keys(tx, cursorKey, "") {
			if !but[name] {
				gone = append(gone, name)
			}
		}
		return tx.Err()
	})
	if err != nil || len(gone) == 0 {
		return err
	}
	return k.bucket.Update(func(tx kv.Txn) error {
		var errs []error
		for _, name := range gone {
			errs = append(errs, tx.Delete(cursorKey+name))
		}
		return errors.Join(errs...)
	})
}
