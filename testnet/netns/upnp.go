package netns

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"strings"
)

const (
	upnpDevice  = "urn:schemas-upnp-org:device:InternetGatewayDevice:1"
	upnpService = "urn:schemas-upnp-org:service:WANIPConnection:1"
)

var ssdpTarget = regexp.MustCompile(`(?im)^ST: *(\S+)`)

// ServeUPnP makes p's router forward ports on requests by UPnP, until the lab is closed. Mappings never expire.
func (p *Place) ServeUPnP() error {
	if p.lan == nil {
		return errors.New("a public place has no router")
	}
	var searches *net.UDPConn
	var control net.Listener
	err := within(p.outer, func() error {
		bridge, err := net.InterfaceByName(p.lan.bridge)
		if err != nil {
			return err
		}
		if searches, err = net.ListenMulticastUDP("udp4", bridge, &net.UDPAddr{IP: net.IPv4(239, 255, 255, 250), Port: 1900}); err != nil {
			return err
		}
		control, err = net.Listen("tcp4", p.lan.net+".1:0")
		return err
	})
	if err != nil {
		return err
	}
	server := &http.Server{Handler: http.HandlerFunc(p.handleUPnP)}
	p.lab.wg.Go(func() { _ = server.Serve(control) })
	p.lab.wg.Go(func() { answerSSDP(searches, "http://"+control.Addr().String()+"/") })
	p.lab.wg.Go(func() {
		<-p.lab.done
		_, _ = searches.Close(), server.Close()
	})
	return nil
}

// answerSSDP tells those who search for a router that it is at location, until c is closed.
func answerSSDP(c *net.UDPConn, location string) {
	for buf := make([]byte, 2000); ; {
		n, from, err := c.ReadFrom(buf)
		if err != nil {
			return
		}
		wanted := ssdpTarget.FindStringSubmatch(string(buf[:n]))
		for _, kind := range []string{upnpDevice, upnpService} {
			if wanted != nil && (wanted[1] == kind || wanted[1] == "ssdp:all") {
				const answer = "HTTP/1.1 200 OK\r\nST: %s\r\nUSN: uuid:1::%[1]s\r\nLOCATION: %s\r\n\r\n"
				_, _ = c.WriteTo(fmt.Appendf(nil, answer, kind, location), from)
			}
		}
	}
}

func (p *Place) handleUPnP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		fmt.Fprintf(w, `<root xmlns="urn:schemas-upnp-org:device-1-0"><device><deviceType>%s</deviceType><serviceList><service>`+
			`<serviceType>%s</serviceType><controlURL>/</controlURL></service></serviceList></device></root>`, upnpDevice, upnpService)
		return
	}
	var req struct {
		Protocol string `xml:"Body>AddPortMapping>NewProtocol"`
		Outside  int    `xml:"Body>AddPortMapping>NewExternalPort"`
		Inside   int    `xml:"Body>AddPortMapping>NewInternalPort"`
	}
	err := xml.NewDecoder(r.Body).Decode(&req)
	if err == nil && req.Protocol != "" {
		err = p.forwardPort(strings.ToLower(req.Protocol), req.Outside, fmt.Sprint(p.Inside, ":", req.Inside))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, action, _ := strings.Cut(strings.Trim(r.Header.Get("SOAPAction"), `"`), "#")
	fmt.Fprintf(w, `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><u:%sResponse xmlns:u="%s">`+
		`<NewRSIPAvailable>0</NewRSIPAvailable><NewNATEnabled>1</NewNATEnabled><NewExternalIPAddress>%s</NewExternalIPAddress>`+
		`</u:%[1]sResponse></s:Body></s:Envelope>`, action, upnpService, p.Addr)
}
