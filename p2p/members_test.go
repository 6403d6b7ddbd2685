package p2p

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

// A club has a list that all its members share.
type club struct {
	mu  sync.Mutex
	out map[string]bool
}

type clubMember struct {
	*club
	secret string
	key    ed25519.PrivateKey
	heard  atomic.Pointer[string]
}

func (c *club) member(secret, seed string) *clubMember {
	return &clubMember{club: c, secret: secret, key: ed25519.NewKeyFromSeed(bytes.Repeat([]byte(seed), ed25519.SeedSize))}
}

func (c *club) remove(m *clubMember) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.out = map[string]bool{string(m.key[ed25519.SeedSize:]): true}
}

func (m *clubMember) Secret() []byte                             { return []byte(m.secret) }
func (m *clubMember) Credentials() (ed25519.PrivateKey, []byte)  { return m.key, []byte("shown") }
func (m *clubMember) Heard(_ ed25519.PrivateKey, refusal string) { m.heard.Store(&refusal) }

func (c *club) Admit(key ed25519.PublicKey, shown []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out[string(key)] || string(shown) != "shown" {
		return errors.New("you are out\x1b")
	}
	return nil
}

func TestOnlyMembersGetIn(t *testing.T) {
	t.Parallel()
	for _, listen := range []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"} {
		t.Run(listen, func(t *testing.T) {
			t.Parallel()
			c := &club{}
			host := func(m Members) *Host {
				return startHost(t, func(cfg *Config) { cfg.Listen, cfg.Members = []string{listen}, m })
			}
			forBob := c.member("secret", "b")
			alice, bob := host(c.member("secret", "a")), host(forBob)
			connect(t, bob, alice)
			await(t, "alice to know bob's key", func() bool { return alice.MemberKeys()[bob.ID()].Equal(forBob.key.Public()) })

			if err := host(c.member("another", "c")).Connect(t.Context(), alice.Addrs()[0]); err == nil {
				t.Error("a node with another secret got in")
			} else if strings.Contains(listen, "/tcp/") && !strings.Contains(err.Error(), ErrNotMember.Error()) {
				t.Errorf("a node with another secret got %q, want %q", err, ErrNotMember)
			}
			open := host(nil)
			_ = open.Connect(t.Context(), alice.Addrs()[0]) // over QUIC it believes so for a while
			if _, err := open.Request(t.Context(), alice.ID(), opInstance, nil); err == nil || errors.As(err, new(*RemoteError)) {
				t.Errorf("a node of an open network was answered: %v", err)
			}
			await(t, "both to be counted", func() bool { return alice.Stats().StrangersRefused >= 2 })

			c.remove(forBob)
			alice.MembersChanged()
			await(t, "bob to be cut off", func() bool { return len(alice.Peers()) == 0 && len(bob.Peers()) == 0 })
			// If alice calls him meanwhile, he believes in that connection until she hangs up.
			await(t, "bob to be refused", func() bool {
				err := bob.Connect(t.Context(), alice.Addrs()[0])
				if alice.hasConn(bob.ID()) {
					t.Fatal("bob got in again")
				}
				return err != nil
			})
			if refusal := *forBob.heard.Load(); !strings.HasPrefix(refusal, "you are out") || strings.Contains(refusal, "\x1b") {
				t.Errorf("bob heard %q", refusal)
			}
		})
	}
}

func testSpeaker(t testing.TB, secret, binding, id string, isClient bool) handshakeParty {
	t.Helper()
	s, err := newHandshakeParty([]byte(secret), []byte(binding), peer.ID(id), isClient)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A proof is good for one secret, connection, peer and direction, and does not show its key.
func TestProofIsBound(t *testing.T) {
	t.Parallel()
	key := (&club{}).member("", "k").key
	var said bytes.Buffer
	if err := testSpeaker(t, "secret", "connection", "bob", true).prove(&said, key, []byte("shown")); err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(said.Bytes(), key[ed25519.SeedSize:]) {
		t.Error("the key is readable")
	}
	got, shown, err := testSpeaker(t, "secret", "connection", "bob", true).receive(bytes.NewReader(said.Bytes()))
	if err != nil || !got.Equal(key.Public()) || string(shown) != "shown" {
		t.Errorf("heard %x, %q: %v", got, shown, err)
	}
	for name, s := range map[string]handshakeParty{
		"secret": testSpeaker(t, "other", "connection", "bob", true), "connection": testSpeaker(t, "secret", "other", "bob", true),
		"peer": testSpeaker(t, "secret", "connection", "eve", true), "direction": testSpeaker(t, "secret", "connection", "bob", false),
	} {
		if _, _, err := s.receive(bytes.NewReader(said.Bytes())); !errors.Is(err, errNoProof) {
			t.Errorf("with another %s: %v", name, err)
		}
	}
}

// Even with the secret, only a signature for this connection makes a valid proof.
func FuzzProof(f *testing.F) {
	key := (&club{}).member("", "k").key
	s := testSpeaker(f, "secret", "connection", "bob", true)
	f.Add([]byte{})
	f.Add([]byte("\x01no"))
	f.Add(append(append([]byte{msgProof}, key[ed25519.SeedSize:]...), ed25519.Sign(key, s.signed)...))
	f.Add(append(append([]byte{msgProof}, key[ed25519.SeedSize:]...), ed25519.Sign(key, []byte("another connection"))...))
	f.Fuzz(func(t *testing.T, message []byte) {
		if _, _, err := s.receive(bytes.NewReader(message)); err == nil {
			t.Error("bytes without a seal are a proof")
		}
		var said bytes.Buffer
		if err := s.send(&said, message[:min(len(message), maxCredentials)]); err != nil {
			t.Fatal(err)
		}
		if got, _, err := s.receive(&said); err == nil && !ed25519.Verify(got, s.signed, message[33:97]) {
			t.Errorf("%x is a proof", message)
		}
	})
}
