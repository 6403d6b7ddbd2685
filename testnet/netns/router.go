package netns

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
)

// natPMPAddr is the port on which routers accept port mapping requests (NAT-PMP, RFC 6886).
const natPMPAddr = ":5351"

// ForwardPorts starts a NAT-PMP server on p's router, which runs until the lab is closed.
func (p *Place) ForwardPorts() error {
	if p.lan == nil {
		return errors.New("a public place has no router")
	}
	var c net.PacketConn
	err := within(p.outer, func() (err error) {
		c, err = net.ListenPacket("udp4", p.lan.net+".1"+natPMPAddr)
		return err
	})
	if err != nil {
		return err
	}
	p.lab.wg.Go(func() {
		<-p.lab.done
		_ = c.Close()
	})
	p.lab.wg.Go(func() {
		forwarded := map[string]bool{}
		for buf := make([]byte, 64); ; {
			n, from, err := c.ReadFrom(buf)
			if err != nil {
				return
			}
			if answer := p.handleNATPMP(buf[:n], from.(*net.UDPAddr).IP, forwarded); answer != nil {
				_, _ = c.WriteTo(answer, from)
			}
		}
	})
	return nil
}

// handleNATPMP executes the NAT-PMP request ask, sent by the host at from. It returns the response, or nil if the
// request is invalid. forwarded records the nftables rules added so far, to avoid duplicates. Mappings never expire.
func (p *Place) handleNATPMP(ask []byte, from net.IP, forwarded map[string]bool) []byte {
	const address, udp, tcp, refused = 0, 1, 2, 2
	if len(ask) < 2 || ask[0] != 0 || ask[1] > tcp {
		return nil
	}
	answer := []byte{0, 128 + ask[1], 0, 0, 0, 0, 0, 1} // one second since the router was started
	if ask[1] == address {
		return append(answer, p.Addr.AsSlice()...)
	}
	if len(ask) != 12 {
		return nil
	}
	protocol := map[byte]string{udp: "udp", tcp: "tcp"}[ask[1]]
	inside, outside := binary.BigEndian.Uint16(ask[4:]), binary.BigEndian.Uint16(ask[6:])
	to := fmt.Sprint(from, ":", inside)
	if rule := fmt.Sprintln(protocol, outside, to); !forwarded[rule] {
		forwarded[rule] = true
		if err := p.forwardPort(protocol, int(outside), to); err != nil {
			answer[3] = refused
		}
	}
	return append(answer, ask[4:]...)
}

// forwardPort makes p's router forward one of its ports to the address to.
func (p *Place) forwardPort(protocol string, port int, to string) error {
	rule := fmt.Sprintf(`iifname "wan" %s dport %d dnat to %s`, protocol, port, to)
	return p.nft("table ip forwarded {\nchain to {\ntype nat hook prerouting priority -100;\n" + rule + "\n}\n}\n")
}
