package tags

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

func TestDecideTag(t *testing.T) {
	t.Parallel()
	denial, deletion := &refusal{}, &refusal{Missing: true}
	for name, c := range map[string]struct {
		facts tagFacts
		want  action
	}{
		"answers":                 {tagFacts{registry: answered, hasImage: true, isPinned: true}, passOn},
		"answers after a refusal": {tagFacts{registry: answered, refusal: denial}, passOn},
		"local problem":           {tagFacts{registry: localFault, hasImage: true}, passOn},

		"helper fails":              {tagFacts{registry: helperFailed, hasImage: true}, serveOld},
		"helper has no login":       {tagFacts{registry: helperFailed, hasImage: true, mayBeLoggedOut: true}, passOn},
		"helper fails, login first": {tagFacts{registry: helperFailed, hasImage: true, mayLogIn: true}, passOn},
		"helper fails, was refused": {tagFacts{registry: helperFailed, hasImage: true, refusal: denial}, repeatRefusal},

		"down":                 {tagFacts{registry: down, hasImage: true, mayLogIn: true}, serveOld},
		"down, unknown tag":    {tagFacts{registry: down}, passOn},
		"limited":              {tagFacts{registry: limited, hasImage: true}, serveOld},
		"limited, login first": {tagFacts{registry: limited, hasImage: true, mayLogIn: true}, passOn},

		"rejects all":          {tagFacts{registry: rejecting, hasImage: true, rejectingFor: 24 * time.Hour}, serveOld},
		"rejects too long":     {tagFacts{registry: rejecting, hasImage: true, rejectingFor: 25 * time.Hour}, passOn},
		"rejects, login first": {tagFacts{registry: rejecting, hasImage: true, mayLogIn: true}, passOn},

		"refuses":          {tagFacts{registry: refused, hasImage: true, isPinned: true}, passOn},
		"refused, down":    {tagFacts{registry: down, hasImage: true, isPinned: true, refusal: denial}, repeatRefusal},
		"refused, rejects": {tagFacts{registry: rejecting, hasImage: true, refusal: denial}, repeatRefusal},

		"mirror lacks it":     {tagFacts{registry: missing, isFromMirror: true, hasImage: true}, serveOld},
		"mirror never had it": {tagFacts{registry: missing, isFromMirror: true}, passOn},
		"mirror refused it":   {tagFacts{registry: missing, isFromMirror: true, hasImage: true, refusal: denial}, passOn},

		"deleted":           {tagFacts{registry: missing, hasImage: true}, passOn},
		"deleted, down":     {tagFacts{registry: down, hasImage: true, refusal: deletion}, repeatRefusal},
		"deleted pin":       {tagFacts{registry: missing, hasImage: true, isPinned: true}, servePinned},
		"deleted pin, down": {tagFacts{registry: down, hasImage: true, isPinned: true, refusal: deletion}, servePinned},
		"forbidden pin":     {tagFacts{registry: missing, hasImage: true, isPinned: true, refusal: denial}, passOn},
	} {
		if got := decideTag(c.facts); got != c.want {
			t.Errorf("%s: got action %d, want %d", name, got, c.want)
		}
	}
}

func TestOutcomeOf(t *testing.T) {
	t.Parallel()
	status := func(code int, form response.Form, err error) error {
		return api.UpstreamError(&response.Error{Status: code, Form: form, Err: err})
	}
	for want, errs := range map[outcome][]error{
		answered:     {nil},
		localFault:   {api.ErrNoSpace, api.ErrStorageQuota, syscall.EIO, api.UpstreamError(syscall.EMFILE)},
		limited:      {&upstream.RateError{}},
		helperFailed: {api.UpstreamError(errors.Join(login.ErrHelperFailed, api.ErrRegistryDenied))},
		down: {
			&upstream.RateError{Busy: true}, ErrRegistrySilent, api.ErrPrivateAddress,
			status(403, response.Page, api.ErrRegistryDenied), status(404, response.Page, api.ErrRegistryNotFound),
			status(404, response.Text, api.ErrRegistryNotFound), status(500, response.JSON, api.ErrRegistryUnreachable),
		},
		refused: {status(403, response.JSON, api.ErrRegistryDenied), status(412, response.Page, api.ErrRegistryDenied)},
		missing: {status(404, response.JSON, api.ErrRegistryNotFound), status(404, response.Empty, api.ErrRegistryNotFound)},
	} {
		for _, err := range errs {
			if got := outcomeOf(err); got != want {
				t.Errorf("%v: got outcome %d, want %d", err, got, want)
			}
		}
	}
}
