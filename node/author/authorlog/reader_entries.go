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
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	defaultEntries = 25
	maxEntries     = 100
)

// LogRequest asks for some entries of a log.
type LogRequest struct {
	Author string  `json:"author"`          // whose log to read: an alias, "me" or an author id
	From   *uint64 `json:"from,omitempty"`  // index of the first entry; if nil, the last Limit entries
	Limit  int     `json:"limit,omitempty"` // maximum number of entries to return; default 25, at most 100
}

// Log is an author's log, as far as this node has it.
type Log struct {
	Author  string     `json:"author"`
	Size    uint64     `json:"size"` // number of entries
	Root    string     `json:"root"` // root hash of the log's Merkle tree
	Frozen  string     `json:"frozen,omitempty"`
	Entries []LogEntry `json:"entries"` // the log entries that were requested
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
}

// LogEntry is one entry of a log.
type LogEntry struct {
	Author      string          `json:"author"`
	Index       uint64          `json:"index"`
	Type        string          `json:"type"`
	About       string          `json:"about"`                  // one-line summary
	SignedBy    []string        `json:"signed_by"`              // fingerprints of the keys that signed the entry
	Statement   json.RawMessage `json:"statement,omitempty"`    // the signed in-toto statement; omitted when entries are listed
	Dated       *Date           `json:"dated,omitempty"`        // the entry's earliest timestamp
	DatePending bool            `json:"date_pending,omitempty"` // whether this node has yet to request a timestamp for the entry
}

// Kinds of proof about an author's log, named after the fact that each establishes.
const (
	ProofLatest = "latest" // the release is the latest of its tag, and not revoked
	ProofEntry  = "entry"  // the entry is in its author's log
)

// LedgerProof lets somebody without a node check a release.
type LedgerProof struct {
	Ref    string `json:"ref"`
	Author string `json:"author"`
	Entry  uint64 `json:"entry"`
	Kind   string `json:"kind"`
	Proof  string `json:"proof"`           // the encoded proof, in dockchain's JSON format or as a C2SP tlog-proof
	Dates  string `json:"dates,omitempty"` // timestamp lines; in a file they follow the proof
	// Manifests is one line for each manifest of the image. In a file these follow the dates.
	Manifests string `json:"manifests,omitempty"`
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
}

// CheckedProof holds the facts that a verified proof establishes.
type CheckedProof struct {
	Kind     string   `json:"kind"`
	Ref      string   `json:"ref,omitempty"` // name of the released image; set only if the entry is a release
	Digest   string   `json:"digest,omitempty"`
	Infohash string   `json:"infohash,omitempty"`
	Entry    LogEntry `json:"entry"`
	Origin   string   `json:"origin"` // the log's identifier, taken from the proof's checkpoint
	Size     uint64   `json:"size"`
	Root     string   `json:"root"`
	// Witnesses are the witnesses in your policy who cosigned the checkpoint.
	Witnesses []CheckedWitness `json:"witnesses,omitempty"`
	Dates     []Date           `json:"dates,omitempty"`     // verified timestamps of the proven entry, earliest first
	NotDated  []string         `json:"not_dated,omitempty"` // why timestamps in the proof were rejected
}

// ExportedLog is the result of exporting a log.
type ExportedLog struct {
	Author string `json:"author"`
	Dir    string `json:"dir"`
	Size   uint64 `json:"size"`
}

// Log returns a range of entries of an author's log. It retries if the log's history is replaced during the read.
func (r *Reader) Log(ctx context.Context, req LogRequest) (Log, error) {
	for {
		author, head, err := r.LogOf(req.Author)
		if err != nil {
			return Log{}, err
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

func (r *Reader) entriesOf(ctx context.Context, author ledger.AuthorID, head ledger.Head, req LogRequest) (_ Log, err error) {
	out := Log{Author: string(author), Size: head.Size, Root: head.Root.String(), Entries: []LogEntry{}}
	out.Behind = r.deps.Catalog.Behind(author)
	if out.Frozen, err = r.FrozenReason(author); err != nil {
		return Log{}, err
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
			return Log{}, err
		}
		for _, leaf := range leaves {
			e, err := ledger.DecodeEntry(author, from, leaf)
			if err != nil {
				return Log{}, err
			}
			entry, err := EntryOf(e)
			if err != nil {
				return Log{}, err
			}
			entry.Statement = nil
			out.Entries = append(out.Entries, entry)
			from++
		}
	}
	return out, nil
}

// LogEntry reads one entry of an author's log.
func (r *Reader) LogEntry(ctx context.Context, name string, index uint64) (LogEntry, error) {
	author, head, err := r.LogOf(name)
	if err != nil {
		return LogEntry{}, err
	}
	if index >= head.Size {
		return LogEntry{}, fmt.Errorf("%w: the log of %s has %d entries here, the last is %d", errdefs.ErrNotFound, name, head.Size, head.Size-1)
	}
	leaves, err := r.deps.Ledger.Leaves(author, index, index+1)
	if err != nil {
		return LogEntry{}, err
	}
	e, err := ledger.DecodeEntry(author, index, leaves[0])
	if err != nil {
		return LogEntry{}, err
	}
	return EntryOf(e)
}

// ProveRelease returns a proof that can be verified offline. For a tag it proves that the release is the latest. For a
// magnet link or digest it proves that the release is in the log.
func (r *Reader) ProveRelease(ctx context.Context, text string) (LedgerProof, error) {
	t, err := r.deps.Catalog.MovedTarget(text)
	if err != nil {
		return LedgerProof{}, err
	}
	if t.Magnet == nil && t.Ref.Digest == "" {
		p, err := r.deps.Ledger.ProveLatest(ctx, t.Author, t.Ref.Repo, t.Ref.Tag)
		if err == nil {
			e, _, err := p.Verify()
			if err != nil {
				return LedgerProof{}, err
			}
			return r.proofOf(e, ProofLatest, p.Encode()), nil
		}
		if err = errdefs.WrapNotFound(err); len(t.Moved) == 0 || (!errors.Is(err, errdefs.ErrNotFound) && !errors.Is(err, ledger.ErrTransferred)) {
			if errors.Is(err, errdefs.ErrNotFound) {
				err = r.deps.Catalog.NotFoundError(t)
			}
			return LedgerProof{}, err
		}
		// The release is by a previous owner of the repository. We can prove that it is in that log, but not that it
		// is the latest.
	}
	records, err := r.deps.Catalog.LocalRecords(ctx, t)
	if err != nil {
		return LedgerProof{}, err
	}
	if len(records) == 0 {
		return LedgerProof{}, r.deps.Catalog.NotFoundError(t)
	}
	p, err := r.deps.Ledger.Prove(ctx, records[0].Author, records[0].Index)
	if err != nil {
		return LedgerProof{}, errdefs.WrapNotFound(err)
	}
	e, _, err := p.Verify()
	if err != nil {
		return LedgerProof{}, err
	}
	return r.proofOf(e, ProofEntry, p.Encode()), nil
}

func (r *Reader) proofOf(e *ledger.Entry, kind string, proof []byte) LedgerProof {
	return LedgerProof{
		Ref: r.deps.Catalog.RefOf(e.Author, e.Release.Repo, e.Release.Tag), Author: string(e.Author), Entry: e.Index,
		Kind: kind, Proof: string(proof), Behind: r.deps.Catalog.Behind(e.Author),
	}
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
func (r *Reader) ExportLog(ctx context.Context, name, dir string) (ExportedLog, error) {
	author, head, err := r.LogOf(name)
	if err != nil {
		return ExportedLog{}, err
	}
	if !filepath.IsAbs(dir) {
		return ExportedLog{}, fmt.Errorf("%w: %q is not an absolute path", errdefs.ErrBadRequest, dir)
	}
	if err := tiles.Export(ctx, tiles.Of(snapshot{r.deps.Ledger, head}, author), dir); err != nil {
		return ExportedLog{}, errdefs.SpaceError(err)
	}
	return ExportedLog{Author: string(author), Dir: dir, Size: head.Size}, nil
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
	return author, head, errdefs.WrapNotFound(err)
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
func EntryOf(e *ledger.Entry) (LogEntry, error) {
	var envelope struct {
		Payload    []byte `json:"payload"`
		Signatures []struct {
			KeyID string `json:"keyid"`
		} `json:"signatures"`
	}
	if err := json.Unmarshal(e.Leaf, &envelope); err != nil {
		return LogEntry{}, fmt.Errorf("reading entry %d of %s: %w", e.Index, e.Author, err)
	}
	out := LogEntry{Author: string(e.Author), Index: e.Index, Type: e.Type, About: DescribeEntry(e), Statement: envelope.Payload}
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
