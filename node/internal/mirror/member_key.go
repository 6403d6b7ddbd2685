package mirror

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/crypto/scrypt"
)

// How much work one guess at a secret is: scrypt's N, r and p, some tens of milliseconds.
const scryptN, scryptR, scryptP = 1 << 14, 8, 1

// siteKey is what members make of the site's secret. Connections are authenticated, so a
// proof is good that names both ends: nobody else can use it, and it needs no nonce.
type siteKey struct {
	proofKey [32]byte // makes proofs
	dhtKey   [32]byte // is where members find each other in the DHT
}

// newSiteKey makes it of the secret, the site's name and the network's.
func newSiteKey(secret []byte, site, network string) (k siteKey, err error) {
	salt := fmt.Appendf(nil, "dockchain site 1\n%q\n%q\n", network, site)
	b, err := scrypt.Key(secret, salt, scryptN, scryptR, scryptP, len(k.proofKey)+len(k.dhtKey))
	if err != nil {
		return k, fmt.Errorf("making the key of the site: %w", err)
	}
	copy(k.dhtKey[:], b[copy(k.proofKey[:], b):])
	return k, nil
}

// dummySiteKey is for nodes without a secret, so that they do with a proof what others do.
func dummySiteKey() (k siteKey, err error) {
	_, err = rand.Read(k.proofKey[:])
	return k, err
}

// proof shows to one peer that another knows the secret.
func (k *siteKey) proof(by, to peer.ID) []byte {
	mac := hmac.New(sha256.New, k.proofKey[:])
	for _, part := range []string{"dockchain site proof 1", string(by), string(to)} {
		mac.Write(binary.BigEndian.AppendUint32(nil, uint32(len(part))))
		mac.Write([]byte(part))
	}
	return mac.Sum(nil)
}

func (k *siteKey) verify(b []byte, by, to peer.ID) bool { return hmac.Equal(b, k.proof(by, to)) }
