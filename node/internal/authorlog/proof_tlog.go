package authorlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/typed"
)

// Formats of a proof.
const (
	formatOwn  = "dockchain" // the JSON of package ledger
	formatTlog = "tlog"      // a C2SP tlog-proof (https://c2sp.org/tlog-proof)
)

// In writes a proof in another format: "" or "dockchain" as it is, "sigstore" as bundles for
// sigstore's tools, which have the signatures alone, and "tlog" as a C2SP tlog-proof of the release. That proves that the entry is in the log, and not that it is
// the latest.
//
// Its extra data is the same entry as a ledger.Proved with the checkpoint and the hashes
// left out, so that [CheckProof] needs no more than the file, and other tools find the
// bytes of the entry, whose hash is in the log, in its member "entry".
func (p LedgerProof) In(format string) (LedgerProof, error) {
	switch format {
	case "", formatOwn:
		return p, nil
	case formatSigstore:
		p.Dates = ""
		return p.sigstore()
	case formatTlog:
		p.Dates = ""
		if p.Kind == ProofSignatures {
			return LedgerProof{}, fmt.Errorf("%w: a tlog-proof covers only the release; leave out the signatures", errdefs.ErrBadRequest)
		}
	default:
		return LedgerProof{}, fmt.Errorf("%w: the format of a proof must be %s, %s or %s, not %.40q", errdefs.ErrBadRequest, formatOwn, formatTlog, formatSigstore, format)
	}
	proved, err := provedIn([]byte(p.Proof))
	if err != nil {
		return LedgerProof{}, err
	}
	t := tiles.Proof{Index: proved.Index, Hashes: proved.Proof, Checkpoint: proved.Checkpoint}
	proved.Checkpoint, proved.Proof = nil, nil
	if t.Extra = proved.Encode(); len(t.Extra) > tiles.MaxExtra {
		return LedgerProof{}, fmt.Errorf("%w: the keys of the log changed too often for a tlog-proof; use the format %s", ledger.ErrTooLarge, formatOwn)
	}
	p.Kind, p.Proof = ProofEntry, string(t.Encode())
	return p, nil
}

// provedIn is the release that a proof of ours is about, as an entry of its log.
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

// decodeTlog reads a tlog-proof that In wrote.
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
		return nil, fmt.Errorf("%w: its extra data is of another entry", ledger.ErrBadProof)
	}
	p.Checkpoint, p.Proof = t.Checkpoint, t.Hashes
	return p, nil
}

// ErrNoProof: a text that is no proof, or a part of one.
var ErrNoProof = errors.New("this is not a complete proof")

// CheckProof verifies what ProveRelease made, or any proved entry, without any store, in
// either format, and as mails and editors leave it; see restored. Whether the log has
// grown since is for the caller to find out. Text without the beginning or the end of a proof is ErrNoProof.
func CheckProof(proof []byte) (CheckedProof, error) {
	if len(proof) > MaxProofFile {
		return CheckedProof{}, fmt.Errorf("%w: %w: a proof has at most %d bytes", ErrNoProof, ledger.ErrTooLarge, ledger.MaxLatest)
	}
	text := proofText(proof)
	if isSigned(text) {
		return releaseIn(text)
	}
	if !isCompleteProof(text) {
		return CheckedProof{}, ErrNoProof
	}
	p, err := decodeProof(text)
	if err != nil {
		if !errors.Is(err, ledger.ErrBadProof) { // its form is broken: that proves nothing against anybody
			err = fmt.Errorf("%w: %w", ErrNoProof, err)
		}
		return CheckedProof{}, err
	}
	e, c, err := p.Verify()
	if err != nil {
		return CheckedProof{}, err
	}
	return checkedProof(kindOf(isLatest(text)), e, c)
}

func kindOf(latest bool) string {
	if latest {
		return ProofLatest
	}
	return ProofEntry
}

// proofText gives a proof as it was written, out of what people did to it since.
func proofText(proof []byte) []byte {
	text := repairProofText(proof)
	var answer LedgerProof
	if err := json.Unmarshal(text, &answer); err == nil && answer.Proof != "" { // printed with -o json
		text = repairProofText([]byte(answer.Proof))
	}
	if plain, err := typed.JSON(text); err == nil { // a formatter may have had it
		text = typed.Members(plain, ledger.Members())
	}
	return text
}

// isCompleteProof reports whether a text has the beginning and the end of a proof.
func isCompleteProof(text []byte) bool {
	if bytes.HasPrefix(text, []byte(tlogHeader)) {
		return bytes.Contains(text, []byte("\n\n— "))
	}
	return (isLatest(text) || bytes.HasPrefix(text, []byte(`{"inception":`))) && json.Valid(text)
}

// verifier is a proof of any kind.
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
