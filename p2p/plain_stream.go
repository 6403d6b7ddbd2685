package p2p

import (
	"bufio"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
)

// What is said on the encrypted stream of a moving one: see "Plain streams" in the package
// comment.
const (
	msgOffer    = 1
	msgData     = 2 // a length, 4 bytes, and so many bytes
	msgSwitch   = 3
	msgSwitched = 4

	dataHeaderSize = 1 + 4
	// maxDataSize bounds the bytes said at once.
	maxDataSize = 1 << 20
	// maxCoalescedData is how many are copied to go out in one write.
	maxCoalescedData = 16 << 10
)

// errPlainProtocol: the peer does not keep to the protocol of plain streams.
var errPlainProtocol = errors.New("peer broke the protocol of plain streams")

// A switchingStream stream begins encrypted. Each direction moves to a connection of its own
// without a cipher when there is one and the receiver trusts the sender.
type switchingStream struct {
	stream network.Stream
	in     *bufio.Reader // from the stream
	left   int           // of the part that is read

	// onOffer gets the offer of the peer, in a goroutine of its own. Nil where this end
	// made one.
	onOffer func(plainOffer)
	// onBroken is called when the stream ends after what comes has moved.
	onBroken func()

	writeMu sync.Mutex // held while something is written

	// mu guards what follows. It may be taken while w is held.
	mu                          sync.Mutex
	plain                       net.Conn // nil until there is one
	closed                      bool
	trusts, switchRequested     bool // the peer; and it was told
	trusted                     bool // by the peer
	readsPlain, writesPlain     bool // on plain: what is read, what is written
	readDeadline, writeDeadline time.Time
}

func newSwitchingStream(s network.Stream) *switchingStream {
	return &switchingStream{stream: s, in: bufio.NewReader(s)}
}

// attach gives the stream a connection to move to.
func (m *switchingStream) attach(c net.Conn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || m.plain != nil {
		_ = c.Close()
		return
	}
	m.plain = c
	m.requestSwitch()
}

// trust has what comes move as soon as it can.
func (m *switchingStream) trust() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.trusts = true
	m.requestSwitch()
}

// requestSwitch tells the peer, once. The caller holds mu.
func (m *switchingStream) requestSwitch() {
	if m.trusts && m.plain != nil && !m.switchRequested {
		m.switchRequested = true
		go func() {
			m.writeMu.Lock()
			defer m.writeMu.Unlock()
			_, _ = m.stream.Write([]byte{msgSwitch}) // who reads hears of an error
		}()
	}
}

// hasSwitched says whether what comes does so without a cipher.
func (m *switchingStream) hasSwitched() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.readsPlain
}

// Read implements io.Reader.
func (m *switchingStream) Read(b []byte) (int, error) {
	for {
		m.mu.Lock()
		comes := m.readsPlain
		m.mu.Unlock()
		if comes {
			return m.plain.Read(b)
		}
		if m.left > 0 {
			n, err := m.in.Read(b[:min(len(b), m.left)])
			m.left -= n
			return n, err
		}
		if err := m.readControl(); err != nil {
			return 0, err
		}
	}
}

// readControl takes in what the peer says beside parts, and the head of one. When a deadline ends
// it, it can be called again.
func (m *switchingStream) readControl() error {
	kind, err := m.in.Peek(1)
	if err != nil {
		return err
	}
	size := 1
	switch kind[0] {
	case msgData:
		size = dataHeaderSize
	case msgOffer:
		size += offerSize
	}
	b, err := m.in.Peek(size)
	if err != nil {
		return err
	}
	_, _ = m.in.Discard(size) // it is in the buffer, and stays there until more is read
	return m.handleControl(b[0], b[1:])
}

func (m *switchingStream) handleControl(kind byte, b []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case kind == msgData && !m.readsPlain:
		n := binary.BigEndian.Uint32(b)
		if n == 0 || n > maxDataSize {
			return errPlainProtocol
		}
		m.left = int(n)
	case kind == msgOffer && m.onOffer != nil:
		go m.onOffer(parseOffer(b))
		m.onOffer = nil
	case kind == msgSwitch && !m.trusted:
		m.trusted = true
	case kind == msgSwitched && m.switchRequested && !m.readsPlain:
		m.readsPlain = true
		_ = m.stream.SetReadDeadline(time.Time{})
		_ = m.plain.SetReadDeadline(m.readDeadline)
		go m.watch()
	default:
		return errPlainProtocol
	}
	return nil
}

// watch goes on to hear when what comes has moved, until the stream ends.
func (m *switchingStream) watch() {
	for m.readControl() == nil {
	}
	m.onBroken()
}

// plainWriter is where this end writes without a cipher, nil while it does not. The caller holds w.
func (m *switchingStream) plainWriter() (net.Conn, error) {
	m.mu.Lock()
	plain, goes, may := m.plain, m.writesPlain, m.trusted && m.plain != nil
	m.mu.Unlock()
	if goes || !may {
		if !goes {
			plain = nil
		}
		return plain, nil
	}
	if _, err := m.stream.Write([]byte{msgSwitched}); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writesPlain = true
	_ = m.stream.SetWriteDeadline(time.Time{})
	return plain, plain.SetWriteDeadline(m.writeDeadline)
}

// Write implements io.Writer.
func (m *switchingStream) Write(b []byte) (written int, err error) {
	m.writeMu.Lock()
	defer m.writeMu.Unlock()
	out, err := m.plainWriter()
	if err != nil {
		return 0, err
	}
	if out != nil {
		return out.Write(b)
	}
	for len(b) > 0 {
		part := b[:min(len(b), maxDataSize)]
		head := binary.BigEndian.AppendUint32(append(make([]byte, 0, dataHeaderSize), msgData), uint32(len(part)))
		first := 0 // bytes of the part that go out with its head
		if len(part) <= maxCoalescedData {
			head, first = append(head, part...), len(part)
		}
		if _, err := m.stream.Write(head); err != nil {
			return written, err
		}
		n, err := first, error(nil)
		if first < len(part) {
			n, err = m.stream.Write(part)
		}
		written += n
		if err != nil {
			return written, err
		}
		b = b[len(part):]
	}
	return written, nil
}

// sendFile writes head and a part of a file; see streamConn.SendFile.
func (m *switchingStream) sendFile(head []byte, f *os.File, off, n int64) (sent int64, err error) {
	m.writeMu.Lock()
	defer m.writeMu.Unlock()
	out, err := m.plainWriter()
	if err != nil {
		return 0, err
	}
	tcp, ok := out.(*net.TCPConn)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	return sendFile(tcp, head, f, off, n)
}

// SetDeadline implements byteStream.
func (m *switchingStream) SetDeadline(t time.Time) error {
	return errors.Join(m.SetReadDeadline(t), m.SetWriteDeadline(t))
}

// SetReadDeadline implements byteStream.
func (m *switchingStream) SetReadDeadline(t time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.readDeadline = t
	if m.readsPlain {
		return m.plain.SetReadDeadline(t)
	}
	return m.stream.SetReadDeadline(t)
}

// SetWriteDeadline implements byteStream.
func (m *switchingStream) SetWriteDeadline(t time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writeDeadline = t
	if m.writesPlain {
		return m.plain.SetWriteDeadline(t)
	}
	return m.stream.SetWriteDeadline(t)
}

// closePlain closes the connection without a cipher, now or when it comes.
func (m *switchingStream) closePlain() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return nil
	}
	m.closed = true
	if m.plain == nil {
		return nil
	}
	return m.plain.Close()
}
