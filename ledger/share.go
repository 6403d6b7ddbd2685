package ledger

import (
	"bytes"
	"errors"
	"strings"
	"time"
)

// SharePredicate is the type of the Attest by which an author says what a tag of another
// registry was on a day, and gives that image to whoever wants it. It speaks for nothing else
// about the image. Whoever does not know the type takes it for another predicate. It is a
// registry, the index that the tag was, if the image is one platform of it, and the members
// of a release, in their order, of which created is the day:
//
//	{"registry":"docker.io","index":{…},"repo":"library/postgres","tag":"17","image":{…},"size":…,"infohash":"…","torrents":{…},…,"created":"2026-12-21T00:00:00Z"}
const SharePredicate = "https://github.com/dockchains/dockchain/share/v1"

const maxRegistry = 255

// Share is what a tag of another registry was on a day.
type Share struct {
	Registry string      // its host, or host:port; docker.io for Docker Hub
	Index    *Descriptor // what the tag was, where Image is one platform of it
	Release              // of it, Repo is the name in that registry and Created the day
}

// Root is what the tag was.
func (s *Share) Root() Descriptor {
	if s.Index != nil {
		return *s.Index
	}
	return s.Image
}

// Name is HOST/REPO:TAG.
func (s *Share) Name() string { return s.Registry + "/" + s.Repo + ":" + s.Tag }

// Attest is the statement that says so in a log.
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
		return checkField(false, "the day that an image was seen has no time: %s", s.Created.Format(timeLayout))
	}
	if s.Index != nil {
		if err := s.Index.check("index"); err != nil {
			return err
		}
	}
	return s.Check()
}

// isRegistry wants a dot or a port, or localhost, as Docker does: else it is part of a name.
func isRegistry(s string) bool {
	return len(s) <= maxRegistry && (s == "localhost" || strings.ContainsAny(s, ".:")) &&
		allBytes(s, func(c byte) bool { return isLower(c) || strings.IndexByte(".-:[]", c) >= 0 })
}

var errNoShare = errors.New("it shares no image")

// ShareIn reads what Attest wrote, and nothing that can be read in another way.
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
