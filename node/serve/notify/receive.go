package notify

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"io"
	"net/http"
	"strings"
)

// Handler returns the HTTP handler for registry notifications. It responds 200 once an envelope is durable, even if
// events are malformed, because a rejected sender would retry forever and send nothing else. Other webhook formats get
// 422 with the reason if nothing can be counted.
//
// A non-empty token must be presented as a bearer token or basic-auth password, or the status is 401. A body over
// MaxBody gets 413, a wrong method 405, and a storage failure 503. OPTIONS serves the CloudEvents handshake.
func (s *Service) Handler(token string) http.Handler {
	want := sha256.Sum256([]byte(token))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if r.Method == http.MethodOptions {
			handleHandshake(w, r)
			return
		}
		scheme, given, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		_, password, basic := r.BasicAuth() // senders without custom headers use https://any:TOKEN@HOST/events
		if basic {
			given = password
		}
		got := sha256.Sum256([]byte(strings.TrimSpace(given)))
		if token != "" && ((!basic && !strings.EqualFold(scheme, "Bearer")) || subtle.ConstantTimeCompare(got[:], want[:]) != 1) {
			w.Header().Set("WWW-Authenticate", `Bearer realm="dockchain events"`)
			http.Error(w, "the token for events is missing or wrong", http.StatusUnauthorized)
			return
		}
		if r.Method != http.MethodPost {
			w.Header().Set("Allow", http.MethodPost)
			http.Error(w, "send envelopes with POST", http.StatusMethodNotAllowed)
			return
		}
		s.receive(w, r)
	})
}

func (s *Service) receive(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength > MaxBody {
		http.Error(w, "the envelope is too large", http.StatusRequestEntityTooLarge)
		return
	}
	room := r.ContentLength
	if room < 0 {
		room = MaxBody
	}
	if err := s.bodies.Acquire(r.Context(), room+1); err != nil {
		http.Error(w, "too many envelopes at once", http.StatusServiceUnavailable)
		return
	}
	defer s.bodies.Release(room + 1)
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxBody))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		http.Error(w, "the envelope is too large", http.StatusRequestEntityTooLarge)
		return
	case err != nil: // the sender went away, or was too slow
		http.Error(w, "the envelope was cut short", http.StatusRequestTimeout)
		return
	}
	if code := validationCode(body); code != "" {
		writeValidation(w, code)
		return
	}
	refused, err := s.ingest(body)
	if err != nil {
		s.log.Warn("cannot save an envelope", "err", err)
		w.Header().Set("Retry-After", "5")
		http.Error(w, "nothing can be saved now", http.StatusServiceUnavailable)
		return
	}
	if mediaType, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";"); refused != nil && mediaType != ContentTypeV1 && mediaType != ContentTypeV2 {
		http.Error(w, "this notification is not counted: "+sanitizeLine(refused.Error(), maxText), http.StatusUnprocessableEntity)
		return
	}
	w.WriteHeader(http.StatusOK)
}

// Receive durably records the events in a notification body. It fails only on a storage error.
func (s *Service) Receive(body []byte) error {
	_, err := s.ingest(body)
	return err
}

// ingest durably records the events in a notification body. err is a storage error. refused says why a body that is
// not in CNCF Distribution's envelope format, such as another vendor's webhook, yielded no events.
func (s *Service) ingest(body []byte) (refused, err error) {
	p := parsePayload(body)
	j := &job{odds: p.odds}
	now := s.cfg.Now()
	for _, e := range p.events {
		if p.single && e.ID == "" && e.Timestamp.IsZero() {
			e.ID = "received " + rand.Text() // Quay's payload is identical for every push of a tag
		}
		j.items = append(j.items, item{event: e, received: now})
	}
	if err := s.commit(j); err != nil {
		s.counts.failed.Add(int64(len(p.events) + len(p.odds)))
		return nil, err
	}
	s.counts.received.Add(int64(len(p.events) + len(p.odds)))
	return p.refused, nil
}
