package doctor

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/node/api/health"
)

// checkListeners checks that the node's listeners answer, and that their certificates are valid.
func checkListeners(ctx context.Context, p *Patient) []Line {
	lines := slices.Concat(checkRegistry(ctx, p), checkAccounts(ctx, p), checkGuests(ctx, p))
	return overrule(lines, checkCertificates(ctx, p))
}

// checkCertificates checks the certificates that the running node presents, or else those in its files.
func checkCertificates(ctx context.Context, p *Patient) (lines []Line) {
	a := p.addresses(ctx)
	addresses := map[string]string{"registry": cmp.Or(a.Registry, a.Mirror), "api": a.API, "events": a.Events}
	for _, name := range health.TLSListeners() {
		if !p.Running || name == "guests" { // checkGuests reports the certificate in use
			lines = append(lines, problemLines(name, health.CertificateFile(name, p.Files, p.Now()))...)
		} else if addr := addresses[name]; addr != "" {
			lines = append(lines, checkPresented(ctx, name, dialAddress(addr), p.Now())...)
		}
	}
	return lines
}

func checkPresented(ctx context.Context, listener, addr string, now time.Time) []Line {
	cert, err := endpoint.Certificate(ctx, addr)
	switch {
	case err != nil && listener != "registry": // reported by checkRegistry
		return warn(listener, "cannot check the listener on "+addr, err.Error(), "check the node's log")
	case cert == nil:
		return nil
	}
	return problemLines(listener, health.Certificate(listener+"_cert", cert, now))
}
