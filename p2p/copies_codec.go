package p2p

import (
	"bufio"
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/libp2p/go-libp2p/core/crypto"
	ma "github.com/multiformats/go-multiaddr"
)

// An instance is one node process. Copies of a data directory share a key and peer ID, so each picks a random instance
// ID at startup and signs it with that key.

const (
	instanceIDSize = 16
	challengeSize  = 32
	// maxSignature is the maximum signature size in bytes for any key type.
	maxSignature = 512
	// instanceDomain is the domain separation prefix of the signatures and HMACs by which nodes that run with the same
	// key detect each other.
	instanceDomain = "dockchain-instance:"
)

type (
	instanceID [instanceIDSize]byte
	// A challenge is a nonce that a node signs to prove that it holds a key. The requester chooses it, to prevent
	// replayed responses.
	challenge [challengeSize]byte
	// A claim is the HMAC of the identity that a node signs as (Claim.Who). Only nodes with the same key can compare
	// it.
	claim [instanceIDSize]byte
)

// instanceResponseSize is the encoded size of an instanceResponse without its signature.
const instanceResponseSize = 2*instanceIDSize + 4

func newInstanceID() (n instanceID) {
	rand.Read(n[:])
	return n
}

func newChallenge() (c challenge) {
	rand.Read(c[:])
	return c
}

// instanceResponse identifies a node process, so that nodes that run with the same key can detect each other. The
// encoding is: random per-process ID (16 bytes), HMAC of the identity that the node signs as (16 bytes), signing
// priority (4 bytes, big endian), signature.
type instanceResponse struct {
	instance  instanceID
	claim     claim
	rank      uint32 // signing priority among nodes with the same key; see Claim
	signature []byte
}

func (a instanceResponse) signed(network string, c challenge) []byte {
	b := append([]byte(instanceDomain), network...)
	b = append(append(b, 0), c[:]...)
	return a.append(b)
}

func (a instanceResponse) append(b []byte) []byte {
	return binary.BigEndian.AppendUint32(append(append(b, a.instance[:]...), a.claim[:]...), a.rank)
}

func (a instanceResponse) encode() []byte {
	return append(a.append(nil), a.signature...)
}

func readInstance(b []byte) (a instanceResponse, err error) {
	if len(b) <= instanceResponseSize || len(b) > instanceResponseSize+maxSignature {
		return a, fmt.Errorf("%w: an instance of %d bytes", ErrBadFrame, len(b))
	}
	copy(a.instance[:], b)
	copy(a.claim[:], b[instanceIDSize:])
	a.rank = binary.BigEndian.Uint32(b[2*instanceIDSize:])
	a.signature = b[instanceResponseSize:]
	return a, nil
}

// sealClaim returns a truncated HMAC of text, which hides it from anyone without the key.
func sealClaim(key crypto.PrivKey, text string) (c claim, err error) {
	if text == "" {
		return c, nil
	}
	raw, err := key.Raw()
	if err != nil {
		return c, err
	}
	mac := hmac.New(sha256.New, raw)
	mac.Write([]byte(instanceDomain + text))
	copy(c[:], mac.Sum(nil))
	return c, nil
}

// observation is the signed response with which a node process identified itself, and the address from which it came.
// It is used to detect nodes that run with the same key.
type observation struct {
	addr string
	instanceResponse
}

const (
	// maxObservations limits how many connections with the same peer ID are checked to see whether they lead to
	// different processes.
	maxObservations    = 4
	maxObservationAddr = 256
	maxObservationSize = maxObservations * (maxObservationAddr + instanceResponseSize + maxSignature + 8)
)

// encodeObservations encodes the signed responses with which node processes identified themselves. Each becomes two
// length-prefixed frames: the node's address and its response.
func encodeObservations(all []observation) []byte {
	var b []byte
	for _, s := range all {
		b = appendFrame(appendFrame(b, []byte(s.addr)), s.encode())
	}
	return b
}

func decodeObservations(b []byte) ([]observation, error) {
	r := bufio.NewReader(bytes.NewReader(b))
	var all []observation
	for len(all) <= maxObservations {
		if _, err := r.Peek(1); err != nil {
			return all, nil
		}
		addr, err := readFrame(r, maxObservationAddr)
		if err != nil {
			return nil, err
		}
		if _, err := ma.NewMultiaddr(string(addr)); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrBadFrame, err)
		}
		answer, err := readFrame(r, instanceResponseSize+maxSignature)
		if err != nil {
			return nil, err
		}
		a, err := readInstance(answer)
		if err != nil {
			return nil, err
		}
		all = append(all, observation{string(addr), a})
	}
	return nil, fmt.Errorf("%w: more than %d instances", ErrTooLarge, maxObservations)
}
