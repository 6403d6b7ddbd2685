package forward

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// Message is a notification that a [Sender] delivers, as opposed to a journal entry.
type Message struct {
	// ID identifies the message and stays the same across retries.
	ID string
	// Kind is the suffix of the event type: "news.revoked" yields com.github.dockchains.news.revoked.
	Kind    string
	Subject string
	Time    time.Time
	Data    any    // payload, encoded as JSON
	Line    string // one-line text form of the message
	Warning bool   // the severity is warning, not info
}

// Sender delivers messages to one endpoint, with the same signing and retries as a [Service]. The caller is
// responsible for queueing. A Sender is not safe for concurrent use.
type Sender struct {
	service  *Service
	endpoint *endpoint
	about    string
}

// NewSender returns a Sender for the endpoint e. about names the topic, such as "news". cfg.Journal, cfg.Endpoints and
// cfg.Places are ignored.
func NewSender(cfg Config, about string, e Endpoint) (*Sender, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	s := &Service{cfg: cfg, log: cfg.Log.With("component", about)}
	ep, err := s.newEndpoint(e.withDefaults())
	return &Sender{service: s, endpoint: ep, about: about}, err
}

// Close closes the sender's idle connections.
func (s *Sender) Close() { s.endpoint.client.CloseIdleConnections() }

// Send delivers m, retrying until the endpoint accepts or refuses it, or ctx is done.
// A refusal is logged, and is not an error.
func (s *Sender) Send(ctx context.Context, m Message) error {
	ep := s.endpoint
	for failures := 1; ; failures++ {
		err := s.post(ctx, m)
		if errors.Is(err, errNoBatches) && ep.disableBatching() {
			err = s.post(ctx, m)
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, errRefused):
			s.service.log.Warn("an endpoint does not accept a message, which is left out",
				"endpoint", ep.Name, "id", m.ID, "err", err)
			return nil
		case failures == 1 || failures == ep.Threshold:
			s.service.log.Warn("cannot reach an endpoint; it gets everything later",
				"endpoint", ep.Name, "failures", failures, "err", err)
		}
		retry.Sleep(ctx, ep.retryDelay(failures, err))
	}
}

func (s *Sender) post(ctx context.Context, m Message) error {
	ep, cfg := s.endpoint, s.service.cfg
	if ep.Format == Text {
		return s.service.postBody(ctx, ep, "text/plain; charset=utf-8", []byte(m.Line+"\n"))
	}
	source := cfg.Source + "/" + s.about
	f, entry := ep.format, any(cloudEventOf[any]{
		SpecVersion: "1.0", ID: m.ID, Source: source, Type: typePrefix + m.Kind, Subject: m.Subject,
		Time: m.Time, Host: cfg.Host, DataContentType: "application/json", Data: m.Data,
	})
	if ep.Format == OTLP {
		o := otlp{source: source, host: cfg.Host, version: cfg.Version, now: cfg.Now, scope: s.about}
		f, entry = o, o.message(m)
	}
	raw, err := json.Marshal(entry)
	if err != nil {
		return fmt.Errorf("writing a message: %w", err)
	}
	body, err := json.Marshal(f.body([]json.RawMessage{raw}))
	if err != nil {
		return fmt.Errorf("writing a message: %w", err)
	}
	return s.service.postBody(ctx, ep, f.contentType(), body)
}

// message converts m to an OTLP log record.
func (o otlp) message(m Message) any {
	level, text := levelInfo, "INFO"
	if m.Warning {
		level, text = levelWarn, "WARN"
	}
	a := attributes{}
	a.text("log.record.uid", m.ID)
	a.text("dockchain.kind", m.Kind)
	a.text("container.image.name", m.Subject)
	return logRecord{
		Time: nanos(m.Time), Observed: nanos(o.now()), Severity: level, Level: text,
		Body: textValue(m.Line), Attributes: a, EventName: "dockchain." + m.Kind,
	}
}
