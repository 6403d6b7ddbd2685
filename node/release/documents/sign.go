package documents

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/store"
)

// Signed describes a document, such as a README, that an author attached to an image with a log entry.
type Signed struct {
	Kind     *Kind
	Author   ledger.AuthorID
	Repo     string // the repository for which the author gave it
	Image    digest.Digest
	Entry    uint64 // index of the author's log entry that attaches the document
	Document ledger.Descriptor
}

// maxStatementLookback bounds how many of an author's latest log entries about an image are searched for an attached
// document, such as a README.
const maxStatementLookback = 256

// Of returns the latest unrevoked document of the given kind that author attached to image, or nil.
func (r *Service) Of(kind *Kind, author ledger.AuthorID, image digest.Digest) (*Signed, error) {
	return r.latest(kind, author, image, func(*Signed) bool { return true })
}

// ofRepository is like [Service.Of], but prefers a document that was given for repo. An image can be released in several
// repositories, each with its own README.
func (r *Service) ofRepository(kind *Kind, author ledger.AuthorID, image digest.Digest, repo string) (*Signed, error) {
	s, err := r.latest(kind, author, image, func(s *Signed) bool { return s.Repo == repo })
	if s != nil || err != nil {
		return s, err
	}
	return r.Of(kind, author, image)
}

// latest returns the latest of the unrevoked documents of image for which match is true, or nil.
func (r *Service) latest(
	kind *Kind, author ledger.AuthorID, image digest.Digest, match func(*Signed) bool,
) (*Signed, error) {
	var places []store.EntryAt // the newest last
	err := r.deps.Store.EachAbout(string(image), author, func(at store.EntryAt) bool {
		if places = append(places, at); len(places) >= 2*maxStatementLookback {
			places = append(places[:0], places[maxStatementLookback:]...)
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	for i := len(places) - 1; i >= 0; i-- {
		e, why, err := r.deps.Catalog.EntryAt(places[i])
		if err != nil {
			return nil, err
		}
		if s := signedDocumentOf(e); s != nil && s.Kind == kind && why == "" && match(s) {
			return s, nil
		}
	}
	return nil, nil
}

// ValidateReadme returns an error if text is blank, too long for a README, or not UTF-8 text.
func ValidateReadme(text string) error {
	switch {
	case len(text) > ledger.MaxReadme:
		return fmt.Errorf("%w: the README has %d bytes, the limit is %d", api.ErrBadRequest, len(text), ledger.MaxReadme)
	case !utf8.ValidString(text) || strings.Contains(text, "\x00"):
		return fmt.Errorf("%w: the README is not text in UTF-8", api.ErrBadRequest)
	case strings.TrimSpace(text) == "":
		return fmt.Errorf("%w: the README is empty", api.ErrBadRequest)
	}
	return nil
}

// Plan stores document, and returns the entry that attaches it to image. name is the image's display name.
func (r *Service) Plan(
	ctx context.Context, kind *Kind, image digest.Digest, name string, document []byte,
) (*signing.Pending, error) {
	st := kind.statement(image, name, document)
	s := kind.signed(r.deps.Me.ID, 0, st)
	if err := r.save(ctx, *s, document); err != nil {
		return nil, fmt.Errorf("storing the %s: %w", kind.name, err)
	}
	return &signing.Pending{Statement: st, FindExisting: func() (uint64, bool, error) {
		last, err := r.ofRepository(kind, s.Author, image, s.Repo)
		if err != nil || last == nil {
			return 0, false, err
		}
		return last.Entry, last.Document == *st.Content, nil
	}}, nil
}

// DescribeReadme returns the media type, digest and size of a README, or nil if text is empty.
func DescribeReadme(text string) *api.AttestedContent {
	if text == "" {
		return nil
	}
	return &api.AttestedContent{
		MediaType: ReadmeKind.mediaType,
		Digest:    digest.FromString(text).String(),
		Size:      int64(len(text)),
	}
}
