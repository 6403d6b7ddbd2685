package openpgp

import (
	"fmt"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/packet"
	pgp "github.com/ProtonMail/go-crypto/openpgp/v2"
)

// componentKey is a primary key or a subkey, with its status according to the owner's latest self-signatures.
type componentKey struct {
	public  *packet.PublicKey
	revoked bool
	expires time.Time // when the key expires; zero if it never does
	fault   *Fault    // a time-independent reason to reject the key
	canSign bool      // may sign data, not only certify keys
}

func (p *componentKey) fingerprint() string { return fmt.Sprintf("%X", p.public.Fingerprint) }

// state returns why the key is unusable at the time now, or nil if it is usable.
func (p *componentKey) state(now time.Time) *Fault {
	switch {
	case p.revoked:
		return &Fault{Revoked, "its owner revoked the key; ask for another one"}
	case !p.expires.IsZero() && !now.Before(p.expires):
		return &Fault{Expired, "since " + p.expires.UTC().Format(time.DateOnly) + "; ask for the renewed key"}
	}
	return p.fault
}

// componentsOf returns e's primary key and subkeys, or nil if e has no valid self-signature. The result does not
// depend on the current time. As in GnuPG, a revocation is permanent and retroactive, whatever its reason.
func componentsOf(e *pgp.Entity) []componentKey {
	self := selfSignatures(e)
	if len(self) == 0 {
		return nil
	}
	primary := componentKey{public: e.PrimaryKey, canSign: true, fault: weakKey(e.PrimaryKey)}
	for _, r := range e.Revocations {
		primary.revoked = primary.revoked || e.PrimaryKey.VerifyRevocationSignature(r.Packet) == nil
	}
	var latest *packet.Signature
	for _, s := range self {
		switch {
		case latest == nil || s.CreationTime.After(latest.CreationTime):
			latest, primary.expires = s, expiryOf(e.PrimaryKey, s)
		case s.CreationTime.Equal(latest.CreationTime): // on a tie, the earlier expiry wins
			if at := expiryOf(e.PrimaryKey, s); primary.expires.IsZero() || (!at.IsZero() && at.Before(primary.expires)) {
				primary.expires = at
			}
		}
	}
	primary.canSign = !latest.FlagsValid || latest.FlagSign
	parts := []componentKey{primary}
	for i := range e.Subkeys {
		parts = append(parts, subkey(&e.Subkeys[i]))
	}
	return parts
}

// unsignedComponents returns the primary key and subkeys of a key without a valid self-signature, all marked Unfit.
// This keeps the key file readable, and lets Check explain why it rejects their signatures.
func unsignedComponents(group []*packet.OpaquePacket) (parts []componentKey) {
	for _, p := range group {
		if p.Tag != tagPublicKey && p.Tag != tagPublicSubkey {
			continue
		}
		if parsed, err := p.Parse(); err == nil {
			if public, ok := parsed.(*packet.PublicKey); ok {
				parts = append(parts, componentKey{public: public, fault: &Fault{
					Unfit, "the key does not sign its own name, or only with a broken hash; ask its owner for the complete key",
				}})
			}
		}
	}
	return parts
}

// selfSignatures returns the valid user ID and direct-key self-signatures. The latest of either kind determines the
// primary key's expiry.
func selfSignatures(e *pgp.Entity) (all []*packet.Signature) {
	for _, id := range e.Identities {
		if s, err := id.Verify(time.Time{}, nil); err == nil {
			all = append(all, s)
		}
	}
	direct, err := e.LatestValidDirectSignature(time.Time{}, nil)
	// Skip the direct-key signatures that GnuPG makes only to designate a revoker.
	if err == nil && (direct.KeyLifetimeSecs != nil || direct.FlagsValid || e.PrimaryKey.Version >= 6) {
		all = append(all, direct)
	}
	return all
}

func subkey(sub *pgp.Subkey) componentKey {
	p := componentKey{public: sub.PublicKey, fault: weakKey(sub.PublicKey)}
	for _, r := range sub.Revocations {
		p.revoked = p.revoked || sub.Primary.PrimaryKey.VerifySubkeyRevocationSignature(r.Packet, sub.PublicKey) == nil
	}
	binding, err := sub.LatestValidBindingSignature(time.Time{}, nil)
	if err != nil {
		p.fault = &Fault{Unfit, "it was made with a subkey that its owner did not sign"}
		return p
	}
	p.expires, p.canSign = expiryOf(sub.PublicKey, binding), binding.FlagsValid && binding.FlagSign
	return p
}

// expiryOf returns k's expiry time according to the self-signature, or zero if k never expires.
func expiryOf(k *packet.PublicKey, self *packet.Signature) time.Time {
	if self.KeyLifetimeSecs == nil || *self.KeyLifetimeSecs == 0 {
		return time.Time{}
	}
	return k.CreationTime.Add(time.Duration(*self.KeyLifetimeSecs) * time.Second)
}

const minRSABits = 2048

func weakKey(k *packet.PublicKey) *Fault {
	switch k.PubKeyAlgo {
	case packet.PubKeyAlgoRSA, packet.PubKeyAlgoRSASignOnly, packet.PubKeyAlgoDSA:
		bits, err := k.BitLength()
		if err != nil {
			return &Fault{Unfit, err.Error()}
		}
		if bits < minRSABits {
			return &Fault{Weak, fmt.Sprintf("the key has %d bits and needs at least %d; ask for a new one", bits, minRSABits)}
		}
	}
	return nil
}
