package notify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Content types of notification envelopes. Distribution v2 sends the first and v3 the second, with the same JSON.
const (
	ContentTypeV1 = "application/vnd.docker.distribution.events.v1+json"
	ContentTypeV2 = "application/vnd.docker.distribution.events.v2+json"
)

const (
	// MaxBody is the maximum size in bytes of a notification's request body.
	MaxBody = 8 << 20
	// maxEvents is the maximum number of registry events in one notification request.
	maxEvents = 50_000
	// maxRaw is the maximum number of bytes stored of a quarantined event.
	maxRaw = 16 << 10
)

// Odd is received input that cannot be counted as an event, with the reason.
type Odd struct {
	Raw    []byte // the first 16 KiB of the input
	Reason string
}

func odd(raw []byte, err error) Odd {
	return Odd{Raw: bytes.Clone(raw[:min(len(raw), maxRaw)]), Reason: sanitizeLine(err.Error(), maxText)}
}

// payload is the parsed body of a notification request.
type payload struct {
	events []Event
	odds   []Odd
	// single is set if the request body is not in the envelope format of CNCF Distribution, as with other vendors'
	// webhooks. If such a body yields no events, refused may hold the reason.
	single  bool
	refused error
}

func parsePayload(body []byte) (p payload) {
	var raws []json.RawMessage
	found, cut, err := eachEvent(body, func(raw json.RawMessage) { raws = append(raws, raw) })
	if !found {
		p.single = true
		switch events, hookErr := readHook(body); {
		case hookErr == nil:
			p.events = events
		case errors.Is(hookErr, errPing):
		case errors.Is(hookErr, errUnknownFormat):
			p.refused = fmt.Errorf("%w: %w", err, hookErr)
		default:
			p.refused = hookErr
		}
		if p.refused != nil {
			p.odds = []Odd{odd(body, p.refused)}
		}
		return p
	}
	for _, raw := range raws {
		e, err := unmarshalEvent(raw)
		if err != nil {
			p.odds = append(p.odds, odd(raw, err))
			continue
		}
		p.events = append(p.events, e)
	}
	if err != nil {
		p.odds = append(p.odds, odd(body[min(cut, len(body)):], err))
	}
	return p
}

// eachEvent calls do with each element of an envelope's "events" array, and reports whether it found the array. On
// error, cut is the offset of the unparsed remainder.
func eachEvent(body []byte, do func(json.RawMessage)) (found bool, cut int, err error) {
	d := json.NewDecoder(bytes.NewReader(body))
	if err := expect(d, json.Delim('{')); err != nil {
		return found, 0, fmt.Errorf("the envelope is not a JSON object: %w", err)
	}
	n := 0
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return found, cut, fmt.Errorf("reading the envelope: %w", err)
		}
		if key != "events" {
			var skip json.RawMessage
			if err := d.Decode(&skip); err != nil {
				return found, cut, fmt.Errorf("reading the envelope: %w", err)
			}
			continue
		}
		found = true
		if err := expect(d, json.Delim('[')); err != nil {
			return found, cut, fmt.Errorf("the events are not a list: %w", err)
		}
		for d.More() {
			cut = int(d.InputOffset())
			if n++; n > maxEvents {
				return found, cut, fmt.Errorf("more than %d events in one envelope", maxEvents)
			}
			var raw json.RawMessage
			if err := d.Decode(&raw); err != nil {
				return found, cut, fmt.Errorf("reading event %d: %w", n, err)
			}
			do(raw)
		}
		if err := expect(d, json.Delim(']')); err != nil {
			return found, cut, fmt.Errorf("reading the events: %w", err)
		}
	}
	cut = int(d.InputOffset())
	if err := expect(d, json.Delim('}')); err != nil {
		return found, cut, fmt.Errorf("reading the envelope: %w", err)
	}
	switch _, err := d.Token(); {
	case !found:
		return found, 0, errors.New("the envelope has no events")
	case err == nil, !errors.Is(err, io.EOF):
		return found, cut, errors.New("there is more after the envelope")
	}
	return found, 0, nil
}

func expect(d *json.Decoder, want json.Delim) error {
	switch got, err := d.Token(); {
	case err != nil:
		return err
	case got != want:
		return fmt.Errorf("%v where %v is wanted", got, want)
	}
	return nil
}
