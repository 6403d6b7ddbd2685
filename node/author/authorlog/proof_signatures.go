package authorlog

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
)

// MaxSignaturesFile is the maximum size of a signature proof file in bytes, with allowance for UTF-16.
const MaxSignaturesFile = 2*ledger.MaxSigned + 2

// Checking holds the trust settings against which a proof is verified.
type Checking struct {
	Trust  *people.Trust // trusted people and signature rules; may be nil
	Policy string        // witness policy in C2SP tlog-policy format; may be empty
	Now    time.Time
	Dates  *dated.Trust // trusted timestamp issuers; nil for the defaults

	witnesses *policy.Policy
	dates     *proofDates
}

// CheckedSignatures is the result of verifying a proof: who signed the image, and whether your rules accept it.
type CheckedSignatures struct {
	Kind       string             `json:"kind"`       // type of proof: "signatures", or "latest" or "entry" for a release proof
	Repository string             `json:"repository"` // the image's repository, as AUTHOR-ID/REPO or HOST/REPO
	Digest     string             `json:"digest"`
	Release    *CheckedProof      `json:"release,omitempty"`
	Signatures []CheckedSignature `json:"signatures"`     // the result for each signature in the proof, trusted signers first
	Rule       *CheckedRule       `json:"rule,omitempty"` // the result of the rules for this image
}

// CheckedSignature is the verification result for one signature in a proof.
type CheckedSignature struct {
	Name    string `json:"name"`    // the signer's name in the trust file, or else the key
	Trusted bool   `json:"trusted"` // the signer is in the trust file
	Key     string `json:"key"`     // identifies the signer: an author id, or "openpgp:" and a key fingerprint
	// State is the outcome of verifying the signature: good, revoked, expired, weak, altered, unfit or unknown.
	// Unknown means that it was made with an OpenPGP key that is not in the trust file.
	State  string `json:"state"`
	Why    string `json:"why,omitempty"`
	Role   string `json:"role,omitempty"` // the role in which the signer signed
	Author string `json:"author"`         // the author whose log contains the signature
	Entry  uint64 `json:"entry"`
	Type   string `json:"type"`
	Size   uint64 `json:"size"` // log size at the proof's checkpoint
	// Witnesses are the witnesses in your policy who cosigned the checkpoint.
	Witnesses []CheckedWitness `json:"witnesses,omitempty"`
	Dates     []api.Date       `json:"dates,omitempty"`     // verified timestamps of the signature, earliest first
	NotDated  []string         `json:"not_dated,omitempty"` // why timestamps in the proof were rejected
}

// CheckedWitness is a witness with a valid cosignature on a checkpoint.
type CheckedWitness struct {
	Name string    `json:"name"` // the witness's name in the policy
	Time time.Time `json:"time"` // the time in the cosignature
}

// CheckedRule is the result of applying your signature rules to an image.
type CheckedRule struct {
	Images string `json:"images"`
	OK     bool   `json:"ok"`
	Text   string `json:"text"` // explanation of the result
}

// stateUnknown is the state of a signature whose OpenPGP key is not in the trust file.
const stateUnknown = "unknown"

// CheckSignatures verifies a signature proof offline and applies the user's rules. A release proof counts as the
// publisher's signature. Input that is not a proof yields ErrNoProof. An unmet rule is reported in the result, not as
// an error.
func CheckSignatures(proof []byte, by Checking) (CheckedSignatures, error) {
	if by.Policy != "" {
		var err error
		if by.witnesses, err = policy.Parse([]byte(by.Policy)); err != nil {
			return CheckedSignatures{}, err
		}
	}
	p, all, err := verifySigned(proof)
	if err != nil {
		return CheckedSignatures{}, err
	}
	by.dates = &proofDates{}
	if by.dates.all, by.dates.broken = parseProofDates(proof); p == nil {
		return by.checkRelease(proof)
	}
	out := CheckedSignatures{Kind: api.ProofSignatures, Repository: p.Repository, Digest: p.Digest.String()}
	if first := all[0]; first.Entry.Release != nil {
		release, err := checkedProof(kindOf(first.Latest), first.Entry, first.Checkpoint)
		if err != nil {
			return out, err
		}
		out.Release = &release
	}
	for _, s := range all {
		one := by.checkSignature(s)
		one.Witnesses = by.cosigners(s.Note)
		out.Signatures = append(out.Signatures, one)
	}
	if out.Release != nil {
		out.Release.Dates, out.Release.NotDated = out.Signatures[0].Dates, out.Signatures[0].NotDated
	}
	by.applyRule(&out)
	return out, nil
}

// verifySigned decodes and verifies a proof of who signed an image. It returns nil, nil, nil if the input may be
// another kind of proof.
func verifySigned(proof []byte) (*ledger.Signed, []ledger.Signature, error) {
	if len(proof) > MaxSignaturesFile {
		return nil, nil, fmt.Errorf("%w: %w: a proof has at most %d bytes", api.ErrNoProof, ledger.ErrTooLarge, ledger.MaxSigned)
	}
	text := bytes.TrimSpace(proof)
	if isSigned(text) { // fast path: most proofs are nothing but compact JSON
		if p, all, err := parseSignedProof(text); err == nil {
			return p, all, nil
		}
	}
	file, err := parseProofFile(proof)
	if err != nil || !isSigned(file.proof) {
		return nil, nil, err
	}
	return parseSignedProof(file.proof)
}

func parseSignedProof(text []byte) (*ledger.Signed, []ledger.Signature, error) {
	p, err := ledger.DecodeSigned(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrNoProof, err)
	}
	all, err := p.Verify()
	return p, all, err
}

// releaseIn verifies a signature proof and returns the release in it.
func releaseIn(text []byte) (CheckedProof, error) {
	_, all, err := parseSignedProof(text)
	if err != nil {
		return CheckedProof{}, err
	}
	if all[0].Entry.Release == nil {
		return CheckedProof{}, fmt.Errorf("%w of a release: it proves who signed an image", api.ErrNoProof)
	}
	return checkedProof(kindOf(all[0].Latest), all[0].Entry, all[0].Checkpoint)
}

func isSigned(text []byte) bool { return bytes.HasPrefix(text, []byte(`{"repository":`)) }

// checkRelease verifies a release proof and treats it as the publisher's signature.
func (by Checking) checkRelease(proof []byte) (out CheckedSignatures, err error) {
	p, err := CheckProof(proof)
	if err != nil {
		return out, err
	}
	p.Witnesses = by.cosigners(checkpointIn(proof))
	if root, err := tlog.ParseHash(p.Root); err == nil {
		p.Dates, p.NotDated = by.datesOf(p.Entry.Index, ledger.Checkpoint{Origin: p.Origin, Size: p.Size, Root: root})
	}
	out.Kind, out.Release = p.Kind, &p
	if p.Digest == "" { // the entry is not a release
		return out, nil
	}
	out.Repository, out.Digest = p.Ref[:max(0, lastColon(p.Ref))], p.Digest
	one := CheckedSignature{
		Key:       p.Entry.Author,
		State:     people.Good,
		Author:    p.Entry.Author,
		Entry:     p.Entry.Index,
		Type:      p.Entry.Type,
		Size:      p.Size,
		Witnesses: p.Witnesses,
		Dates:     p.Dates,
	}
	by.identifyKey(&one)
	out.Signatures = []CheckedSignature{one}
	by.applyRule(&out)
	return out, nil
}

func lastColon(ref string) int { return bytes.LastIndexByte([]byte(ref), ':') }

func (by Checking) checkSignature(s ledger.Signature) CheckedSignature {
	e := s.Entry
	one := CheckedSignature{
		Key:    string(e.Author),
		State:  people.Good,
		Author: string(e.Author),
		Entry:  e.Index,
		Type:   e.Type,
		Size:   s.Checkpoint.Size,
		Role:   s.Image.Role,
	}
	if endorsed, ok := e.Statement.(*ledger.Endorse); ok {
		one.Role = endorsed.Role
	}
	one.Dates, one.NotDated = by.datesOf(e.Index, s.Checkpoint)
	if len(s.Image.OpenPGP) > 0 {
		by.checkOpenPGP(&one, s.Image, by.provenAt(one.Dates, s.Note))
	}
	by.identifyKey(&one)
	if s.Revoked != "" && one.State == people.Good {
		one.State, one.Why = openpgp.Revoked, s.Revoked
	}
	return one
}

// identifyKey sets the signature's Name and Trusted from the owner of its key in the trust file.
func (by Checking) identifyKey(one *CheckedSignature) {
	one.Name = one.Key
	if by.Trust == nil {
		return
	}
	if person, _, ok := by.Trust.Owner(one.Key); ok {
		one.Name, one.Trusted = person, true
	}
}

// checkOpenPGP verifies an OpenPGP signature against the keys in the trust file, and stores the result in one.
// Signatures by other keys get the state unknown. made is a time by which the signature provably existed; it matters
// if the key has expired since.
func (by Checking) checkOpenPGP(one *CheckedSignature, signed ledger.ImageSignature, made time.Time) {
	found, err := openpgp.ReadSignatures(signed.OpenPGP)
	if err != nil || len(found) != 1 {
		one.Key, one.State, one.Why = "openpgp:", openpgp.Unfit, "it is not an OpenPGP signature"
		return
	}
	one.Key, one.State, one.Why = "openpgp:"+found[0].Signer(), stateUnknown, "nobody you trust has this key"
	if by.Trust == nil {
		return
	}
	for _, p := range by.Trust.People {
		for _, k := range p.Keys {
			if k.OpenPGP == nil || !found[0].By(k.OpenPGP) {
				continue
			}
			data := openpgp.Over(found...)
			_, _ = data.Write(signed.Text()) // writing to a hash never fails
			one.Key, one.State, one.Why = k.ID(), people.Good, ""
			if f, outlived := k.OpenPGP.CheckDated(found[0], data, by.Now, func() time.Time { return made }); f != nil {
				one.State, one.Why = f.Word, f.Why
			} else if outlived {
				one.Why = people.BeforeExpiry
			}
			return
		}
	}
	for _, p := range by.Trust.People {
		if f := p.State(by.Now); f != nil && f.Word == openpgp.Expired {
			one.Why += "; that of " + p.Name + " has expired: ask for the renewed key"
			return
		}
	}
}

// cosigners returns the policy's witnesses that cosigned the checkpoint note. Other cosignatures are ignored.
func (by Checking) cosigners(note []byte) (all []CheckedWitness) {
	if by.witnesses == nil {
		return nil
	}
	seen := policy.Rule{Policy: by.witnesses, Now: func() time.Time { return by.Now }}.Judge(note)
	for _, w := range seen.Seen {
		all = append(all, CheckedWitness{w.Witness.Name, w.Time.UTC()})
	}
	return all
}

// checkpointIn returns the signed checkpoint in an already verified entry proof.
func checkpointIn(proof []byte) []byte {
	file, _ := parseProofFile(proof) // it was parsed to be verified
	p, err := decodeProof(file.proof)
	if err != nil {
		return nil // a signature proof
	}
	switch p := p.(type) {
	case *ledger.Latest:
		return p.Last.Checkpoint
	case *ledger.Proved:
		return p.Checkpoint
	}
	return nil
}

// Refusal returns a RejectedError if the publisher revoked the image or one of the user's rules is not met, and nil
// otherwise.
func (c CheckedSignatures) Refusal() error {
	var v ledger.Verdict
	for _, s := range c.Signatures {
		if s.Type == ledger.TypeRelease && s.State == openpgp.Revoked {
			v.Reasons = append(v.Reasons, ledger.Reason{Rule: ledger.RuleUnrevoked, Text: "The release is no longer valid: " + s.Why + "."})
		}
	}
	if c.Rule != nil && !c.Rule.OK {
		v.Reasons = append(v.Reasons, ledger.Reason{Rule: "trusted", Text: c.Rule.Text})
	}
	if len(v.Reasons) == 0 {
		return nil
	}
	return &api.RejectedError{Ref: c.Repository + "@" + c.Digest, Verdict: v}
}

// applyRule sorts out's signatures, trusted first, and sets out.Rule from the rules that match the repository.
func (by Checking) applyRule(out *CheckedSignatures) {
	rank := func(s CheckedSignature) int {
		switch {
		case s.Trusted && s.State == people.Good:
			return 0
		case s.Trusted:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(out.Signatures, func(a, b CheckedSignature) int { return rank(a) - rank(b) })
	if by.Trust != nil {
		out.Rule = ApplyRules(by, RulesOf(by.Trust, out.Repository), *out)
	}
}
