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

// Handler takes envelopes that registries post, and the notifications of other services.
// It answers 200 once all of an envelope is durable, whatever is in it: whoever sent an
// event that is odd would send it again for ever if it were refused, and nothing after it.
// A notification of another service of which nothing is counted gets 422 and the reason.
// Who shows another token than this one (where there is one), as a bearer token or as the
// password in the URL, gets 401, a body over MaxBody 413, another method 405, and while
// nothing can be written everybody 503. OPTIONS answers the handshake of web hooks.
func (s *Service) Handler(token string) http.Handler {
	want := sha256.Sum256([]byte(token))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if r.Method == http.MethodOptions {
			handleHandshake(w, r)
			return
		}
		scheme, given, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		_, password, basic := r.BasicAuth() // services that take no header take https://any:TOKEN@HOST/events
		if basic {
			given = password
		}
		got := sha256.Sum256([]byte(strings.TrimSpace(given)))
		if token != "" && (!basic && !strings.EqualFold(scheme, "Bearer") || subtle.ConstantTimeCompare(got[:], want[:]) != 1) {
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

// Receive takes an envelope in, and returns when it is durable. It fails only when
// nothing can be written.
func (s *Service) Receive(body []byte) error {
	_, err := s.ingest(body)
	return err
}

// ingest is Receive, and tells why nothing is counted of what is no envelope.
func (s *Service) ingest(body []byte) (refused, err error) {
	p := parsePayload(body)
	j := &job{odds: p.odds}
	now := s.cfg.Now()
	for _, e := range p.events {
		if p.single && e.ID == "" && e.Timestamp.IsZero() {
			e.ID = "received " + rand.Text() // Quay says the same of each push of a tag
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
