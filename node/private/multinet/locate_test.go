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
		"unknown":         {req{d, api.ToSign, ""}, in{}, &api.Location{Target: d}},
		"private release": {req{d, api.ToSign, ""}, in{pushed, released}, inAcme},
		"pushed to both":  {req{d, api.ToSign, ""}, in{pushed, pushed}, inAcme},
		"pushed name":     {req{"me/app:1", api.ToSign, ""}, in{pushed, released}, inAcme},
		"other name":      {req{"me/app:1", api.ToSign, ""}, in{released, released}, &api.Location{Target: "me/app:1"}},
		"push not public": {req{d, api.ToSign, "acme"}, in{pushed}, &api.Location{Target: d}},
		"public release":  {req{d, api.ToSign, "acme"}, in{released, pushed}, &api.Location{"public", d, nil}},
		"tie":             {req{d, api.ToSign, "acme"}, in{released, released}, &api.Location{"acme", d, []string{"public"}}},
		"two private":     {req{d, api.ToSign, ""}, in{pushed, released, released}, nil},
		"read either":     {req{d, api.ToRead, ""}, in{{}, released, released}, &api.Location{"acme", d, []string{"beta"}}},
		"revoke own":      {req{d, api.ToRevoke, ""}, in{released, signed}, inAcme},
		"remove copy":     {req{d, api.ToRemove, ""}, in{released, pulled}, inAcme},
		"author":          {req{author + "/a", api.ToSign, ""}, in{{}, knows}, &api.Location{"acme", author + "/a", nil}},
		"lookalike":       {req{author, api.ToRead, ""}, in{knows, knows}, nil},
		"thread":          {req{"k3f9q2", api.ToTalk, ""}, in{{}, knows}, &api.Location{"acme", "k3f9q2", nil}},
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
