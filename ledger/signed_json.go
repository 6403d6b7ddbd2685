package ledger

import (
	"fmt"

	"github.com/opencontainers/go-digest"
)

// Encode returns p as canonical JSON:
//
//	{"repository":"quay.io/org/app","digest":"sha256:…","logs":[
//	  {"last":{…proved…},"keys":{"value":"{…}","proof":"<base64>"},"digest":{…},"signed":[
//	    {"signers":[{…}],"entry":{…},"index":1,"proof":[…]}]}]}
//
// entry, index and proof are omitted for the last entry of a log. A release has "tag":{…},"repo":{…},"tagRevoked":{…}
// before its signers.
func (p *Signed) Encode() []byte {
	b := appendMember(nil, "repository", p.Repository)
	b[0] = '{'
	b = append(appendMember(b, "digest", string(p.Digest)), `,"logs":`...)
	b = appendList(b, p.Logs, func(b []byte, l SignedLog) []byte { return l.append(b) })
	return append(b, '}')
}

// Size returns the number of bytes that l, the proof of one author's signatures, adds to an encoded [Signed].
func (l *SignedLog) Size() int { return len(l.append(nil)) + 1 }

func (l *SignedLog) append(b []byte) []byte {
	b = append(append(b, `{"last":`...), l.Last.Encode()...)
	b = l.Keys.append(append(b, `,"keys":`...))
	b = l.Digest.append(append(b, `,"digest":`...))
	b = append(b, `,"signed":`...)
	return append(appendList(b, l.Entries, func(b []byte, e SignedEntry) []byte { return e.append(b) }), '}')
}

func (p *SignedEntry) append(b []byte) []byte {
	b = append(b, '{')
	if p.Tag.isPresent() {
		for _, m := range p.ofRelease() {
			b = append(append(append(b, '"'), m.name...), `":`...)
			b = append(m.proof.append(b), ',')
		}
	}
	b = append(b, `"signers":`...)
	b = appendList(b, p.Signers, func(b []byte, s StateProof) []byte { return s.append(b) })
	if len(p.Entry) > 0 {
		b = append(appendLogged(append(b, ','), p.Entry, p.Index), `,"proof":`...)
		b = appendHashes(b, p.Proof)
	}
	return append(b, '}')
}

func (p *SignedEntry) ofRelease() []namedProof {
	return []namedProof{{"tag", &p.Tag}, {"repo", &p.Repo}, {"tagRevoked", &p.TagRevoked}}
}

// DecodeSigned reads what Encode wrote; it verifies nothing.
func DecodeSigned(b []byte) (*Signed, error) {
	if len(b) > MaxSigned {
		return nil, fmt.Errorf("%w: proof of %d bytes, the limit is %d", ErrTooLarge, len(b), MaxSigned)
	}
	p := &Signed{}
	r := &jsonReader{all: b}
	r.lit(`{"repository":`)
	p.Repository = r.str(MaxRepository)
	r.lit(`,"digest":`)
	p.Digest = digest.Digest(r.str(maxDigest))
	r.lit(`,"logs":`)
	left := MaxSignedSignatures
	r.list(MaxSignedSignatures, func(int) {
		log := r.signedLog(left)
		left -= len(log.Entries)
		p.Logs = append(p.Logs, log)
	})
	r.lit("}")
	err := r.end()
	if err == nil {
		err = ImageSignature{Repository: p.Repository, Digest: p.Digest}.check()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: proof of signatures: %w", ErrBadEntry, err)
	}
	return p, nil
}

func (r *jsonReader) signedLog(limit int) (l SignedLog) {
	r.lit(`{"last":`)
	l.Last = r.proved()
	r.lit(`,"keys":`)
	l.Keys = r.stateProof(MaxItem)
	r.lit(`,"digest":`)
	l.Digest = r.stateProof(maxProofValue)
	r.lit(`,"signed":`)
	r.list(limit, func(int) { l.Entries = append(l.Entries, r.signedEntry()) })
	r.lit("}")
	return l
}

func (r *jsonReader) signedEntry() (p SignedEntry) {
	r.lit("{")
	if r.opt(`"tag":`) {
		p.Tag = r.stateProof(maxProofValue)
		r.lit(`,"repo":`)
		p.Repo = r.stateProof(maxProofValue)
		r.lit(`,"tagRevoked":`)
		p.TagRevoked = r.stateProof(maxProofValue)
		r.lit(",")
		if !p.Tag.isPresent() {
			r.fail("the state of a tag shows nothing")
		}
	}
	r.lit(`"signers":`)
	r.list(MaxKeys, func(int) { p.Signers = append(p.Signers, r.stateProof(maxProofValue)) })
	if r.opt(",") {
		p.Entry, p.Index = r.logged()
		r.lit(`,"proof":`)
		p.Proof = r.hashes()
	}
	r.lit("}")
	return p
}
