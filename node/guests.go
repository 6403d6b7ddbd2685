package node

import (
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/internal/guests"
)

// GuestsConfig opens a door for people without a node. Its fields say their defaults.
type GuestsConfig = guests.Config

func (n *Node) openGuests() (err error) {
	cfg := n.cfg.Guests
	if cfg.Name == "" || n.host == nil {
		return nil
	}
	around := guests.Deps{Dir: filepath.Join(n.cfg.Home, "guests"), Rate: n.bandwidth.OfGuests, Observe: n.notify.Observe}
	if cfg.Cert != "" {
		cert, err := api.LoadCertificate(cfg.Cert, cfg.Key)
		if err != nil {
			return fmt.Errorf("guests-cert: %w", err)
		}
		around.Certificate = cert.Current
	}
	if cfg.Htpasswd != "" {
		users, err := api.LoadUsers(cfg.Htpasswd)
		if err != nil {
			return fmt.Errorf("guests-htpasswd: %w", err)
		}
		around.IsUser = users.Has
	}
	if n.guests, err = guests.New(n.exchange.Rooms().Room, cfg, around, n.log); err != nil {
		return err
	}
	n.onClose(n.guests.Close)
	n.bandwidth.CountGuests(n.guests.Sent)
	return nil
}

// guestMetrics count what guests asked and got.
type guestMetrics struct{ server *guests.Server }

var (
	guestRequests = limitDesc("guests_requests_total", "Requests of guests, by the HTTP status of the answer.", "code")
	guestBytes    = limitDesc("guests_bytes_total", "Bytes sent to guests.")
)

// Describe implements prometheus.Collector.
func (guestMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- guestRequests
	out <- guestBytes
}

// Collect implements prometheus.Collector.
func (m guestMetrics) Collect(out chan<- prometheus.Metric) {
	if m.server == nil {
		return
	}
	for status, n := range m.server.Requests() {
		out <- prometheus.MustNewConstMetric(guestRequests, prometheus.CounterValue, float64(n), strconv.Itoa(status))
	}
	bytes, _ := m.server.Sent()
	out <- prometheus.MustNewConstMetric(guestBytes, prometheus.CounterValue, float64(bytes))
}
