package ledger

import (
	"bytes"
	"errors"
	"strings"
	"time"
)

// SharePredicate is the predicate type of an Attest that records which image an upstream registry's tag pointed to on
// a given day, and offers that image to peers. It is not an endorsement. Programs that do not know the type treat it
// as a generic attestation. The predicate holds the registry, the tag's index if the image is one of its platforms,
// and the members of a release in their usual order, with created set to the day:
//
//	{"registry":"docker.io","index":{…},"repo":"library/postgres","tag":"17","image":{…},"size":…,
//	 "infohash":"…","torrents":{…},…,"created":"2026-12-21T00:00:00Z"}
const SharePredicate = "https://github.com/dockchains/dockchain/share/v1"

const maxRegistry = 255

// Share records which image a tag in an upstream registry pointed to on a given day.
type Share struct {
	Registry string      // host or host:port; docker.io for Docker Hub
	Index    *Descriptor // the tag's multi-platform index, if Image is one of its platforms
	Release              // the image; Repo is its upstream name, Created the day the tag pointed to it
}

// Root returns the descriptor that the tag pointed to: Index if it is set, and otherwise Image.
func (s *Share) Root() Descriptor {
	if s.Index != nil {
		return *s.Index
	}
	return s.Image
}

// Name returns the image's name in its upstream registry, in the form HOST/REPO:TAG.
func (s *Share) Name() string { return s.Registry + "/" + s.Repo + ":" + s.Tag }

// Attest encodes the share as a log statement.
func (s *Share) Attest() (*Attest, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	b := appendString([]byte(`{"registry":`), s.Registry)
	if s.Index != nil {
		b = s.Index.append(append(b, `,"index":`...))
	}
	return &Attest{Name: s.attestName(), Subject: s.Root().Digest, PredicateType: SharePredicate, Predicate: append(s.appendFields(b), '}')}, nil
}

func (s *Share) attestName() string {
	name := s.Name()
	return name[max(len(name)-MaxTitle, 0):]
}

func (s *Share) check() error {
	if !isRegistry(s.Registry) {
		return checkField(false, "registry %q: use a host, or host:port, in lower-case letters", clip(s.Registry))
	}
	if !s.Created.Equal(s.Created.UTC().Truncate(24 * time.Hour)) {
		return checkField(false, "the date of a share must be midnight UTC: %s", s.Created.Format(timeLayout))
	}
	if s.Index != nil {
		if err := s.Index.check("index"); err != nil {
			return err
		}
	}
	return s.Check()
}

// isRegistry reports whether s is a registry host. As in Docker, it must have a dot or a port, or be "localhost".
func isRegistry(s string) bool {
	return len(s) <= maxRegistry && (s == "localhost" || strings.ContainsAny(s, ".:")) &&
		allBytes(s, func(c byte) bool { return isLower(c) || strings.IndexByte(".-:[]", c) >= 0 })
}

var errNoShare = errors.New("it shares no image")

// ShareIn decodes the Share in a. It accepts only the exact encoding of [Share.Attest].
func ShareIn(a *Attest) (*Share, error) {
	if a.PredicateType != SharePredicate || a.Content != nil {
		return nil, errNoShare
	}
	s := &Share{}
	r := &jsonReader{all: a.Predicate, text: string(a.Predicate)}
	r.lit(`{"registry":`)
	s.Registry = r.str(maxRegistry)
	if r.opt(`,"index":`) {
		d := r.descriptor()
		s.Index = &d
	}
	r.release(&s.Release)
	r.lit("}")
	if r.end() != nil {
		return nil, errNoShare
	}
	again, err := s.Attest()
	if err != nil || again.Name != a.Name || again.Subject != a.Subject || !bytes.Equal(again.Predicate, a.Predicate) {
		return nil, errNoShare
	}
	return s, nil
}
