package guests

import (
	"context"

	"github.com/dockchains/dockchain/internal/retry"
)

// watchCertificate periodically checks the TLS certificate, and logs once if it has expired or does not match the
// server's host name. Each check also reloads changed certificate files, so a failed renewal is logged even if no
// guest connects.
func (d *Server) watchCertificate(ctx context.Context) {
	var logged string
	for retry.Sleep(ctx, maintenanceInterval) {
		switch until, err := d.checkCertificate(); {
		case err == nil, until.IsZero(): // acmeCerts logs why there is no certificate yet
			logged = ""
		case err.Error() != logged:
			logged = err.Error()
			d.log.Warn("guests will reject the certificate", "err", err)
		}
	}
}
