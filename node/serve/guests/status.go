package guests

import (
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// Status returns the server's address, today's usage and any problem. It returns nil for a nil Server.
func (d *Server) Status() *api.GuestsStatus {
	if d == nil {
		return nil
	}
	today, _ := d.traffic.counts()
	s := &api.GuestsStatus{Name: d.Name, Pulls: today.Pulls, Bytes: today.Bytes, Limit: max(d.Traffic, 0), BehindProxy: d.plainHTTP}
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

// Links returns the pull reference and page URL under which guests find a release of this node's author. It returns
// nil for a nil Server.
func (d *Server) Links(repo, tag string) *api.ForGuests {
	if d == nil {
		return nil
	}
	return &api.ForGuests{Image: d.Name + "/" + repo + ":" + tag, Page: d.url(repo), Password: d.IsUser != nil}
}

func (d *Server) url(path string) string { return "https://" + d.Name + "/" + path }

// Sent returns the bytes served to guests since startup, and the number of requests in progress.
func (d *Server) Sent() (bytes int64, requests int) {
	_, bytes = d.traffic.counts()
	return bytes, len(d.slots)
}

// Requests returns the number of requests since startup, by HTTP status.
func (d *Server) Requests() map[int]int64 {
	all := map[int]int64{200: 0}
	for status := range d.requests {
		if n := d.requests[status].Load(); n > 0 {
			all[status] = n
		}
	}
	return all
}
