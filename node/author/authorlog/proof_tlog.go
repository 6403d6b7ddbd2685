package authorlog

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
)

// Formats of a proof.
const (
	formatOwn  = "dockchain" // dockchain's own JSON proof format, as package ledger encodes it
	FormatTlog = "tlog"      // a C2SP tlog-proof (https://c2sp.org/tlog-proof); see [Reader.ProveInclusion]
)

// ProofIn converts p to another format. "" and "dockchain" return p unchanged. "sigstore" returns Sigstore bundles,
// which hold only the signatures. "tlog" returns a C2SP tlog-proof, which proves that the release is in the log but not
// that it is the latest.
//
// The extra data of a tlog-proof is a ledger.Proved without checkpoint and hashes. So [CheckProof] needs only the
// file, and other tools find the bytes of the logged entry in the JSON field "entry".
func ProofIn(p api.LedgerProof, format string) (api.LedgerProof, error) {
	switch format {
	case "", formatOwn:
		return p, nil
	case formatSigstore:
		p.Dates, p.Manifests = "", ""
		return sigstoreBundles(p)
	case FormatTlog:
		p.Dates, p.Manifests = "", ""
		if p.Kind == api.ProofSignatures {
			return api.LedgerProof{}, fmt.Errorf("%w: a tlog-proof covers only the release; leave out the signatures", api.ErrBadRequest)
		}
	default:
		return api.LedgerProof{}, fmt.Errorf("%w: the format of a proof must be %s, %s or %s, not %.40q",
			api.ErrBadRequest, formatOwn, FormatTlog, formatSigstore, format)
	}
	proved, err := provedIn([]byte(p.Proof))
	if err != nil {
		return api.LedgerProof{}, err
	}
	t := tiles.Proof{Index: proved.Index, Hashes: proved.Proof, Checkpoint: proved.Checkpoint}
	proved.Checkpoint, proved.Proof = nil, nil
	if t.Extra = proved.Encode(); len(t.Extra) > tiles.MaxExtra {
		return api.LedgerProof{}, fmt.Errorf("%w: the keys of the log changed too often for a tlog-proof; use the format %s", ledger.ErrTooLarge, formatOwn)
	}
	p.Kind, p.Proof = api.ProofEntry, string(t.Encode())
	return p, nil
}

// provedIn decodes a release proof in dockchain's format and returns the inclusion proof of the release.
func provedIn(proof []byte) (*ledger.Proved, error) {
	if !isLatest(proof) {
		return ledger.DecodeProved(proof)
	}
	p, err := ledger.DecodeLatest(proof)
	if err != nil {
		return nil, err
	}
	return p.Proved()
}

func isLatest(proof []byte) bool { return bytes.HasPrefix(proof, []byte(`{"last":`)) }

const tlogHeader = "c2sp.org/tlog-proof@"

// decodeTlog parses a C2SP tlog-proof as written by [ProofIn].
func decodeTlog(b []byte) (*ledger.Proved, error) {
	t, err := tiles.ParseProof(b)
	if err != nil {
		return nil, err
	}
	if len(t.Extra) == 0 {
		return nil, fmt.Errorf("%w: it lacks the entry and the keys of its author (the line extra), which other tools leave out", ledger.ErrBadProof)
	}
	p, err := ledger.DecodeProved(t.Extra)
	if err != nil {
		return nil, fmt.Errorf("reading the extra data: %w", err)
	}
	if len(p.Checkpoint) > 0 || len(p.Proof) > 0 || p.Index != t.Index {
		return nil, fmt.Errorf("%w: its extra data belongs to another entry", ledger.ErrBadProof)
	}
	p.Checkpoint, p.Proof = t.Checkpoint, t.Hashes
	return p, nil
}

// CheckProof verifies the output of ProveRelease, or any proved entry, offline. It accepts the dockchain and tlog
// formats. It cannot tell whether the log has grown since. Truncated input yields ErrNoProof.
func CheckProof(proof []byte) (CheckedProof, error) {
	if len(proof) > MaxProofFile {
		return CheckedProof{}, fmt.Errorf("%w: %w: a proof has at most %d bytes", api.ErrNoProof, ledger.ErrTooLarge, ledger.MaxLatest)
	}
	file, err := parseProofFile(proof)
	if err != nil {
		return CheckedProof{}, err
	}
	text := file.proof
	if isSigned(text) {
		return releaseIn(text)
	}
	if !isCompleteProof(text) {
		return CheckedProof{}, api.ErrNoProof
	}
	p, err := decodeProof(text)
	if err != nil {
		if !errors.Is(err, ledger.ErrBadProof) { // malformed input is no sign of forgery
			err = fmt.Errorf("%w: %w", api.ErrNoProof, err)
		}
		return CheckedProof{}, err
	}
	e, c, err := p.Verify()
	if err != nil {
		return CheckedProof{}, err
	}
	if proved, ok := p.(*ledger.Proved); ok && proved.VoidReason() != "" {
		return CheckedProof{}, fmt.Errorf("%w: %s", ledger.ErrRevoked, proved.VoidReason())
	}
	return checkedProof(kindOf(isLatest(text)), e, c)
}

func kindOf(latest bool) string {
	if latest {
		return api.ProofLatest
	}
	return api.ProofEntry
}

// isCompleteProof reports whether a text has the beginning of a proof, and the dash that starts a signature of its
// checkpoint. A program that mistakes the encoding garbles that dash.
func isCompleteProof(text []byte) bool {
	if bytes.HasPrefix(text, []byte(tlogHeader)) {
		return bytes.Contains(text, []byte("\n\n— "))
	}
	return (isLatest(text) || bytes.HasPrefix(text, []byte(`{"inception":`))) &&
		bytes.Contains(text, []byte(`\n\n— `))
}

// verifier is a decoded proof about a log entry, of any kind, that can verify itself.
type verifier interface {
	Verify() (*ledger.Entry, ledger.Checkpoint, error)
}

func decodeProof(text []byte) (verifier, error) {
	switch {
	case isLatest(text):
		return ledger.DecodeLatest(text)
	case bytes.HasPrefix(text, []byte(tlogHeader)):
		return decodeTlog(text)
	}
	return ledger.DecodeProved(text)
}
