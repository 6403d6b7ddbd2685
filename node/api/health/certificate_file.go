package health

import (
	"errors"
	"io/fs"
	"time"

	"github.com/dockchains/dockchain/internal/keypair"
)

// TLSListeners returns the names of the listeners that have the flags NAME-cert and NAME-key.
func TLSListeners() []string { return []string{"registry", "api", "events", "guests"} }

// CertificateFile checks a listener's certificate, if it has one. files holds the node's paths by flag name.
func CertificateFile(listener string, files map[string]string, now time.Time) *Problem {
	file, setting := files[listener+"-cert"], listener+"_cert"
	if file == "" {
		return nil
	}
	pair, err := keypair.Load(file, files[listener+"-key"])
	switch {
	case errors.Is(err, fs.ErrPermission):
		return &Problem{
			Text:  "cannot check the certificate in " + setting,
			Cause: err.Error(),
			Fix:   "the node's user must be able to read it; if that is not you: sudo dockchain doctor",
		}
	case err != nil:
		return &Problem{
			Text:   "cannot load the certificate in " + setting,
			Cause:  err.Error(),
			Fix:    "set " + setting + " and " + listener + "_key to a PEM certificate and its key",
			Failed: true,
		}
	}
	return Certificate(setting, pair.Leaf, now)
}
