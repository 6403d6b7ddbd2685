package multinet

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// fakeIndex gives the same answer for every id.
type fakeIndex struct {
	image  Presence
	hasID  bool
	pushed digest.Digest
}

func (x fakeIndex) Image(context.Context, string) (Presence, error)           { return x.image, nil }
func (x fakeIndex) HasAuthor(context.Context, string) (bool, error)           { return x.hasID, nil }
func (x fakeIndex) HasThread(context.Context, string) (bool, error)           { return x.hasID, nil }
func (x fakeIndex) Unreleased(context.Context, string) (digest.Digest, error) { return x.pushed, nil }

func TestLocate(t *testing.T) {
	t.Parallel()
	const author = "bafkreid…wu6y"
	var (
		d        = digest.FromString("app").String()
		pushed   = fakeIndex{image: Presence{Stored: true}, pushed: digest.Digest(d)}
		pulled   = fakeIndex{image: Presence{Stored: true, Listed: true}}
		released = fakeIndex{image: Presence{Released: true}}
		signed   = fakeIndex{image: Presence{Released: true, Signed: true}}
		knows    = fakeIndex{hasID: true}
		inAcme   = &api.Location{Network: "acme", Target: d}
	)
	type in = [3]fakeIndex // public, acme, beta
	type req = api.LocateRequest
	for name, tt := range map[string]struct {
		req  req
		in   in
		want *api.Location // nil: ambiguous
	}{
		"unknown":         {req{Target: d, Purpose: api.ToSign, Default: ""}, in{}, &api.Location{Target: d}},
		"private release": {req{Target: d, Purpose: api.ToSign, Default: ""}, in{pushed, released}, inAcme},
		"pushed to both":  {req{Target: d, Purpose: api.ToSign, Default: ""}, in{pushed, pushed}, inAcme},
		"pushed name":     {req{Target: "me/app:1", Purpose: api.ToSign, Default: ""}, in{pushed, released}, inAcme},
		"other name":      {req{Target: "me/app:1", Purpose: api.ToSign, Default: ""}, in{released, released}, &api.Location{Target: "me/app:1"}},
		"push not public": {req{Target: d, Purpose: api.ToSign, Default: "acme"}, in{pushed}, &api.Location{Target: d}},
		"public release":  {req{Target: d, Purpose: api.ToSign, Default: "acme"}, in{released, pushed}, &api.Location{Network: "public", Target: d, Also: nil}},
		"tie":             {req{Target: d, Purpose: api.ToSign, Default: "acme"}, in{released, released}, &api.Location{Network: "acme", Target: d, Also: []string{"public"}}},
		"two private":     {req{Target: d, Purpose: api.ToSign, Default: ""}, in{pushed, released, released}, nil},
		"read either":     {req{Target: d, Purpose: api.ToRead, Default: ""}, in{{}, released, released}, &api.Location{Network: "acme", Target: d, Also: []string{"beta"}}},
		"revoke own":      {req{Target: d, Purpose: api.ToRevoke, Default: ""}, in{released, signed}, inAcme},
		"remove copy":     {req{Target: d, Purpose: api.ToRemove, Default: ""}, in{released, pulled}, inAcme},
		"author":          {req{Target: author + "/a", Purpose: api.ToSign, Default: ""}, in{{}, knows}, &api.Location{Network: "acme", Target: author + "/a", Also: nil}},
		"lookalike":       {req{Target: author, Purpose: api.ToRead, Default: ""}, in{knows, knows}, nil},
		"thread":          {req{Target: "k3f9q2", Purpose: api.ToTalk, Default: ""}, in{{}, knows}, &api.Location{Network: "acme", Target: "k3f9q2", Also: nil}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := Locate(t.Context(), []Network{
				{Name: "public", Index: tt.in[0]},
				{Name: "acme", Private: true, Index: tt.in[1]},
				{Name: "beta", Private: true, Index: tt.in[2]},
			}, tt.req)
			if tt.want == nil {
				if !errors.Is(err, api.ErrBadRequest) {
					t.Errorf("got %+v, %v; want a refusal", got, err)
				}
			} else if diff := cmp.Diff(*tt.want, got); diff != "" || err != nil {
				t.Errorf("error %v, -want +got:\n%s", err, diff)
			}
		})
	}
}

// A network that cannot be opened may have the image, so only what is known to be released can be signed.
func TestLocateWithBrokenNetwork(t *testing.T) {
	t.Parallel()
	for p, want := range map[Presence]error{{Stored: true}: io.EOF, {Released: true}: nil} {
		networks := []Network{{Name: "public", Index: fakeIndex{image: p}}, {Name: "acme", Err: io.EOF}}
		req := api.LocateRequest{Target: digest.FromString("app").String(), Purpose: api.ToSign}
		if _, err := Locate(t.Context(), networks, req); !errors.Is(err, want) {
			t.Errorf("%+v: got %v, want %v", p, err, want)
		}
	}
}
