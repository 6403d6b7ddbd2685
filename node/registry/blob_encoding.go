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

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/p2p/press"
)

// Layers lie here as the tar files that they are. Who says that it decodes what comes encoded
// (RFC 9110, 8.4: containerd does, and all clients whose HTTP is Go's) gets them compressed on
// their way from another machine, and has the same bytes in the end. An answer may have parts
// that are not compressed, where the link is quicker than that.

const (
	// minEncodedSize is how long a blob is that is worth it.
	minEncodedSize = 64 << 10
	// encodedBlock is how much is compressed at one time, plainBlock how much goes as it is: few
	// of these tell how quick a link is.
	encodedBlock = 256 << 10
	plainBlock   = 64 << 10
	// maxConcurrentEncodes bounds the answers that have memory for compressing. That takes one core in all, so more
	// would only wait.
	maxConcurrentEncodes = 32
	// gunzipRate is how many bytes a second clients unpack of gzip, about: over a quicker link they
	// are better off without.
	gunzipRate = 100 << 20
)

// A coding is a way to send a blob. All answers in one take one core for compressing.
type coding struct {
	name        string
	compressor  *press.Press
	maxLinkRate float64 // no link that is quicker is worth it, in bytes a second; 0: the press tells
	head        []byte  // begins an answer
	// plain appends a block as it is.
	plain func(b, block []byte) []byte
	// tail ends an answer, whose content has that CRC-32 and length.
	tail func(b []byte, sum uint32, n int64) []byte
}

// newCodings are those that are known here, the better one first.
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

// plainFrame appends a frame of zstd (RFC 8878) whose blocks are raw.
func plainFrame(b, block []byte) []byte {
	const most = 128 << 10
	b = append(b, 0x28, 0xb5, 0x2f, 0xfd, 0xa0) // one segment, whose length has four bytes
	b = binary.LittleEndian.AppendUint32(b, uint32(len(block)))
	for part := range slices.Chunk(block, most) {
		header := uint32(len(part)) << 3
		if block = block[len(part):]; len(block) == 0 {
			header |= 1 // the last one
		}
		b = append(b, byte(header), byte(header>>8), byte(header>>16))
		b = append(b, part...)
	}
	return b
}

// appendDeflated appends a block that refers to nothing before it, and ends where a byte does.
func appendDeflated(w *flate.Writer, b, block []byte) []byte {
	to := appender(b)
	w.Reset(&to)
	_, _ = w.Write(block) // an appender takes all
	_ = w.Flush()
	return to
}

type appender []byte

func (a *appender) Write(b []byte) (int, error) {
	*a = append(*a, b...)
	return len(b), nil
}

// appendStored appends a block in the parts that deflate has for what is not compressed (RFC 1951).
func appendStored(b, block []byte) []byte {
	for part := range slices.Chunk(block, 1<<16-1) {
		n := uint16(len(part))
		b = binary.LittleEndian.AppendUint16(append(b, 0), n)
		b = append(binary.LittleEndian.AppendUint16(b, ^n), part...)
	}
	return b
}

// endGzip appends an empty last part, and what gzip has after it (RFC 1952).
func endGzip(b []byte, sum uint32, n int64) []byte {
	b = binary.LittleEndian.AppendUint32(append(b, 1, 0, 0, 0xff, 0xff), sum)
	return binary.LittleEndian.AppendUint32(b, uint32(n))
}

// encoder has the codings, and what came of them.
type encoder struct {
	codings []*coding
	saved   atomic.Int64 // bytes that blobs were shorter by
	active  atomic.Int32 // answers that may be compressed

	links *cache.LRU[netip.Addr, linkSpeed]
}

func newEncoder(codings []*coding) *encoder {
	return &encoder{codings: codings, links: cache.New[netip.Addr, linkSpeed](maxHosts)}
}

// linkSpeed is how quick the link to a client was at the end of the last answer.
type linkSpeed struct {
	fast bool
	at   time.Time
}

// fastLinkTTL is for how long a client whose link was quick gets blobs as they are.
const fastLinkTTL = 10 * time.Minute

// Saved is how many bytes blobs were shorter by on their way to clients.
func (r *Registry) Saved() int64 { return r.encoder.saved.Load() }

// selectCoding tells how the client gets a blob of a file; nil: as it is. What is asked for in part
// is never encoded, nor is what comes compressed. Who sends HEAD wants to know the length.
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
	if c == nil || size < minEncodedSize || isLocalAddr(clientOf(req)) {
		return nil
	}
	if link, known := e.linkTo(clientOf(req), now); known && link.fast {
		return nil
	}
	var head [press.HeadSize]byte
	if _, err := f.ReadAt(head[:], 0); err != nil || press.IsCompressed(head[:]) {
		return nil
	}
	return c
}

// codingOf is the coding that a client likes best, the first one of several.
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
				q, _ = strconv.ParseFloat(weight, 64) // 0: not wanted
			}
			if q > most {
				most, best = q, c
			}
		}
	}
	return best
}

// clientOf is the address that a request came from; not valid where it has none.
func clientOf(req *http.Request) netip.Addr {
	at, _ := netip.ParseAddrPort(req.RemoteAddr)
	return at.Addr().Unmap().WithZone("")
}

// isLocalAddr tells whether an address is one of this machine.
func isLocalAddr(a netip.Addr) bool {
	if !a.IsValid() || a.IsLoopback() {
		return true
	}
	all, err := net.InterfaceAddrs()
	return err != nil || slices.ContainsFunc(all, func(other net.Addr) bool {
		p, err := netip.ParsePrefix(other.String())
		return err == nil && p.Addr().Unmap() == a
	})
}

func (e *encoder) linkTo(a netip.Addr, now time.Time) (link linkSpeed, known bool) {
	link, known = e.links.Get(a)
	return link, known && now.Sub(link.at).Abs() < fastLinkTTL
}

// buffers are for a block, and for what becomes of it.
type buffers struct {
	in, out []byte
	of      *sync.Pool
}

func buffersFor(block int) *sync.Pool {
	p := &sync.Pool{}
	p.New = func() any { return &buffers{make([]byte, block), make([]byte, 0, block+16<<10), p} }
	return p
}

// encodedBuffers are for blocks that may be compressed, and plainBuffers for the others.
var encodedBuffers, plainBuffers = buffersFor(encodedBlock), buffersFor(plainBlock)

// sendEncoded answers with a blob. The error is that of reading: the client is to see that
// something lacks then.
func (r *Registry) sendEncoded(x *requestState, f *os.File, size int64, c *coding) error {
	h := x.w.Header()
	h.Set("Content-Encoding", c.name)
	h.Set("ETag", "W/"+h.Get("ETag")) // these are not the bytes that ranges are of
	x.w.WriteHeader(http.StatusOK)
	client := clientOf(x.req)
	last, known := r.encoder.linkTo(client, r.Now())
	a := encodedResponse{coding: c, link: press.Link{Quick: !known && c.maxLinkRate > 0 || last.fast}}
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
			defer r.encoder.active.Add(-1) // this is once: it keeps the memory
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

// encodedResponse is a blob on its way.
type encodedResponse struct {
	*coding
	link    press.Link
	density press.Density
	isPlain bool // there was no memory left for compressing it
}

// step is how much is sent next.
func (a *encodedResponse) step() int64 {
	if a.link.Quick || a.isPlain {
		return plainBlock
	}
	return encodedBlock
}

// encode appends a block, compressed where that pays.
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
