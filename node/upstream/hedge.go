package upstream

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/dockchains/dockchain/node/upstream/login"
)

const (
	// A request that is silent for hedgeDelay is sent again. A host that is known to start blobs slowly gets up to
	// maxHedgeDelay, because each attempt may cost a mirror a whole download.
	hedgeDelay, maxHedgeDelay = 3 * time.Second, 30 * time.Second
	// hedgeBackoff multiplies the delay before the third silent attempt. It then grows fourfold.
	hedgeBackoff = 10
	// slowStartMemory is how long a host's slow start counts.
	slowStartMemory = 10 * time.Minute
	// documentPrefetch is how much of a manifest, token or list must arrive for its request to count as answered.
	documentPrefetch = 64 << 10
)

// An attempt is the result of sending a request for the nth time, counted from 0.
type attempt struct {
	n   int
	res *http.Response
	err error
}

// hedge sends req, and sends it again while it is silent, so that one lost request does not block all clients that
// share it. The first attempt continues, because the registry may be scanning the blob. The first answer wins.
func (v *request) hedge(req *http.Request, send login.Send) (*http.Response, error) {
	results := make(chan attempt)
	pending := map[int]context.CancelFunc{}
	defer func() {
		for _, cancel := range pending {
			cancel()
		}
		for range pending {
			discard((<-results).res)
		}
	}()
	sent := 0
	start := func() {
		ctx, cancel := context.WithCancel(req.Context())
		n := sent
		pending[n], sent = cancel, sent+1
		go func() {
			res, err := v.awaitAnswer(req.Clone(ctx), send)
			results <- attempt{n, res, err}
		}()
	}

	began, delay := time.Now(), v.hedgeDelay()
	timer := time.NewTimer(delay)
	defer timer.Stop()
	for start(); ; {
		select {
		case <-timer.C:
			timer.Reset(delay * hedgeBackoff << (2 * (len(pending) - 1)))
			start()
		case a := <-results:
			cancel := pending[a.n]
			delete(pending, a.n)
			switch {
			case v.isUsedUp(req, a) && time.Since(began) >= 4*hedgeDelay:
				cancel()
				discard(a.res)
				return nil, &bodyError{errUsedUp}
			case len(pending) > 0 && !v.isFinal(req, a):
				cancel()
				discard(a.res)
				timer.Reset(delay << (sent - 2))
			case a.err != nil:
				cancel()
				return nil, a.err
			default:
				if a.n == 0 && sent > 1 {
					v.recordSlowStart(time.Since(began))
				}
				a.res.Body = releasingBody{a.res.Body, cancel}
				return a.res, nil
			}
		}
	}
}

// isFinal reports whether a ends req although other attempts are pending.
func (v *request) isFinal(req *http.Request, a attempt) bool {
	if a.err != nil {
		return a.n == 0 && IsAway(a.err)
	}
	isBusy := isTransient(a.res, nil) || a.res.StatusCode == http.StatusTooManyRequests
	return a.n == 0 || (!isBusy && !v.isUsedUp(req, a))
}

var errUsedUp = errors.New("its storage does not answer, and refuses a second request")

// isUsedUp reports whether a signed address has refused a repeated request. That says nothing about the blob, and only
// the registry can name another address.
func (v *request) isUsedUp(req *http.Request, a attempt) bool {
	isSigned := v.isForBlob() && (req.URL.Host != v.host || req.URL.Path != v.url("").Path)
	return a.n > 0 && a.err == nil && a.res.StatusCode == http.StatusForbidden && isSigned
}

// awaitAnswer sends req, and waits for the start of its content. Some registries send the header long before that.
func (v *request) awaitAnswer(req *http.Request, send login.Send) (_ *http.Response, err error) {
	if req.GetBody != nil {
		if req.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
	res, err := send(req)
	if err != nil || res.StatusCode >= http.StatusMultipleChoices {
		return res, err
	}
	size := int64(documentPrefetch)
	if v.isForBlob() && typeOf(res) != "application/json" { // that is its token
		size = 1
	}
	head, err := io.ReadAll(io.LimitReader(res.Body, size))
	if err != nil {
		_ = res.Body.Close() // it has failed already
		return nil, &bodyError{err}
	}
	res.Body = prefetchedBody{io.MultiReader(bytes.NewReader(head), res.Body), res.Body}
	return res, nil
}

type prefetchedBody struct {
	io.Reader
	io.Closer
}

// A bodyError means that a host has sent a header, but not the content.
type bodyError struct{ error }

func (e *bodyError) Unwrap() error { return e.error }

func (v *request) hedgeDelay() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	delay := hedgeDelay
	if v.ranged != nil { // a download gives up its trial of a second connection sooner than this
		delay += 2 * time.Duration(v.ranged.latency.Load())
	}
	if v.isForBlob() && time.Since(v.slowStartAt) <= slowStartMemory {
		delay = max(delay, 2*v.slowStart)
	}
	return min(delay, maxHedgeDelay)
}

func (v *request) recordSlowStart(took time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.isForBlob() {
		v.slowStart, v.slowStartAt = took, time.Now()
	}
}
