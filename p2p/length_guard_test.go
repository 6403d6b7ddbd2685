package p2p

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"testing"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-msgio"
)

// hugeLengths are the first bytes of streams. The names say what each length is in a 32-bit int.
var hugeLengths = map[string][]byte{
	"negative":                    binary.AppendUvarint(nil, 1<<31),
	"zero":                        binary.AppendUvarint(nil, 1<<32),
	"negative after a bad length": binary.AppendUvarint([]byte{0x85, 0}, 1<<31),
}

// A node resets a DHT or gossip stream whose message has a huge length. On 32 bits, it must not panic.
func TestThreatHugeLengthInRequest(t *testing.T) {
	t.Parallel()
	h, s := startHost(t, nil), stranger(t)
	introduce(t, s, h)
	for name, id := range map[string]protocol.ID{"dht": h.kadProto, "gossip": pubsub.GossipSubID_v11} {
		for kind, length := range hugeLengths {
			t.Run(name+" "+kind, func(t *testing.T) {
				stream, err := s.NewStream(t.Context(), h.ID(), id)
				if err != nil {
					t.Fatal(err)
				}
				if err := stream.SetDeadline(time.Now().Add(patience)); err != nil {
					t.Fatal(err)
				}
				if _, err := stream.Write(length); err != nil {
					t.Fatal(err)
				}
				if _, err := io.ReadAll(stream); !errors.Is(err, network.ErrReset) {
					t.Errorf("the stream ended with %v, want a reset", err)
				}
			})
		}
	}
}

// The same holds for the response to a node's own DHT request.
func TestThreatHugeLengthInResponse(t *testing.T) {
	t.Parallel()
	for kind, length := range hugeLengths {
		h, s := startHost(t, nil), stranger(t)
		ended := make(chan error, 1)
		s.SetStreamHandler(h.kadProto, func(stream network.Stream) {
			_, err := stream.Write(length)
			if err == nil {
				_, err = io.ReadAll(stream)
			}
			select {
			case ended <- err:
			default:
			}
		})
		introduce(t, s, h)
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		if err := h.dht.Ping(ctx, s.ID()); err == nil {
			t.Errorf("%s: the response was accepted", kind)
		}
		if err := receive(t, "the end of the stream", ended); !errors.Is(err, network.ErrReset) {
			t.Errorf("%s: the stream ended with %v, want a reset", kind, err)
		}
	}
}

// readerStream is a stream that can only be read.
type readerStream struct {
	network.Stream
	r io.Reader
}

func (s readerStream) Read(b []byte) (int, error) { return s.r.Read(b) }

// Behind the guard, go-msgio sees no length beyond 32 bits, even if it reads on after errors. Messages pass unchanged.
func FuzzLengthGuard(f *testing.F) {
	for _, b := range hugeLengths {
		f.Add(b)
		f.Add(append(appendFrame([]byte{0}, b), b...))
	}
	f.Add(bytes.Repeat([]byte{0xff}, 300))
	f.Fuzz(func(t *testing.T, b []byte) {
		guard := func(b []byte) io.Reader { return &lengthGuard{Stream: readerStream{r: bytes.NewReader(b)}} }
		r := msgio.NewVarintReaderSize(guard(b), len(b))
		for range b {
			if n, _ := r.NextMsgLen(); n < 0 || n > math.MaxInt32 {
				t.Fatalf("the length %d passed", n)
			}
			_, _ = r.ReadMsg()
		}
		messages := appendFrame(appendFrame(nil, b), b)
		if got, err := io.ReadAll(guard(messages)); err != nil || !bytes.Equal(got, messages) {
			t.Errorf("read %x, %v; want %x", got, err, messages)
		}
	})
}
