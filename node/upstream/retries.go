package upstream

import (
	"context"
	"errors"
	"io"
	"net/http"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// doWithRetry sends the request, waiting out short rate limits and retrying transient errors, unless the context comes
// from Promptly, or the client from WithoutRetries.
func (v *request) doWithRetry() (*http.Response, error) {
	if v.policy.skipsRetries {
		return v.trySchemes()
	}
	deadline := v.c.cfg.Now().Add(maxInlineWait)
	if IsPrompt(v.ctx) {
		deadline = v.c.cfg.Now()
	}
	tracksLimits := v.client == nil || v.ranged != nil // a client's login has its own
	var failingFor time.Duration
	for isFirst := true; ; isFirst = false {
		if tracksLimits {
			if err := v.awaitRateLimit(deadline, isFirst); err != nil {
				return nil, err
			}
		}
		sentAt := v.c.cfg.Now()
		res, err := v.trySchemes()
		said := res
		if te, ok := errors.AsType[*login.TokenError](err); ok {
			said = te.Response
		}
		if said != nil && tracksLimits {
			if isLimited := v.updateLimits(said, sentAt); isLimited {
				discard(res)
				continue
			}
		}
		if failingFor > 0 {
			failingFor += v.c.cfg.Now().Sub(sentAt)
		}
		pause, mayRetry := retry.Within(retry.RequestBudget, failingFor)
		if !mayRetry || IsPrompt(v.ctx) || v.ctx.Err() != nil || !isTransient(said, err) {
			return res, err
		}
		discard(res)
		if !v.c.pause(v.ctx, pause) {
			return nil, context.Cause(v.ctx)
		}
		failingFor += pause
	}
}

// isTransient reports whether the same request may succeed a moment later.
func isTransient(res *http.Response, err error) bool {
	if res == nil {
		_, isCut := errors.AsType[*bodyError](err)
		return (isCut && !IsAway(err)) ||
			errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
	}
	switch res.StatusCode {
	case http.StatusNotImplemented, http.StatusLoopDetected:
		return false
	}
	return res.StatusCode >= http.StatusInternalServerError || res.StatusCode == http.StatusRequestTimeout
}
