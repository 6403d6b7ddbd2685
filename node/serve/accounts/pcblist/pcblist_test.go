package pcblist

import (
	"encoding/binary"
	"math/bits"
	"net/netip"
	"slices"
	"testing"
)

// addressesRecord and socketRecord have the fields of XNU's structures in order, so that the tests do not depend on the
// parser's offsets.
type addressesRecord struct {
	Size, Kind            uint32
	Handle                uint64
	RemotePort, LocalPort uint16 // big-endian
	Protocol, Generation  uint64
	Flags, Flow           uint32
	Version, TTL, IPProto uint8
	_                     uint8
	Remote, Local         [16]byte
	Options               [24]byte
}

type socketRecord struct {
	Size, Kind          uint32
	Handle              uint64
	Type                uint16
	_                   uint16
	Options             uint32
	Linger, State       uint16
	PCB                 uint64
	Protocol, Family    uint32
	Queues              [3]uint16
	Timeout, Error      uint16
	_                   uint16
	Group, UrgentOffset uint32
	UID                 uint32
	LastPID, ForPID     uint32
}

// encode returns a record with its size filled in, extra bytes of newer fields, and its padding.
func encode(fields any, extra int) []byte {
	b, err := binary.Append(nil, binary.LittleEndian, fields)
	if err != nil {
		panic(err)
	}
	b = append(b, make([]byte, extra)...)
	binary.LittleEndian.PutUint32(b, uint32(len(b)))
	return append(b, make([]byte, -len(b)&7)...)
}

func addressesOf(c Connection) []byte {
	r := addressesRecord{
		Kind:       0x10,
		RemotePort: bits.ReverseBytes16(c.Remote.Port()),
		LocalPort:  bits.ReverseBytes16(c.Local.Port()),
		Version:    2,
	}
	if c.Local.Addr().Is4() {
		r.Version = 1
	}
	start := 16 - c.Local.Addr().BitLen()/8
	copy(r.Local[start:], c.Local.Addr().AsSlice())
	copy(r.Remote[start:], c.Remote.Addr().AsSlice())
	return encode(r, 0)
}

// entry returns all records of a socket: addresses, owner, two buffers, statistics and TCP's state.
func entry(c Connection, state uint16, extra int) []byte {
	other := func(kind uint32, size int) []byte { return encode([2]uint32{1: kind}, size-8) }
	return slices.Concat(
		addressesOf(c),
		encode(socketRecord{Kind: 0x01, State: state, UID: c.UID, LastPID: 77}, extra),
		other(0x02, 32), other(0x04, 32), other(0x08, 136), other(0x20, 204),
	)
}

func listOf(entries ...[]byte) []byte {
	header := encode([6]uint32{1: uint32(len(entries))}, 0)
	return slices.Concat(header, slices.Concat(entries...), header)
}

const connected = 0x102 // and non-blocking

var (
	overIPv4 = Connection{netip.MustParseAddrPort("127.0.0.2:49152"), netip.MustParseAddrPort("127.0.0.1:5000"), 501}
	overIPv6 = Connection{netip.MustParseAddrPort("[fd00::2]:49153"), netip.MustParseAddrPort("[::1]:5000"), 502}
)

func TestParse(t *testing.T) {
	t.Parallel()
	both := []Connection{overIPv4, overIPv6}
	for _, tt := range []struct {
		name string
		list []byte
		want []Connection
	}{
		{"no sockets", listOf(), nil},
		{"no sockets and no trailer", listOf()[:24], nil},
		{"a trailer whose count is a kind", listOf(entry(overIPv4, connected, 0)), both[:1]},
		{"both families", listOf(entry(overIPv4, connected, 0), entry(overIPv6, connected, 0)), both},
		{"newer fields", listOf(entry(overIPv4, connected, 28), entry(overIPv6, connected, 32)), both},
		{"half closed", listOf(entry(overIPv4, connected|0x10, 0)), both[:1]},
		{"closed", listOf(entry(overIPv4, connected|0x1, 0), entry(overIPv6, connected, 0)), both[1:]},
		{"without a socket", listOf(entry(Connection{overIPv4.Local, overIPv4.Remote, 0}, 0, 0)), nil},
	} {
		got, err := Parse(tt.list)
		if err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("%s: Parse = %v, %v; want %v", tt.name, got, err, tt.want)
		}
	}
}

func TestParseRejectsOtherFormats(t *testing.T) {
	t.Parallel()
	socket := encode(socketRecord{Kind: 0x01, State: connected}, 0)
	for name, list := range map[string][]byte{
		"empty":                      nil,
		"another header":             encode([8]uint32{}, 0),
		"cut off":                    listOf(entry(overIPv4, connected, 0))[:100],
		"a record without a size":    listOf(make([]byte, 32)),
		"a socket without addresses": listOf(entry(overIPv4, connected, 0), socket),
		"short addresses":            listOf(encode([8]uint32{1: 0x10}, 0), socket),
		"a short socket":             listOf(addressesOf(overIPv4), encode([8]uint32{1: 0x01}, 0)),
	} {
		if got, err := Parse(list); err == nil {
			t.Errorf("%s: Parse = %v, want an error", name, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(listOf(entry(overIPv4, connected, 0), entry(overIPv6, connected, 28)))
	f.Fuzz(func(t *testing.T, list []byte) {
		got, err := Parse(list)
		if err != nil && got != nil {
			t.Errorf("Parse = %v, %v; want no connections with an error", got, err)
		}
	})
}
