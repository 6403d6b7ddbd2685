package webhook

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/sockets"
)

// Config describes an endpoint. It has no defaults: they differ between callers.
type Config struct {
	// URL receives the requests.
	URL string
	// Headers are sent with every request. They override UserAgent and [Request.ContentType], but not Token.
	Headers map[string][]string
	// Token, if not empty, is sent as a bearer token.
	Token string
	// UserAgent, if not empty, replaces the User-Agent of net/http.
	UserAgent string
	// CA, if not nil, holds PEM certificates that replace the system's roots.
	CA []byte
	// Timeout limits one request, including the reading of its response.
	Timeout time.Duration
	// Backoff is the mean delay after each of the first Threshold consecutive failures. See [Client.RetryDelay].
	Backoff   time.Duration
	Threshold int
	Sockets   sockets.Stack // nil for the operating system's
}

// maxEndpoints limits the length of a list of endpoints.
const maxEndpoints = 16

var nameRegexp = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// ValidateEndpoints checks that there are at most 16 endpoints, that their names are valid and unique, and that
// validate accepts each of them. It returns all problems, joined.
func ValidateEndpoints[E any](endpoints []E, nameOf func(E) string, validate func(E) error) error {
	var errs []error
	if len(endpoints) > maxEndpoints {
		errs = append(errs, fmt.Errorf("endpoints: %d, of at most %d", len(endpoints), maxEndpoints))
	}
	seen := map[string]bool{}
	for _, e := range endpoints {
		name := nameOf(e)
		if err := errors.Join(validateName(name), validate(e)); err != nil {
			errs = append(errs, fmt.Errorf("endpoint %q: %w", name, err))
		}
		if seen[name] {
			errs = append(errs, fmt.Errorf("endpoint %q: the name appears twice", name))
		}
		seen[name] = true
	}
	return errors.Join(errs...)
}

func validateName(name string) error {
	if !nameRegexp().MatchString(name) {
		return errors.New("name: use letters, digits, dots and dashes, at most 64")
	}
	return nil
}

// ErrUnsupportedURL reports a well-formed URL that cannot be used for an endpoint.
var ErrUnsupportedURL = errors.New("url: use http://HOST/PATH or https://HOST/PATH, without a password")

// ParseURL parses an endpoint's URL, which must use http or https, and have a host and no user information.
func ParseURL(rawURL string) (*url.URL, error) {
	u, err := url.Parse(rawURL)
	if err != nil {
		return nil, fmt.Errorf("url: %w", err)
	}
	if (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" || u.User != nil {
		return nil, ErrUnsupportedURL
	}
	return u, nil
}

// ParseCA returns the certificates in pem, which must contain at least one.
// If pem is nil, ParseCA returns a nil pool, which stands for the system's roots.
func ParseCA(pem []byte) (*x509.CertPool, error) {
	if pem == nil {
		return nil, nil
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, errors.New("ca: it contains no certificate")
	}
	return pool, nil
}
