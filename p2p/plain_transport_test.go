package p2p

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// moves says whether a raw stream may move to a connection without a cipher.
func moves(t *testing.T, c net.Conn) bool {
	t.Helper()
	_, ok := c.(*streamConn).bytes.(*switchingStream)
	return ok
}

// move has both ends trust each other, and awaits that the stream has moved.
func move(t *testing.T, a, b net.Conn) {
	t.Helper()
	for _, ends := range [][2]net.Conn{{a, b}, {b, a}} {
		ends[0].(*streamConn).Trust()
		await(t, "a stream to move", func() bool {
			say(t, ends[0], "to") // who writes hears of nothing but what it reads
			hear(t, ends[1], "to")
			say(t, ends[1], "fro")
			hear(t, ends[0], "fro")
			return ends[0].(*streamConn).bytes.(*switchingStream).hasSwitched()
		})
	}
}

// portOf is where a host listens.
func portOf(t *testing.T, h *Host) string {
	t.Helper()
	for _, c := range h.base.Network().ListenAddresses() {
		if port, err := c.ValueForProtocol(6); err == nil {
			return "127.0.0.1:" + port
		}
	}
	t.Fatal("the host does not listen on TCP")
	return ""
}

// Each direction of a LAN stream stays encrypted until its sender is trusted.
func TestNeighboursMoveToPlainConnections(t *testing.T) {
	t.Parallel()
	_, _, dialled, accepted := streams(t, tcpAndQUIC[:1])
	comes := func(c net.Conn) bool { return c.(*streamConn).bytes.(*switchingStream).hasSwitched() }
	dialled.(*streamConn).Trust()
	await(t, "the stream to move", func() bool {
		say(t, dialled, "to")
		hear(t, accepted, "to")
		say(t, accepted, "fro")
		hear(t, dialled, "fro")
		return comes(dialled)
	})
	if comes(accepted) {
		t.Error("what is sent to who has not trusted the sender is not encrypted")
	}
	move(t, dialled, accepted)

	_, _, dialled, accepted = streams(t, tcpAndQUIC[1:])
	if moves(t, dialled) || moves(t, accepted) {
		t.Error("a stream over QUIC moves")
	}
}

// EncryptLAN on either end keeps a stream encrypted.
func TestEitherEndCanHaveStreamsEncrypted(t *testing.T) {
	t.Parallel()
	a := openHost(t, nil)
	b := openHost(t, func(c *Config) { c.EncryptLAN = true })
	connect(t, a, b)
	for name, ends := range map[string][2]*Host{"dialled": {b, a}, "accepted": {a, b}} {
		c, other := stream(t, ends[0], ends[1])
		if moves(t, c) || moves(t, other) {
			t.Errorf("%s by who wants it encrypted, a stream moves", name)
		}
	}
}

// A plain stream closes with its libp2p connection, so blocking a peer ends it.
func TestPlainStreamsEndWithTheConnection(t *testing.T) {
	t.Parallel()
	a, b, dialled, accepted := streams(t, tcpAndQUIC[:1])
	move(t, dialled, accepted)
	b.Block(a.ID(), time.Minute)
	for name, c := range map[string]net.Conn{"dialled": dialled, "accepted": accepted} {
		c.SetReadDeadline(time.Now().Add(patience))
		if _, err := c.Read(make([]byte, 1)); err == nil || isTimeout(err) {
			t.Errorf("reading what was %s from a peer that was blocked = %v", name, err)
		}
	}
}

// SendFile writes the header and the file range in order, even to a slow reader.
func TestFilesAreSentOnPlainStreams(t *testing.T) {
	t.Parallel()
	content := make([]byte, 9<<20)
	rand.Read(content)
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	const off, n = 12345, 8 << 20
	_, _, dialled, accepted := streams(t, tcpAndQUIC[:1])
	if err := dialled.(*streamConn).SendFile([]byte("head"), f, off, n); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("sending on a stream that has not moved = %v", err)
	}
	move(t, dialled, accepted)
	for name, ends := range map[string][2]net.Conn{"dialled": {dialled, accepted}, "accepted": {accepted, dialled}} {
		sent := make(chan error, 1)
		go func() { sent <- ends[0].(*streamConn).SendFile([]byte("head"), f, off, n) }()
		got := make([]byte, 4+n)
		if _, err := io.ReadFull(ends[1], got); err != nil {
			t.Fatal(err)
		}
		if err := receive(t, "end of sending", sent); err != nil {
			t.Errorf("sending on what was %s: %v", name, err)
		}
		if string(got[:4]) != "head" || !bytes.Equal(got[4:], content[off:off+n]) {
			t.Errorf("what was sent on what was %s is something else", name)
		}
	}
	if err := dialled.(*streamConn).SendFile(nil, f, 9<<20-5, 10); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("sending more than there is = %v", err)
	}

	_, _, dialled, accepted = streamsOf(t, func(c *Config) { c.EncryptLAN = true })
	if err := dialled.(*streamConn).SendFile([]byte("head"), f, off, n); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("sending on an encrypted stream = %v", err)
	}
	say(t, dialled, "still")
	hear(t, accepted, "still")
}

func isTimeout(err error) bool {
	var e net.Error
	return errors.As(err, &e) && e.Timeout()
}

// A plain connection needs a valid token, and a token works only once.
func TestPlainCallsAreAuthenticated(t *testing.T) {
	t.Parallel()
	b := openHost(t, nil)
	b.HandleStream(func(peer.ID, net.Conn) { t.Error("a stranger got a stream") })
	hungUp := func(what string, say []byte) {
		t.Helper()
		c, err := net.Dial("tcp", portOf(t, b))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.SetDeadline(time.Now().Add(patience))
		if _, err := c.Write(say); err != nil {
			t.Fatal(err)
		}
		if n, err := c.Read(make([]byte, 1)); err == nil || isTimeout(err) {
			t.Errorf("%s: %d bytes and %v, want it closed", what, n, err)
		}
	}
	hungUp("a guess", append([]byte(plainMagic), make([]byte, 16)...))
	hungUp("something that begins so", []byte("d123456789012345678901234"))

	o := plainOffer{dialToken: plainToken{1}, replyToken: plainToken{2}}
	called := b.plain.expect(o)
	call := append([]byte(plainMagic), o.dialToken[:]...)
	c, err := net.Dial("tcp", portOf(t, b))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write(call); err != nil {
		t.Fatal(err)
	}
	receive(t, "call", called).Close()
	hungUp("the same once more", call)
}

// After corrupt plain data, new streams in both directions stay encrypted. On an encrypted stream, Doubt returns
// false.
func TestDoubtedStreamsAreEncryptedNext(t *testing.T) {
	t.Parallel()
	a, b, dialled, accepted := streams(t, tcpAndQUIC[:1])
	another, _ := stream(t, b, a)
	if dialled.(*streamConn).Doubt() {
		t.Error("what came encrypted is doubted")
	}
	move(t, dialled, accepted)
	if !dialled.(*streamConn).Doubt() {
		t.Fatal("only the peer can be to blame for what came without a cipher")
	}
	another.SetReadDeadline(time.Now().Add(patience))
	if _, err := another.Read(make([]byte, 1)); err == nil || isTimeout(err) {
		t.Errorf("another plain stream with the peer goes on: %v", err)
	}
	c, other := stream(t, a, b)
	if moves(t, c) || moves(t, other) {
		t.Error("the next stream that was dialled by who doubts moves")
	}
	offers := func() map[plainToken]chan net.Conn {
		a.plain.mu.Lock()
		defer a.plain.mu.Unlock()
		return maps.Clone(a.plain.offers)
	}
	before := offers() // nobody may have taken up the first one
	stream(t, b, a)
	for call := range offers() {
		if before[call] == nil {
			t.Error("who doubts a peer offers it a connection without a cipher")
		}
	}
}

// After a failed plain dial, streams to the peer stay encrypted without another attempt.
func TestStreamsAreEncryptedWhereNobodyCanCall(t *testing.T) {
	t.Parallel()
	b, a := pair(t, nil) // b dialled, so a calls where b says
	got := make(chan net.Conn, 1)
	b.HandleStream(func(_ peer.ID, c net.Conn) { got <- c })
	// Another program has the port where b should be: it hears the call and knows no answer.
	impostor, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer impostor.Close()
	go func() {
		c, err := impostor.Accept()
		if err != nil {
			return
		}
		io.CopyN(io.Discard, c, int64(plainHelloSize))
		c.Write(make([]byte, len(plainToken{})))
		c.Close()
	}()
	b.base.SetStreamHandler(b.plainProto, func(s network.Stream) {
		o := plainOffer{port: impostor.Addr().(*net.TCPAddr).AddrPort().Port(), replyToken: plainToken{1}}
		s.Write(append([]byte{msgOffer}, o.encode()...))
		b.dispatchStream(s, newSwitchingStream(s))
	})
	c, err := a.DialStream(t.Context(), b.ID())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.(*streamConn).Trust()
	say(t, c, "hello")
	other := receive(t, "stream", got)
	hear(t, other, "hello")
	say(t, other, "hello")
	hear(t, c, "hello")
	await(t, "the call to fail", func() bool { return a.plain.unreachable.has(b.ID()) })
	say(t, other, "goes on")
	hear(t, c, "goes on")
	if c.(*streamConn).bytes.(*switchingStream).hasSwitched() {
		t.Error("a stream moved to somebody else")
	}
	next, err := a.DialStream(t.Context(), b.ID())
	if err != nil {
		t.Fatal(err)
	}
	defer next.Close()
	if moves(t, next) {
		t.Error("the neighbour is called again")
	}
}

// Silent connections do not block the listener.
func TestSilentConnsDoNotBlockListener(t *testing.T) {
	t.Parallel()
	a, b := openHost(t, nil), openHost(t, nil)
	for range maxSniffing + 10 {
		c, err := net.Dial("tcp", portOf(t, b))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	connect(t, a, b)
}

// A switchingStream accepts or rejects arbitrary input without a panic.
func FuzzMoving(f *testing.F) {
	o := plainOffer{port: 4747, dialToken: plainToken{1}, replyToken: plainToken{2}}
	f.Add(append([]byte{msgOffer}, o.encode()...))
	f.Add([]byte{msgData, 0, 0, 0, 2, 'h', 'i', msgSwitch, msgData, 0, 0, 0, 1, '!'})
	f.Add([]byte{msgSwitched})
	f.Add([]byte{msgData, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		m := newSwitchingStream(saidStream{Reader: bytes.NewReader(b)})
		heard := make(chan plainOffer, 1)
		m.onOffer = func(o plainOffer) { heard <- o }
		got, err := io.ReadAll(m)
		if len(got) > len(b) || m.hasSwitched() {
			t.Errorf("%x is read as %x, %v", b, got, err)
		}
	})
}

// A saidStream is what was said on a stream, and nothing else.
type saidStream struct {
	network.Stream
	io.Reader
}

func (s saidStream) Read(b []byte) (int, error) { return s.Reader.Read(b) }
