package authorkeys

import (
	"fmt"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// SignedProposal describes a proposed log entry and its signatures so far.
type SignedProposal struct {
	Author    string   `json:"author,omitempty"` // ID of the log's author; empty until the log's first entry is signed
	Entry     uint64   `json:"entry"`
	Type      string   `json:"type"`
	What      string   `json:"what"`
	Keys      []string `json:"keys"`      // keys that may sign
	Must      int      `json:"must"`      // number of signatures that the entry needs
	Signed    []string `json:"signed"`    // keys that signed the entry
	Confirmed []string `json:"confirmed"` // keys that signed the log checkpoint that includes the entry
	Complete  bool     `json:"complete"`
	Changed   bool     `json:"changed"` // whether this call added a signature
}

// LoadProposal reads a log entry that awaits signatures from the named file, and returns its canonical encoding.
func LoadProposal(name string) (string, error) {
	p, err := readProposalFile(name)
	if err != nil {
		return "", err
	}
	return string(p.Encode()), nil
}

func readProposalFile(name string) (*ledger.Proposal, error) {
	text, err := typed.ReadFile(name, 4*ledger.MaxProposal) // allow for added white space
	if err != nil {
		return nil, err
	}
	p, err := readProposal(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return p, nil
}

// readProposal decodes a proposed log entry that a text editor may have indented.
func readProposal(text []byte) (*ledger.Proposal, error) {
	b, err := typed.CompactJSON(text)
	if err != nil {
		return nil, fmt.Errorf("it is not JSON: %w; copy the whole file again", err)
	}
	p, err := ledger.DecodeProposal(b)
	if err != nil {
		return nil, fmt.Errorf("%w; if a program has changed the file, copy the original again", err)
	}
	return p, nil
}

// SignProposal signs the proposal in the named file with the keys in keyFiles, and writes it back. Without keys, it
// only describes the proposal.
func SignProposal(name string, keyFiles []string) (SignedProposal, error) {
	p, err := readProposalFile(name)
	if err != nil {
		return SignedProposal{}, err
	}
	changed := false
	for _, file := range keyFiles {
		key, err := loadExistingKey(file)
		if err != nil {
			return SignedProposal{}, err
		}
		more, err := p.Sign(key)
		if err != nil {
			return SignedProposal{}, err
		}
		changed = changed || more
	}
	state, err := p.Verify()
	if err != nil {
		return SignedProposal{}, err
	}
	if changed {
		if err := durable.Write(name, p.Encode(), 0o600); err != nil {
			return SignedProposal{}, err
		}
	}
	res := SignedProposal{
		Author:    string(state.Entry.Author),
		Entry:     state.Entry.Index,
		Type:      state.Entry.Type,
		What:      authorlog.DescribeEntry(state.Entry),
		Keys:      state.Keys,
		Must:      state.Must,
		Signed:    state.Signed,
		Confirmed: state.Confirmed,
		Complete:  state.IsComplete(),
		Changed:   changed,
	}
	if state.Entry.Inception != nil && !state.IsSigned() {
		res.Author = "" // the ID depends on the signatures
	}
	return res, nil
}
