package authorlog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	defaultEntries = 25
	maxEntries     = 100
)

// CheckedProof holds the facts that a verified proof establishes.
type CheckedProof struct {
	Kind     string       `json:"kind"`
	Ref      string       `json:"ref,omitempty"` // name of the released image; set only if the entry is a release
	Digest   string       `json:"digest,omitempty"`
	Infohash string       `json:"infohash,omitempty"`
	Entry    api.LogEntry `json:"entry"`
	Origin   string       `json:"origin"` // the log's identifier, taken from the proof's checkpoint
	Size     uint64       `json:"size"`
	Root     string       `json:"root"`
	// Witnesses are the witnesses in your policy who cosigned the checkpoint.
	Witnesses []CheckedWitness `json:"witnesses,omitempty"`
	Dates     []api.Date       `json:"dates,omitempty"`     // verified timestamps of the proven entry, earliest first
	NotDated  []string         `json:"not_dated,omitempty"` // why timestamps in the proof were rejected
}

// Log returns a range of entries of an author's log. It retries if the log's history is replaced during the read.
func (r *Reader) Log(ctx context.Context, req api.LogRequest) (api.Log, error) {
	for {
		author, head, err := r.LogOf(req.Author)
		if err != nil {
			return api.Log{}, err
		}
		out, err := r.entriesOf(ctx, author, head, req)
		r.deps.Dates.describe(author, out.Entries)
		if replaced, rerr := r.wasReplaced(author, head); !replaced {
			return out, errors.Join(err, rerr)
		}
	}
}

// wasReplaced reports whether author's log no longer extends head, as can happen after a key recovery.
func (r *Reader) wasReplaced(author ledger.AuthorID, head ledger.Head) (bool, error) {
	now, err := r.deps.Ledger.Head(author)
	if err != nil || now.Size == head.Size {
		return err == nil && now.Root != head.Root, err
	}
	if now.Size < head.Size {
		return true, nil
	}
	root, err := r.deps.Ledger.RootAt(author, head.Size)
	return err == nil && root != head.Root, err
}

func (r *Reader) entriesOf(ctx context.Context, author ledger.AuthorID, head ledger.Head, req api.LogRequest) (_ api.Log, err error) {
	out := api.Log{Author: string(author), Size: head.Size, Root: head.Root.String(), Entries: []api.LogEntry{}}
	out.Behind = r.deps.Catalog.Behind(author)
	if out.Frozen, err = r.FrozenReason(author); err != nil {
		return api.Log{}, err
	}
	limit := uint64(defaultEntries)
	if req.Limit > 0 {
		limit = uint64(min(req.Limit, maxEntries))
	}
	from := head.Size - min(limit, head.Size)
	if req.From != nil {
		from = min(*req.From, head.Size)
	}
	to := min(head.Size, from+limit)
	for from < to {
		leaves, err := r.deps.Ledger.Range(ctx, author, from, to, peers.MaxPage)
		if err != nil {
			return api.Log{}, err
		}
		for _, leaf := range leaves {
			e, err := ledger.DecodeEntry(author, from, leaf)
			if err != nil {
				return api.Log{}, err
			}
			entry, err := EntryOf(e)
			if err != nil {
				return api.Log{}, err
			}
			entry.Statement = nil
			out.Entries = append(out.Entries, entry)
			from++
		}
	}
	return out, nil
}

// LogEntry reads one entry of an author's log.
func (r *Reader) LogEntry(ctx context.Context, name string, index uint64) (api.LogEntry, error) {
	author, head, err := r.LogOf(name)
	if err != nil {
		return api.LogEntry{}, err
	}
	if index >= head.Size {
		return api.LogEntry{}, fmt.Errorf("%w: the log of %s has %d entries here, the last is %d", api.ErrNotFound, name, head.Size, head.Size-1)
	}
	leaves, err := r.deps.Ledger.Leaves(author, index, index+1)
	if err != nil {
		return api.LogEntry{}, err
	}
	e, err := ledger.DecodeEntry(author, index, leaves[0])
	if err != nil {
		return api.LogEntry{}, err
	}
	return EntryOf(e)
}

func checkedProof(kind string, e *ledger.Entry, c ledger.Checkpoint) (CheckedProof, error) {
	entry, err := EntryOf(e)
	if err != nil {
		return CheckedProof{}, err
	}
	out := CheckedProof{Kind: kind, Entry: entry, Origin: c.Origin, Size: c.Size, Root: c.Root.String()}
	if r := e.Release; r != nil {
		out.Ref, out.Digest, out.Infohash = r.Name(e.Author), r.Image.Digest.String(), r.Infohash
	}
	return out, nil
}

// ExportLog writes a log as C2SP tiles to the local directory dir, or updates an earlier export there.
func (r *Reader) ExportLog(ctx context.Context, name, dir string) (api.ExportedLog, error) {
	author, head, err := r.LogOf(name)
	if err != nil {
		return api.ExportedLog{}, err
	}
	if !filepath.IsAbs(dir) {
		return api.ExportedLog{}, fmt.Errorf("%w: %q is not an absolute path", api.ErrBadRequest, dir)
	}
	if err := tiles.Export(ctx, tiles.Of(snapshot{r.deps.Ledger, head}, author), dir); err != nil {
		return api.ExportedLog{}, api.SpaceError(err)
	}
	return api.ExportedLog{Author: string(author), Dir: dir, Size: head.Size}, nil
}

// snapshot is a ledger pinned to one head, so that an export ignores entries that arrive while it runs.
type snapshot struct {
	*ledger.Ledger
	head ledger.Head
}

func (s snapshot) Head(ledger.AuthorID) (ledger.Head, error) { return s.head, nil }

// LogOf resolves an author name and returns the head of its log. If a quota refused the log, it returns that error.
func (r *Reader) LogOf(name string) (ledger.AuthorID, ledger.Head, error) {
	author, err := r.deps.Catalog.ResolveAuthor(name)
	if err != nil {
		return "", ledger.Head{}, err
	}
	head, err := r.deps.Ledger.Head(author)
	if errors.Is(err, ledger.ErrUnknownAuthor) {
		if why := r.deps.Quotas.RefusalReason(author); why != nil {
			return author, head, why
		}
	}
	return author, head, api.WrapNotFound(err)
}

// FrozenReason returns why this node has stopped accepting entries for the author's log, such as a proven fork. It
// returns "" if the log is not frozen.
func (r *Reader) FrozenReason(author ledger.AuthorID) (string, error) {
	fault, err := r.deps.Ledger.Fault(author)
	if errors.Is(err, ledger.ErrNotFound) {
		return "", nil
	}
	return fault.Kind, err
}

// EntryOf converts a decoded ledger entry to its API form.
func EntryOf(e *ledger.Entry) (api.LogEntry, error) {
	var envelope struct {
		Payload    []byte `json:"payload"`
		Signatures []struct {
			KeyID string `json:"keyid"`
		} `json:"signatures"`
	}
	if err := json.Unmarshal(e.Leaf, &envelope); err != nil {
		return api.LogEntry{}, fmt.Errorf("reading entry %d of %s: %w", e.Index, e.Author, err)
	}
	out := api.LogEntry{Author: string(e.Author), Index: e.Index, Type: e.Type, About: DescribeEntry(e), Statement: envelope.Payload}
	for _, s := range envelope.Signatures {
		out.SignedBy = append(out.SignedBy, s.KeyID)
	}
	return out, nil
}

// DescribeEntry returns a one-line summary of e.
func DescribeEntry(e *ledger.Entry) string {
	if in := e.Inception; in != nil {
		return fmt.Sprintf("an author of the network %s, for whom %d of %d keys speak", in.Network, in.Threshold, len(in.Keys))
	}
	return DescribeStatement(e.Statement)
}

// DescribeStatement returns a one-line summary of st.
func DescribeStatement(st ledger.Statement) string {
	keys := func(k ledger.KeySet) string { return fmt.Sprintf("%d of %d new keys", k.Threshold, len(k.Keys)) }
	switch s := st.(type) {
	case *ledger.Release:
		return fmt.Sprintf("%s:%s is %s", s.Repo, s.Tag, s.Image.Digest)
	case *ledger.Rotate:
		return keys(s.KeySet) + " speak from here on"
	case *ledger.Recover:
		return fmt.Sprintf("%s speak from here on, entries from %d on are void", keys(s.KeySet), s.VoidFrom)
	case *ledger.Retire:
		return "the log ends"
	case *ledger.Revoke:
		return withText(fmt.Sprintf("%s, but for entries up to %d", s, s.LastValid), s.Reason)
	case *ledger.Endorse:
		role := ""
		if s.Role != "" {
			role = " as " + s.Role
		}
		return withText(fmt.Sprintf("stands by %s/%s@%s%s", s.Author, s.Repo, s.Digest, role), s.Comment)
	case *ledger.Attest:
		if signed, err := ledger.SignatureIn(s); err == nil {
			return describeSignature(signed)
		}
		if shared, err := ledger.ShareIn(s); err == nil {
			return fmt.Sprintf("shares %s, which was %s on %s", shared.Name(), shared.Root().Digest, shared.Created.Format(time.DateOnly))
		}
		if readme, ok := s.Readme(); ok {
			return fmt.Sprintf("the README of %s is %s", s.Subject, readme.Digest)
		}
		if s.PredicateType == IndexesPredicate {
			return fmt.Sprintf("lists the files in the layers of %s", s.Subject)
		}
		if e, ok := dated.EntryIn(s); ok {
			return fmt.Sprintf("dates the entries up to %d", e.Size-1)
		}
		if t, ok := ledger.TalkIn(s); ok {
			return "talk about " + t.Repo + ": " + cmp.Or(strings.TrimSpace(t.Act+" "+t.URL), "a text")
		}
		if says := sealed.Describe(s); says != "" {
			return says
		}
		if s.Subject == ledger.MembersSubject {
			return describeMemberAttest(s)
		}
		if c, err := ledger.NameClaimIn(s); err == nil && c.End {
			return "gives up the name " + c.Name
		} else if err == nil {
			return "claims the name " + c.Name
		}
		if c, err := ledger.KeeperChoiceIn(s); err == nil && c.End {
			return "is no longer kept by " + c.Name
		} else if err == nil {
			return "is kept by " + c.Name
		}
		if j, err := ledger.JudgementIn(s); err == nil {
			return fmt.Sprintf("trusts the judgement of %s until %s", j.Of, j.Until.Format(time.DateOnly))
		}
		if r, err := ledger.ReportIn(s); err == nil {
			return fmt.Sprintf("ran %s@%s on %d days of the four weeks from %s, %d of them bad",
				r.Repository(), r.Digest, r.Days, r.From.Format(time.DateOnly), r.Bad)
		}
		return fmt.Sprintf("%s about %s", s.PredicateType, s.Subject)
	case *ledger.Transfer:
		return fmt.Sprintf("%s goes to %s", s.Repo, s.To)
	case *ledger.Accept:
		return fmt.Sprintf("%s comes from %s", s.Repo, s.From)
	case *ledger.Vouch:
		return fmt.Sprintf("speaks for %s until %s", s.For, s.Expires.Format("2006-01-02"))
	}
	return "of a type that this version does not know"
}

// describeSignature returns a one-line summary of an image signature.
func describeSignature(s ledger.ImageSignature) string {
	line := fmt.Sprintf("stands by %s@%s", s.Repository, s.Digest)
	if s.Role != "" {
		line += " as " + s.Role
	}
	if len(s.OpenPGP) > 0 {
		line += ", with an OpenPGP signature"
	}
	return withText(line, s.Comment)
}

func withText(line, text string) string {
	if text == "" {
		return line
	}
	return line + ": " + text
}

// IndexesPredicate is the predicate type with which a publisher attests the file indexes of an image's layers
// (documents.Indexes). The latest attestation wins.
const IndexesPredicate = "https://github.com/dockchains/dockchain/layer-indexes/v1"
