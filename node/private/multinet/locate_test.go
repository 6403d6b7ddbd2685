package multinet

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api/errdefs"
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
		inAcme   = &Location{Network: "acme", Target: d}
	)
	type in = [3]fakeIndex // public, acme, beta
	type req = LocateRequest
	for name, tt := range map[string]struct {
		req  req
		in   in
		want *Location // nil: ambiguous
	}{
		"unknown":         {req{d, ToSign, ""}, in{}, &Location{Target: d}},
		"private release": {req{d, ToSign, ""}, in{pushed, released}, inAcme},
		"pushed to both":  {req{d, ToSign, ""}, in{pushed, pushed}, inAcme},
		"pushed name":     {req{"me/app:1", ToSign, ""}, in{pushed, released}, inAcme},
		"other name":      {req{"me/app:1", ToSign, ""}, in{released, released}, &Location{Target: "me/app:1"}},
		"push not public": {req{d, ToSign, "acme"}, in{pushed}, &Location{Target: d}},
		"public release":  {req{d, ToSign, "acme"}, in{released, pushed}, &Location{"public", d, nil}},
		"tie":             {req{d, ToSign, "acme"}, in{released, released}, &Location{"acme", d, []string{"public"}}},
		"two private":     {req{d, ToSign, ""}, in{pushed, released, released}, nil},
		"read either":     {req{d, ToRead, ""}, in{{}, released, released}, &Location{"acme", d, []string{"beta"}}},
		"revoke own":      {req{d, ToRevoke, ""}, in{released, signed}, inAcme},
		"remove copy":     {req{d, ToRemove, ""}, in{released, pulled}, inAcme},
		"author":          {req{author + "/a", ToSign, ""}, in{{}, knows}, &Location{"acme", author + "/a", nil}},
		"lookalike":       {req{author, ToRead, ""}, in{knows, knows}, nil},
		"thread":          {req{"k3f9q2", ToTalk, ""}, in{{}, knows}, &Location{"acme", "k3f9q2", nil}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := Locate(t.Context(), []Network{
				{Name: "public", Index: tt.in[0]},
				{Name: "acme", Private: true, Index: tt.in[1]},
				{Name: "beta", Private: true, Index: tt.in[2]},
			}, tt.req)
			if tt.want == nil {
				if !errors.Is(err, errdefs.ErrBadRequest) {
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
		req := LocateRequest{Target: digest.FromString("app").String(), Purpose: ToSign}
		if _, err := Locate(t.Context(), networks, req); !errors.Is(err, want) {
			t.Errorf("%+v: got %v, want %v", p, err, want)
		}
	}
}
