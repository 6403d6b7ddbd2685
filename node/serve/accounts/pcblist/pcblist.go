// Package pcblist parses the list of TCP sockets that macOS returns for the sysctl net.inet.tcp.pcblist_n.
//
// The list has a header, then several records for each socket, then a trailer like the header. A record starts with its
// length and its kind, and is padded to a multiple of 8 bytes. A socket's first record has its addresses, and the second
// has its owner. New versions of macOS add fields at the end of a record.
//
// The layout is that of xinpgen and xinpcb_n in XNU's bsd/netinet/in_pcb.h, and of xsocket_n in bsd/sys/socketvar.h.
// Those align their fields to at most 4 bytes. bsd/netinet/in_pcblist.c writes the list.
//
// The package makes no system call, so its tests run on every platform.
package pcblist

import (
	"encoding/binary"
	"errors"
	"net/netip"
)

// The size of xinpgen, and the alignment and the kinds of records.
const (
	headerSize = 24
	alignment  = 8

	kindOffset                = 4
	kindSocket, kindAddresses = 0x01, 0x10
)

// The offsets in xinpcb_n, and its flag for IPv4. An IPv4 address takes the last 4 of an address's 16 bytes.
const (
	remotePortOffset, localPortOffset = 16, 18
	versionOffset                     = 44
	remoteOffset, localOffset         = 48, 64
	minAddressesSize                  = 80

	versionIPv4 = 0x1
)

// The offsets in xsocket_n, and the bits of its state.
const (
	stateOffset, uidOffset = 26, 64
	minSocketSize          = 68

	stateNoDescriptor, stateConnected = 0x1, 0x2
)

var errMalformed = errors.New("the list of sockets has an unknown format")

// A Connection is one end of a TCP connection.
type Connection struct {
	Local, Remote netip.AddrPort
	// UID is the user who created the socket.
	UID uint32
}

// Parse returns the connected sockets in list that a process still has open.
func Parse(list []byte) ([]Connection, error) {
	if len(list) < headerSize || binary.LittleEndian.Uint32(list) != headerSize {
		return nil, errMalformed
	}
	var connections []Connection
	var previous record
	// The trailer has a count where records have their kind, so only its position identifies it.
	for rest := list[headerSize:]; len(rest) > headerSize; {
		size := uint64(binary.LittleEndian.Uint32(rest))
		padded := (size + alignment - 1) / alignment * alignment
		if size < alignment || padded > uint64(len(rest)) {
			return nil, errMalformed
		}
		current := record(rest[:size])
		if current.is(kindSocket) {
			hasAddresses := len(previous) >= minAddressesSize && previous.is(kindAddresses)
			if !hasAddresses || len(current) < minSocketSize {
				return nil, errMalformed
			}
			// An entry without a socket is all zeros, which would mean root.
			if current.isOpen() {
				connections = append(connections, connectionOf(previous, current))
			}
		}
		previous = current
		rest = rest[padded:]
	}
	return connections, nil
}

// A record is one structure of the list. All Macs that Go supports are little-endian.
type record []byte

func (r record) is(kind uint32) bool { return binary.LittleEndian.Uint32(r[kindOffset:]) == kind }

// isOpen reports whether a record of kindSocket is connected, and has a file descriptor.
func (r record) isOpen() bool {
	state := binary.LittleEndian.Uint16(r[stateOffset:])
	return state&stateConnected != 0 && state&stateNoDescriptor == 0
}

func connectionOf(addresses, socket record) Connection {
	return Connection{
		Local:  addresses.addrPort(localOffset, localPortOffset),
		Remote: addresses.addrPort(remoteOffset, remotePortOffset),
		UID:    binary.LittleEndian.Uint32(socket[uidOffset:]),
	}
}

// addrPort returns one end of a record of kindAddresses.
func (r record) addrPort(addrOffset, portOffset int) netip.AddrPort {
	bytes := [16]byte(r[addrOffset:])
	addr := netip.AddrFrom16(bytes)
	if r[versionOffset]&versionIPv4 != 0 {
		addr = netip.AddrFrom4([4]byte(bytes[12:]))
	}
	return netip.AddrPortFrom(addr, binary.BigEndian.Uint16(r[portOffset:]))
}
