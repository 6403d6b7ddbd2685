package peers

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestDecodersRefuse(t *testing.T) {
	t.Parallel()
	p := authortest.NewAuthor(t).Release(t, "1", authortest.FakeInfohash).Encode()
	one := authortest.NewAuthor(t).ID
	many := Encode(ReleasesResponse{Releases: slicesRepeat(json.RawMessage(p), MaxReleases+1)})
	for _, c := range []struct {
		name   string
		decode func([]byte) error
		in     string
	}{
		{"releases: not JSON", releasesErr, "garbage"},
		{"releases: unknown field", releasesErr, `{"releases":[],"more":1}`},
		{"releases: trailing data", releasesErr, `{"releases":[]}{}`},
		{"releases: white space", releasesErr, `{"releases": []}`},
		{"releases: twice", releasesErr, `{"releases":[],"releases":[]}`},
		{"releases: another case", releasesErr, `{"Releases":[]}`},
		{"releases: too many", releasesErr, string(many)},
		{"releases: not proved", releasesErr, `{"releases":[{}]}`},
		{"frozen: no author", frozenErr, `{"authors":["x"]}`},
		{"frozen: twice", frozenErr, `{"authors":["` + string(one) + `","` + string(one) + `"]}`},
		{"frozen: too many", frozenErr, `{"authors":[` + strings.Repeat(`"x",`, MaxFrozen) + `"x"]}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			if err := c.decode([]byte(c.in)); !errors.Is(err, api.ErrMalformed) {
				t.Errorf("got %v, want ErrGarbage", err)
			}
		})
	}
	if got, err := DecodeReleases(Encode(ReleasesResponse{Releases: []json.RawMessage{p}})); err != nil || len(got) != 1 {
		t.Errorf("a good answer: %v, %v", got, err)
	}
}

func releasesErr(b []byte) error { _, err := DecodeReleases(b); return err }

func frozenErr(b []byte) error { _, err := DecodeFrozen(b, ""); return err }

func slicesRepeat[T any](v T, n int) []T {
	out := make([]T, n)
	for i := range out {
		out[i] = v
	}
	return out
}

func FuzzAnswers(f *testing.F) {
	a := authortest.NewAuthor(f)
	f.Add(Encode(ReleasesResponse{Releases: []json.RawMessage{a.Release(f, "1", authortest.FakeInfohash).Encode()}}))
	f.Add([]byte(`{"releases":null}`))
	f.Add(Encode(FrozenResponse{Authors: []string{string(a.ID)}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if releases, err := DecodeReleases(b); err == nil {
			var a ReleasesResponse
			for _, p := range releases {
				a.Releases = append(a.Releases, p.Encode())
			}
			if len(releases) > MaxReleases || len(releases) > 0 && !bytes.Equal(Encode(a), b) {
				t.Errorf("%d releases accepted, spelled otherwise", len(releases))
			}
		}
		if authors, err := DecodeFrozen(b, ""); err == nil {
			a := FrozenResponse{Authors: []string{}}
			for _, author := range authors {
				a.Authors = append(a.Authors, string(author))
			}
			if len(authors) > MaxFrozen || !slices.IsSorted(authors) || len(authors) > 0 && !bytes.Equal(Encode(a), b) {
				t.Errorf("%d frozen authors accepted, spelled otherwise", len(authors))
			}
		}
	})
}

// Each JSON request has exactly one accepted encoding.
func FuzzSpelling(f *testing.F) {
	f.Add([]byte(`{"infohash":"` + authortest.FakeInfohash + `"}`))
	f.Add([]byte(`{"author":"x","repo":"a<b","tag":"1"}`))
	f.Add([]byte(`{"author":"x","from":3,"to":18446744073709551615}`))
	f.Add([]byte(`{"after":""}`))
	f.Add([]byte(`{"digest":"sha256:00"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, v := range []any{
			&ReleasesRequest{}, &ReleaseRequest{}, &InfoRequest{}, &HeadRequest{}, &GrowthRequest{}, &FrozenRequest{}, &EvidenceRequest{}, &BlobRequest{},
		} {
			err := DecodeStrict(b, v)
			if err == nil && !bytes.Equal(Encode(v), b) {
				t.Errorf("%T takes %q and spells it %q", v, b, Encode(v))
			}
			if err != nil && !errors.Is(err, api.ErrMalformed) {
				t.Errorf("%T: %v is not ErrGarbage", v, err)
			}
		}
	})
}
