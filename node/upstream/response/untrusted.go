package response

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
)

// IsUntrusted reports whether a server has answered with plain HTTP, or with a certificate that a client with other
// settings may accept. An expired certificate fails for all that verify it.
func IsUntrusted(err error) bool {
	_, isRejected := errors.AsType[*tls.CertificateVerificationError](err)
	_, isPlain := errors.AsType[tls.RecordHeaderError](err)
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	return isPlain || errors.Is(err, http.ErrSchemeMismatch) || (isRejected && (!isInvalid || invalid.Reason != x509.Expired))
}
