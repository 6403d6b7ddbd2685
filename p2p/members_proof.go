package p2p

import (
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/crypto/chacha20poly1305"
)

// In a private network, each end of a connection sends one message right after the TLS handshake. The client goes
// first, and the server responds only to clients that know the secret.
//
//	<length, 2 bytes> sealed(0x00 <key, 32 bytes> <signature, 64 bytes> <credentials>)   a proof
//	<length, 2 bytes> sealed(0x01 <text>)                                                a refusal, by the server
//
// Both ends export a 32-byte channel binding from TLS (RFC 9266). The sender's label is "dockchain members", "client"
// or "server", and its peer ID, separated by spaces. The sender signs the label and the binding, and seals the message
// with ChaCha20-Poly1305 under HKDF-SHA256(secret, binding, label) with a zero nonce. A message is therefore valid for
// one connection and one direction, and unreadable without the secret.
const (
	exporterLabel = "EXPORTER-dockchain-members"
	msgProof      = 0
	msgRefusal    = 1
	// proofTimeout limits the membership handshake. It allows for high latency and packet loss.
	proofTimeout = 5 * time.Second
	// maxCredentials is the maximum size in bytes of the credentials that a node sends to prove its membership of a
	// private network. Larger credentials are omitted.
	maxCredentials = 60 << 10
	// maxRefusal limits the length of the message that tells a peer why its proof of membership was rejected.
	maxRefusal = 200
)

var errNoProof = errors.New("the peer sent no valid proof of membership")

// A handshakeParty is the client or the server in the exchange of membership proofs that starts each connection in a
// private network.
type handshakeParty struct {
	signed []byte // the message that this end signs to prove that it holds a member key
	aead   cipher.AEAD
}

func newHandshakeParty(secret, binding []byte, id peer.ID, isClient bool) (handshakeParty, error) {
	label := "dockchain members server " + id.String()
	if isClient {
		label = "dockchain members client " + id.String()
	}
	key, err := hkdf.Key(sha256.New, secret, binding, label, chacha20poly1305.KeySize)
	if err != nil {
		return handshakeParty{}, err
	}
	seal, err := chacha20poly1305.New(key)
	return handshakeParty{append([]byte(label), binding...), seal}, err
}

func (s handshakeParty) send(w io.Writer, message []byte) error {
	b := binary.BigEndian.AppendUint16(nil, uint16(len(message)+s.aead.Overhead())) //nolint:gosec // see maxCredentials
	_, err := w.Write(s.aead.Seal(b, make([]byte, s.aead.NonceSize()), message, nil))
	return err
}

func (s handshakeParty) prove(w io.Writer, key ed25519.PrivateKey, shown []byte) error {
	if len(shown) > maxCredentials {
		shown = nil
	}
	return s.send(w, slices.Concat([]byte{msgProof}, key[ed25519.SeedSize:], ed25519.Sign(key, s.signed), shown))
}

// refusedError is the reason that the peer gave for rejecting this node's membership.
type refusedError string

func (e refusedError) Error() string { return ErrNotMember.Error() + ": " + string(e) }
func (e refusedError) Unwrap() error { return ErrNotMember }

// receive reads and verifies the proof of network membership that s sent. It returns the sender's member key, and in
// shown the credentials for that key.
func (s handshakeParty) receive(r io.Reader) (key ed25519.PublicKey, shown []byte, err error) {
	var size [2]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errNoProof, err)
	}
	sealed, err := io.ReadAll(io.LimitReader(r, int64(binary.BigEndian.Uint16(size[:]))))
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errNoProof, err)
	}
	const keyEnd, proofEnd = 1 + ed25519.PublicKeySize, 1 + ed25519.PublicKeySize + ed25519.SignatureSize
	b, err := s.aead.Open(nil, make([]byte, s.aead.NonceSize()), sealed, nil)
	switch {
	case err != nil || len(b) == 0:
		return nil, nil, errNoProof
	case b[0] == msgRefusal:
		return nil, nil, refusedError(printable(string(b[1:]), maxRefusal))
	case b[0] != msgProof || len(b) < proofEnd || !ed25519.Verify(b[1:keyEnd], s.signed, b[keyEnd:proofEnd]):
		return nil, nil, errNoProof
	}
	return b[1:keyEnd], b[proofEnd:], nil
}

// A handshakeConn is an established TLS connection on which membership proofs are exchanged.
type handshakeConn struct {
	io.ReadWriter
	state         tls.ConnectionState
	local, remote peer.ID
	isClient      bool
}

// handshake proves to the peer on m that this node belongs to the private network, and verifies the peer's proof.
// sentRefusal reports whether this node rejected the peer and sent it the reason.
func (d *authenticator) handshake(m handshakeConn) (sentRefusal bool, err error) {
	key, shown := d.Credentials()
	if key == nil {
		return false, errors.New("this node has left the network")
	}
	binding, err := m.state.ExportKeyingMaterial(exporterLabel, nil, 32)
	if err != nil {
		return false, err
	}
	we, err := newHandshakeParty(d.Secret(), binding, m.local, m.isClient)
	if err != nil {
		return false, err
	}
	they, err := newHandshakeParty(d.Secret(), binding, m.remote, !m.isClient)
	if err != nil {
		return false, err
	}
	if m.isClient {
		if err := we.prove(m, key, shown); err != nil {
			return false, err
		}
		return false, d.verifyServer(m, they, key)
	}
	theirs, theirCredentials, err := they.receive(m)
	if err != nil {
		d.refused.Add(1)
		return false, err
	}
	if err := d.admit(m.remote, theirs, theirCredentials); err != nil {
		d.refused.Add(1)
		return we.send(m, append([]byte{msgRefusal}, printable(err.Error(), maxRefusal)...)) == nil, err
	}
	return false, we.prove(m, key, shown)
}

func (d *authenticator) verifyServer(m handshakeConn, they handshakeParty, own ed25519.PrivateKey) error {
	theirs, shown, err := they.receive(m)
	var refusal refusedError
	switch {
	case errors.As(err, &refusal):
		d.Heard(own, string(refusal))
		return err
	case errors.Is(err, io.EOF):
		return ErrNotMember
	case err != nil:
		return err
	}
	if err := d.admit(m.remote, theirs, shown); err != nil {
		return err
	}
	d.Heard(own, "")
	return nil
}
