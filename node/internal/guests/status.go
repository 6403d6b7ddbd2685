package guests

import (
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/views"
)

// Status says how the door is. Without one it is nil.
func (d *Server) Status() *views.Guests {
	if d == nil {
		return nil
	}
	today, _ := d.traffic.counts()
	s := &views.Guests{Name: d.Name, Pulls: today.Pulls, Bytes: today.Bytes, Limit: max(d.Traffic, 0), BehindProxy: d.plainHTTP}
	d.mu.Lock()
	err := d.listenErr
	if d.listener != nil {
		s.Listen = d.listener.Addr().String()
	}
	d.mu.Unlock()
	if err == nil && d.tls != nil {
		s.CertificateUntil, err = d.checkCertificate()
	}
	if err != nil {
		s.Problem = err.Error()
	}
	return s
}

func (d *Server) checkCertificate() (until time.Time, err error) {
	cert, err := d.tls.current()
	if err != nil || cert.Leaf == nil {
		return until, err
	}
	switch until = cert.Leaf.NotAfter; {
	case cert.Leaf.VerifyHostname(d.host) != nil:
		err = fmt.Errorf("the certificate is not for %s; give --guests-cert one that is", d.host)
	case d.now().After(until):
		err = fmt.Errorf("the certificate expired on %s; renew it, or check that port 443 is open to the internet", until.Format(time.DateOnly))
	}
	return until, err
}

// Links say how guests get a release of this node's author. Without a door they are nil.
func (d *Server) Links(repo, tag string) *images.ForGuests {
	if d == nil {
		return nil
	}
	return &images.ForGuests{Image: d.Name + "/" + repo + ":" + tag, Page: d.url(repo), Password: d.IsUser != nil}
}

func (d *Server) url(path string) string { return "https://" + d.Name + "/" + path }

// Sent is the bytes that guests got since the start, and the requests that are being answered.
func (d *Server) Sent() (bytes int64, requests int) {
	_, bytes = d.traffic.counts()
	return bytes, len(d.slots)
}

// Requests counts those since the start, by their status.
func (d *Server) Requests() map[int]int64 {
	all := map[int]int64{200: 0}
	for status := range d.requests {
		if n := d.requests[status].Load(); n > 0 {
			all[status] = n
		}
	}
	return all
}
