package registry

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/flate"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/p2p/press"
)

// Layers may be stored as uncompressed tar files. They are compressed in transit for remote clients that accept a
// content coding (RFC 9110, 8.4), as containerd and all clients built on Go's net/http do. The client ends up with the
// same bytes. Blocks are sent uncompressed while the link is faster than the compressor.

const (
	// minEncodedSize is the size of the smallest blob that is worth compressing.
	minEncodedSize = 64 << 10
	// encodedBlock is how many bytes of a blob are compressed at a time. plainBlock is how many are sent at a time
	// without compression, few enough that a few writes reveal the connection's speed.
	encodedBlock = 256 << 10
	plainBlock   = 64 << 10
	// maxConcurrentEncodes limits the responses that hold compression buffers. All compression shares one core, so
	// more would only wait.
	maxConcurrentEncodes = 32
	// gunzipRate is roughly how many bytes per second clients can gunzip. On a faster link, gzip would slow them down.
	gunzipRate = 100 << 20
)

// A coding is an HTTP content coding for blobs. All responses with the same coding share one compressor, and so one
// core.
type coding struct {
	name        string
	compressor  *press.Press
	maxLinkRate float64 // bytes per second above which not to compress; 0: the compressor decides
	head        []byte  // bytes that start the encoded response body, such as the gzip header
	// plain appends block to b, framed but uncompressed.
	plain func(b, block []byte) []byte
	// tail appends the stream's trailer, given the content's CRC-32 and length.
	tail func(b []byte, sum uint32, n int64) []byte
}

// newCodings returns the supported content codings in order of preference.
func newCodings() ([]*coding, error) {
	z, err := press.Zstd(encodedBlock)
	if err != nil {
		return nil, err
	}
	g, err := flate.NewWriter(nil, flate.BestSpeed)
	if err != nil {
		return nil, err
	}
	return []*coding{
		{name: "zstd", compressor: press.New(z), plain: plainFrame,
			tail: func(b []byte, _ uint32, _ int64) []byte { return b }},
		{name: "gzip", compressor: press.New(func(b, block []byte, _ bool) []byte { return appendDeflated(g, b, block) }), maxLinkRate: gunzipRate,
			head: []byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 4, 255}, plain: appendStored, tail: endGzip},
	}, nil
}

// plainFrame appends block to b as a zstd frame of raw blocks (RFC 8878).
func plainFrame(b, block []byte) []byte {
	const most = 128 << 10
	b = append(b, 0x28, 0xb5, 0x2f, 0xfd, 0xa0) // single segment, 4-byte content size
	b = binary.LittleEndian.AppendUint32(b, uint32(len(block)))
	for part := range slices.Chunk(block, most) {
		header := uint32(len(part)) << 3
		if block = block[len(part):]; len(block) == 0 {
			header |= 1 // Last_Block
		}
		b = append(b, byte(header), byte(header>>8), byte(header>>16))
		b = append(b, part...)
	}
	return b
}

// appendDeflated appends block to b as deflate data that has no back-references to earlier blocks and ends on a byte
// boundary.
func appendDeflated(w *flate.Writer, b, block []byte) []byte {
	to := appender(b)
	w.Reset(&to)
	_, _ = w.Write(block) // appender never fails
	_ = w.Flush()
	return to
}

type appender []byte

func (a *appender) Write(b []byte) (int, error) {
	*a = append(*a, b...)
	return len(b), nil
}

// appendStored appends block to b as uncompressed deflate blocks (RFC 1951).
func appendStored(b, block []byte) []byte {
	for part := range slices.Chunk(block, 1<<16-1) {
		n := uint16(len(part))
		b = binary.LittleEndian.AppendUint16(append(b, 0), n)
		b = append(binary.LittleEndian.AppendUint16(b, ^n), part...)
	}
	return b
}

// endGzip appends an empty final deflate block and the gzip trailer (RFC 1952) to b. sum and n are the CRC-32 and the
// length in bytes of the uncompressed content.
func endGzip(b []byte, sum uint32, n int64) []byte {
	b = binary.LittleEndian.AppendUint32(append(b, 1, 0, 0, 0xff, 0xff), sum)
	return binary.LittleEndian.AppendUint32(b, uint32(n))
}

// encoder holds the content codings, compression statistics, and the measured link speeds of clients.
type encoder struct {
	stack   sockets.Stack
	codings []*coding
	saved   atomic.Int64 // bytes saved by compression
	active  atomic.Int32 // number of responses that hold or asked for a compression buffer

	links *lru.LRU[netip.Addr, linkSpeed]
}

func newEncoder(stack sockets.Stack, codings []*coding) *encoder {
	return &encoder{stack: stack, codings: codings, links: lru.New[netip.Addr, linkSpeed](maxHosts)}
}

// linkSpeed records whether a client's link was too fast for compression during the last response.
type linkSpeed struct {
	fast bool
	at   time.Time
}

// fastLinkTTL is how long a client on a fast link is sent uncompressed blobs before its link is measured again.
const fastLinkTTL = 10 * time.Minute

// Saved returns the number of bytes that compressing blobs in transit has saved.
func (r *Registry) Saved() int64 { return r.encoder.saved.Load() }

// selectCoding returns the content coding for sending f, or nil to send it unchanged. It never encodes ranges, already
// compressed blobs, or HEAD responses, which must report the real length.
func (e *encoder) selectCoding(req *http.Request, f *os.File, size int64, now time.Time) *coding {
	if req.Method == http.MethodHead {
		return nil
	}
	for _, partial := range []string{"Range", "If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since"} {
		if req.Header.Get(partial) != "" {
			return nil
		}
	}
	c := codingOf(e.codings, req.Header.Values("Accept-Encoding"))
	if c == nil || size < minEncodedSize {
		return nil
	}
	if link, known := e.linkTo(clientOf(req), now); known && link.fast {
		return nil
	}
	var head [press.HeadSize]byte
	if _, err := f.ReadAt(head[:], 0); err != nil || press.IsCompressed(head[:]) {
		return nil
	}
	if e.isLocalAddr(clientOf(req)) { // last, because it lists the machine's interfaces
		return nil
	}
	return c
}

// codingOf returns the coding with the highest weight in an Accept-Encoding header, or nil. Ties go to the earlier
// coding.
func codingOf(codings []*coding, header []string) (best *coding) {
	most := 0.0
	for _, c := range codings {
		for item := range strings.SplitSeq(strings.Join(header, ","), ",") {
			name, weight, weighted := strings.Cut(item, ";")
			if !strings.EqualFold(strings.TrimSpace(name), c.name) {
				continue
			}
			q := 1.0
			if weighted {
				weight, _ = strings.CutPrefix(strings.ToLower(strings.TrimSpace(weight)), "q=")
				q, _ = strconv.ParseFloat(weight, 64) // an invalid weight is 0: not accepted
			}
			if q > most {
				most, best = q, c
			}
		}
	}
	return best
}

// clientOf returns the request's remote IP address, or the zero Addr if it has none.
func clientOf(req *http.Request) netip.Addr {
	at, _ := netip.ParseAddrPort(req.RemoteAddr)
	return at.Addr().Unmap().WithZone("")
}

// isLocalAddr reports whether a belongs to this machine. It returns true when in doubt.
func (e *encoder) isLocalAddr(a netip.Addr) bool {
	if !a.IsValid() || a.IsLoopback() {
		return true
	}
	all, err := e.stack.InterfaceAddrs()
	return err != nil || slices.ContainsFunc(all, func(other net.Addr) bool {
		p, err := netip.ParsePrefix(other.String())
		return err == nil && p.Addr().Unmap() == a
	})
}

func (e *encoder) linkTo(a netip.Addr, now time.Time) (link linkSpeed, known bool) {
	link, known = e.links.Get(a)
	return link, known && now.Sub(link.at).Abs() < fastLinkTTL
}

// buffers holds the input and output buffers for encoding one block, and their pool.
type buffers struct {
	in, out []byte
	of      *sync.Pool
}

func buffersFor(block int) *sync.Pool {
	p := &sync.Pool{}
	p.New = func() any { return &buffers{make([]byte, block), make([]byte, 0, block+16<<10), p} }
	return p
}

// encodedBuffers and plainBuffers pool the buffers for compressed and uncompressed blocks.
var encodedBuffers, plainBuffers = buffersFor(encodedBlock), buffersFor(plainBlock)

// sendEncoded sends f with content coding c. It returns only read errors, after which the caller must abort the
// response so that the client notices the truncation.
func (r *Registry) sendEncoded(x *requestState, f *os.File, size int64, c *coding) error {
	h := x.w.Header()
	h.Set("Content-Encoding", c.name)
	h.Set("ETag", "W/"+h.Get("ETag")) // weak, because ranges refer to the unencoded bytes
	x.w.WriteHeader(http.StatusOK)
	client := clientOf(x.req)
	last, known := r.encoder.linkTo(client, r.Now())
	a := encodedResponse{coding: c, link: press.Link{Quick: (!known && c.maxLinkRate > 0) || last.fast}}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	buf := plainBuffers.Get().(*buffers)
	defer func() { buf.of.Put(buf) }()
	out := append(buf.out[:0], c.head...)
	sum := uint32(0)
	for left := size; left > 0; {
		if !a.link.Quick && !a.isPlain && buf.of == plainBuffers {
			if a.isPlain = r.encoder.active.Add(1) > maxConcurrentEncodes; !a.isPlain {
				more := encodedBuffers.Get().(*buffers)
				out = append(more.out[:0], out...)
				buf.of.Put(buf)
				buf = more
			}
			defer r.encoder.active.Add(-1) // deferred at most once; the buffer is held to the end
		}
		block := buf.in[:min(left, a.step())]
		if _, err := io.ReadFull(f, block); err != nil {
			return errors.Join(err, io.ErrUnexpectedEOF)
		}
		left -= int64(len(block))
		sum = crc32.Update(sum, crc32.IEEETable, block)
		began := time.Now()
		out = a.encode(out, block)
		pressed := time.Since(began)
		if left == 0 {
			out = c.tail(out, sum, size)
		}
		if err := x.w.send(out, int64(len(block))); err != nil {
			return nil // the client is gone
		}
		a.wrote(len(out), pressed)
		r.encoder.saved.Add(int64(len(block) - len(out)))
		out = out[:0]
	}
	if a.link.Known {
		r.encoder.links.Set(client, linkSpeed{a.link.Quick, r.Now()})
	}
	return nil
}

// encodedResponse decides, block by block, whether to compress one blob response, depending on whether compression
// speeds up the transfer.
type encodedResponse struct {
	*coding
	link    press.Link
	density press.Density
	isPlain bool // send uncompressed, because no compression buffer was available
}

// step returns how many bytes of the blob to read and encode next.
func (a *encodedResponse) step() int64 {
	if a.link.Quick || a.isPlain {
		return plainBlock
	}
	return encodedBlock
}

// encode appends block to b, compressed if that speeds up the transfer.
func (a *encodedResponse) encode(b, block []byte) []byte {
	if a.link.Quick || a.isPlain {
		a.compressor.Rests()
		return a.plain(b, block)
	}
	if a.density.MayShrink() {
		if small, ok := a.compressor.Pack(b, block, &a.link); ok && a.density.Tried(len(small)-len(b), len(block)) {
			return small
		}
	}
	return a.plain(b, block)
}

func (a *encodedResponse) wrote(n int, pressed time.Duration) {
	pace := a.compressor.Pace()
	if a.maxLinkRate > 0 {
		pace = min(pace, a.coding.maxLinkRate)
	}
	a.link.Wrote(n, pressed, time.Now(), pace)
}
