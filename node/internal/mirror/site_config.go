package mirror

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/passphrase"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/typed"
)

// Config is with whom a node shares. The zero value is the default: with the local network.
type Config struct {
	// Off shares with nobody.
	Off bool
	// Name is that of a site, 1-64 characters, whose members are neighbours wherever they
	// are; capitals count for nothing. "off", "no" and "false" are Off. Default: none.
	Name string
	// SecretFile has what all members of the site know, and nobody else: a text of 16
	// characters to 4 KiB. Required with Name, except in a private network.
	SecretFile string
	// NetworkSecret stands for SecretFile in a private network. The node sets it.
	NetworkSecret string
	// Machine is what members call this machine. Default: they know its peer ID.
	Machine string
	// AnswerWithin is how long neighbours are waited for, and three times that, at least
	// 3 s, where one gives nothing of what it has. Default 1 s: with less, busy machines would each ask the registry.
	AnswerWithin time.Duration
	// LoginValid is how long members give this node layers of an image behind a login while its registry
	// cannot be asked, and this node them: since the registry gave the image last. Default 24 h, at most a
	// year; below 0: never.
	LoginValid time.Duration
	// NoPreheat has members unable to have this node fetch images.
	NoPreheat bool
}

const (
	defaultLoginValid = 24 * time.Hour
	// MaxLoginValid is the most for Config.LoginValid.
	MaxLoginValid = 366 * 24 * time.Hour
)

const (
	maxName   = 64 // characters
	minSecret = 16 // characters
	maxSecret = 4 << 10
)

// normalized gives Off and Name as they were meant, and the default.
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

// Validate tells what is wrong, but for what is in the file.
func (c Config) Validate() error {
	c = c.normalized()
	switch n := utf8.RuneCountInString(c.Name); {
	case n > maxName || !utf8.ValidString(c.Name) || strings.ContainsFunc(c.Name, unicode.IsControl):
		return fmt.Errorf("the name has %d characters: use 1 to %d that are readable", n, maxName)
	case c.Name != "" && c.SecretFile == "" && c.NetworkSecret == "":
		return fmt.Errorf("%w: %q is only a name, which anybody could use; add --site-secret FILE", errdefs.ErrSiteSecret, c.Name)
	case c.Name == "" && c.SecretFile != "":
		return errors.New("a secret without the name of its site: add --site NAME")
	case c.LoginValid > MaxLoginValid:
		return fmt.Errorf("--login-valid is %s: use at most a year", c.LoginValid)
	}
	return nil
}

// readSecret gives the text in the file, without what editors leave around it. Who may read
// the file is not judged: Kubernetes mounts secrets for all.
func readSecret(name string) ([]byte, error) {
	text, err := typed.ReadFile(name, maxSecret)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrSiteSecret, err)
	}
	text = []byte(passphrase.Normalize(string(text)))
	switch n := utf8.RuneCount(text); {
	case n == 0:
		return nil, fmt.Errorf("%w: %s is empty", errdefs.ErrSiteSecret, name)
	case n < minSecret:
		return nil, fmt.Errorf("%w: %s has %d characters, which can be guessed; use at least %d", errdefs.ErrSiteSecret, name, n, minSecret)
	}
	return text, nil
}
