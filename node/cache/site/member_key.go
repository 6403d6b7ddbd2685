package site

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/crypto/scrypt"

	"github.com/dockchains/dockchain/internal/lru"
)

// These scrypt parameters make each guess at a site's secret cost tens of milliseconds.
const scryptN, scryptR, scryptP = 1 << 14, 8, 1

// siteKey holds the keys derived from the secret that a group of nodes (a site) shares. Nodes use it to prove to each
// other that they know the secret. A proof names both peers and connections are authenticated, so no third party can
// replay it and it needs no nonce.
type siteKey struct {
	proofKey [32]byte // HMAC key for proving knowledge of the site's shared secret
	dhtKey   [32]byte // DHT key under which nodes with the same secret announce themselves
}

// derivedKeys caches the results of newSiteKey by the hash of its input, for processes that start several nodes.
var derivedKeys = lru.New[[sha256.Size]byte, siteKey](4)

// newSiteKey derives a siteKey from the secret, the site's name and the network's name.
func newSiteKey(secret []byte, site, network string) (k siteKey, err error) {
	salt := fmt.Appendf(nil, "dockchain site 1\n%q\n%q\n", network, site)
	input := sha256.Sum256(slices.Concat(salt, secret))
	if k, ok := derivedKeys.Get(input); ok {
		return k, nil
	}
	b, err := scrypt.Key(secret, salt, scryptN, scryptR, scryptP, len(k.proofKey)+len(k.dhtKey))
	if err != nil {
		return k, fmt.Errorf("deriving the site key: %w", err)
	}
	copy(k.dhtKey[:], b[copy(k.proofKey[:], b):])
	derivedKeys.Set(input, k)
	return k, nil
}

// dummySiteKey returns a random key for a node that has no site secret. That node then processes peers' handshakes the
// same way as a node that has one.
func dummySiteKey() (k siteKey, err error) {
	_, err = rand.Read(k.proofKey[:])
	return k, err
}

// proof returns the HMAC with which peer by proves to peer to that it knows the site's secret.
func (k *siteKey) proof(by, to peer.ID) []byte {
	mac := hmac.New(sha256.New, k.proofKey[:])
	for _, part := range []string{"dockchain site proof 1", string(by), string(to)} {
		mac.Write(binary.BigEndian.AppendUint32(nil, uint32(len(part))))
		mac.Write([]byte(part))
	}
	return mac.Sum(nil)
}

func (k *siteKey) verify(b []byte, by, to peer.ID) bool { return hmac.Equal(b, k.proof(by, to)) }
