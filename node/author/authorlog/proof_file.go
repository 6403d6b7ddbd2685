package authorlog

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// MaxProofFile is the maximum size of a proof file in bytes, with allowance for UTF-16.
const MaxProofFile = 2*ledger.MaxLatest + 2

// A proofFile is the output of "dockchain ledger prove".
type proofFile struct {
	proof   []byte // a tlog-proof, or compact JSON
	trailer string // the lines with timestamps and manifests, which follow the JSON
}

// parseProofFile splits a proof file, which an editor may have indented. Its errors match [api.ErrNoProof].
func parseProofFile(b []byte) (proofFile, error) {
	text, err := typed.Decode(b)
	if err != nil {
		return proofFile{}, fmt.Errorf("%w: %w", api.ErrNoProof, err)
	}
	switch trimmed := strings.TrimSpace(text); {
	case strings.HasPrefix(trimmed, tlogHeader):
		var proof []byte
		for line := range strings.Lines(trimmed) {
			proof = append(proof, strings.TrimSpace(line)+"\n"...)
		}
		return proofFile{proof: proof}, nil
	case !strings.HasPrefix(trimmed, "{") || !strings.Contains(trimmed, "}"):
		return proofFile{}, api.ErrNoProof
	}
	end := strings.LastIndexByte(text, '}') + 1
	document, err := typed.CompactJSON([]byte(text[:end]))
	if err != nil {
		return proofFile{}, fmt.Errorf("%w: %w", api.ErrNoProof, err)
	}
	var printed api.LedgerProof
	if err := json.Unmarshal(document, &printed); err == nil && printed.Proof != "" { // with -o json
		return proofFile{proof: []byte(printed.Proof), trailer: printed.Dates + printed.Manifests}, nil
	}
	return proofFile{proof: document, trailer: text[end:]}, nil
}
