package site

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/passphrase"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// Config controls with which nodes a node exchanges cached blobs. The zero value means the local network.
type Config struct {
	// Off stops this node from exchanging cached blobs with nearby nodes.
	Off bool
	// Name is the name of this node's site and exchange cached blobs even across networks. It has 1-64 characters and
	// is case-insensitive. "off", "no" and "false" are the same as setting Off. Default: no site.
	Name string
	// SecretFile is the file with the secret that the site's members share: text of 16 characters to 4 KiB. It is
	// required with Name, except in a private network.
	SecretFile string
	// NetworkSecret is the private network's secret, used if SecretFile is empty. The node sets it.
	NetworkSecret string
	// Machine is the name under which the other nodes of the site see this machine. Default: this node's peer ID.
	Machine string
	// Zone is this machine's availability zone, or the absolute path of a file that contains it. The file may appear
	// late and change. Members of a site prefer their own zone for layers. Default: none.
	Zone string
	// Copies is how many members should have each cached image that the site used in the last week. Default 0: this
	// member neither orders nor takes copies.
	Copies int
	// AnswerWithin is the timeout for neighbours' responses. A stalled download times out after three times as long,
	// and at least 3 s. Default 1 s: with less, busy machines would miss each other's responses and all download from
	// the registry.
	AnswerWithin time.Duration
	// LoginValid applies to images that require a login, while their registry is unreachable. Site members keep
	// exchanging such an image for this long after the registry last granted access. Default 24 h, at most a year. A
	// negative value disables this.
	LoginValid time.Duration
	// NoPreheat rejects requests to prefetch images from the other nodes of this node's site.
	NoPreheat bool
}

const (
	defaultLoginValid = 24 * time.Hour
	// MaxLoginValid is the maximum of Config.LoginValid, the time for which nodes keep exchanging a private image
	// after its unreachable registry last granted access.
	MaxLoginValid = 366 * 24 * time.Hour
)

const (
	maxName   = 64 // maximum length of a site's name, in characters
	minSecret = 16 // minimum length of a site's secret, in characters
	maxSecret = 4 << 10
)

// normalized returns c with defaults applied, Name in canonical form, and names such as "off" converted to Off.
func (c Config) normalized() Config {
	if c.AnswerWithin <= 0 {
		c.AnswerWithin = time.Second
	}
	if c.LoginValid == 0 {
		c.LoginValid = defaultLoginValid
	}
	c.Name = strings.ToLower(passphrase.Normalize(c.Name))
	switch c.Name {
	case "off", "no", "false", "none":
		c.Off = true
	case "on", "yes", "true":
		c.Name = ""
	}
	if c.Off {
		c.Name, c.SecretFile = "", ""
	}
	return c
}

// HasMembers reports whether c names a site.
func (c Config) HasMembers() bool { return c.normalized().Name != "" }

// Validate checks the configuration. It does not read SecretFile.
func (c Config) Validate() error {
	c = c.normalized()
	switch n := utf8.RuneCountInString(c.Name); {
	case n > maxName || !utf8.ValidString(c.Name) || strings.ContainsFunc(c.Name, unicode.IsControl):
		return fmt.Errorf("the name has %d characters: use 1 to %d that are readable", n, maxName)
	case c.Name != "" && c.SecretFile == "" && c.NetworkSecret == "":
		return fmt.Errorf("%w: %q is only a name, which anybody could use; add --site-secret FILE", api.ErrSiteSecret, c.Name)
	case c.Name == "" && c.SecretFile != "":
		return errors.New("a secret without the name of its site: add --site NAME")
	case c.Copies < 0:
		return fmt.Errorf("--site-copies is %d: use 0 or more", c.Copies)
	case c.Copies > 0 && c.Name == "" && !c.Off:
		return errors.New("--site-copies needs a site: add --site NAME")
	case c.LoginValid > MaxLoginValid:
		return fmt.Errorf("--login-valid is %s: use at most a year", c.LoginValid)
	case !filepath.IsAbs(c.Zone):
		return CheckZone(c.Zone)
	}
	return nil
}

// ReadSecret reads the site secret from a file and trims surrounding whitespace. It does not check the file's
// permissions, because Kubernetes mounts secrets world-readable.
func ReadSecret(name string) ([]byte, error) {
	text, err := typed.ReadFile(name, maxSecret)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrSiteSecret, err)
	}
	text = []byte(passphrase.Normalize(string(text)))
	switch n := utf8.RuneCount(text); {
	case n == 0:
		return nil, fmt.Errorf("%w: %s is empty", api.ErrSiteSecret, name)
	case n < minSecret:
		return nil, fmt.Errorf("%w: %s has %d characters, which can be guessed; use at least %d", api.ErrSiteSecret, name, n, minSecret)
	}
	return text, nil
}

// LoginValid returns cfg.LoginValid, or its default.
func LoginValid(cfg Config) time.Duration { return cmp.Or(cfg.LoginValid, defaultLoginValid) }
