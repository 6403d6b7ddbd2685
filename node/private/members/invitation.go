package members

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

const (
	// Scheme is the prefix of every invitation to a private network.
	Scheme = "dockchain:"
	// MaxText is the maximum size of the text, such as a whole email, that Parse searches for an invitation.
	MaxText = 64 << 10
	// MaxAddresses bounds the addresses in an invitation.
	MaxAddresses = 3

	secretSize = 32
)

// Invitation is all that a node needs to join. It is one line:
//
//	dockchain:NETWORK?member=NAME[&until=SECONDS][&at=MULTIADDR]…&founder=AUTHOR-ID&secret=BASE32&key=BASE32&sum=HEX
//
// The sum is the first four bytes of the SHA-256 of all before "&sum=". Only the founder's log says what the key may do:
// member and until are for messages.
type Invitation struct {
	Network string
	Member  string
	Until   time.Time
	At      []string
	Founder ledger.AuthorID
	secret  []byte
	key     ed25519.PrivateKey
}

// Format implements fmt.Formatter. It omits the network secret and the member key, so that they never appear in logs
// or messages.
func (i Invitation) Format(f fmt.State, _ rune) {
	_, _ = io.WriteString(f, "the invitation of "+i.Member+" to "+i.Network)
}

// NewNetwork generates the secret of a new private network and returns the invitation for its founder, who is called
// member. The caller must fill in the founder's author id.
func NewNetwork(network, member string) (Invitation, error) {
	if err := api.CheckNetworkName(network); err != nil {
		return Invitation{}, err
	}
	i := Invitation{Network: network, secret: make([]byte, secretSize)}
	_, _ = rand.Read(i.secret) // it cannot fail
	return i.withNewKey(member, time.Time{})
}

// withNewKey returns an invitation to the same network for the named member, with a newly generated key. The
// membership expires at until, or never if that is zero.
func (i Invitation) withNewKey(member string, until time.Time) (_ Invitation, err error) {
	if ledger.CheckMemberName(member) != nil {
		return Invitation{}, fmt.Errorf("%w: a member's name is at most %d letters and digits, with - or _ between them, and not me or localhost",
			api.ErrBadRequest, ledger.MaxMemberName)
	}
	if member == i.Network {
		return Invitation{}, fmt.Errorf("%w: a member cannot have the name of the network", api.ErrBadRequest)
	}
	i.Member, i.Until, i.At = member, until.UTC().Truncate(time.Second), nil
	_, i.key, err = ed25519.GenerateKey(nil)
	return i, err
}

func (i Invitation) publicKey() ed25519.PublicKey { return ed25519.PublicKey(i.key[ed25519.SeedSize:]) }

// IsSameNetwork reports whether both invitations are for the same network.
func (i Invitation) IsSameNetwork(other Invitation) bool {
	return i.Founder == other.Founder && i.WireName() == other.WireName()
}

// IsSameKey reports whether both invitations have the same member key.
func (i Invitation) IsSameKey(other Invitation) bool { return i.key.Equal(other.key) }

// KeyID identifies the member key, and reveals no secret.
func (i Invitation) KeyID() string { return hex.EncodeToString(i.publicKey()) }

// IsExpired reports whether the invitation has ended by now.
func (i Invitation) IsExpired(now time.Time) bool { return isExpired(i.Until, now) }

// WireName is the network's name in protocols, multicast DNS and BitTorrent's DHT. Nobody can guess it.
func (i Invitation) WireName() string {
	return i.Network + "-" + hex.EncodeToString(i.derive("network", 10))
}

// SiteSecret returns the secret with which nodes at one location (a site) authenticate each other. It is derived from
// the network's secret.
func (i Invitation) SiteSecret() []byte { return i.derive("site", secretSize) }

func (i Invitation) derive(purpose string, size int) []byte {
	b, _ := hkdf.Key(sha256.New, i.secret, nil, "dockchain members "+purpose, size) // fails only for sizes of several kilobytes
	return b
}

func secretEncoding() *base32.Encoding {
	return base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)
}

// Encode returns the invitation line, including its secrets.
func (i Invitation) Encode() string {
	line := Scheme + i.Network + "?member=" + i.Member
	if !i.Until.IsZero() {
		line += fmt.Sprint("&until=", i.Until.Unix())
	}
	for _, addr := range i.At {
		line += "&at=" + addr
	}
	line += "&founder=" + string(i.Founder) + "&secret=" + secretEncoding().EncodeToString(i.secret) + "&key=" + secretEncoding().EncodeToString(i.key.Seed())
	return line + "&sum=" + checksum(line)
}

func checksum(line string) string {
	sum := sha256.Sum256([]byte(line))
	return hex.EncodeToString(sum[:4])
}

var (
	startRegexp = lazyregexp.New(`(?i:dockchain):[a-z0-9_-]+\?member=`)
	endRegexp   = lazyregexp.New(`&sum=[0-9a-f]{8}`)
)

func badInvitation(why string) error { return fmt.Errorf("%w: %s", api.ErrBadInvitation, why) }

// Parse extracts an invitation from text, undoing the line wrapping and quoting of mail and chat programs. Errors
// never quote the text, which holds secrets.
func Parse(text string) (Invitation, error) {
	if len(text) > MaxText {
		return Invitation{}, badInvitation("the text is longer than 64 KiB")
	}
	text = strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune(`>|\`, r) {
			return -1
		}
		return r
	}, text)
	text = strings.NewReplacer("&amp;amp;", "&", "&amp;", "&", "&#38;", "&").Replace(text)
	var line string
	starts := startRegexp().FindAllStringIndex(text, -1)
	for _, at := range starts {
		rest := Scheme + text[at[0]+len(Scheme):]
		end := endRegexp().FindStringIndex(rest)
		if end == nil {
			return Invitation{}, badInvitation("its end is missing; copy the whole line, and put it in quotes in a shell")
		}
		if line != "" && line != rest[:end[1]] {
			return Invitation{}, badInvitation("the text has several invitations; give only one")
		}
		line = rest[:end[1]]
	}
	if line == "" {
		return Invitation{}, badInvitation("there is no line that begins with " + Scheme + "NETWORK?member=")
	}
	body, sum, _ := strings.Cut(line, "&sum=")
	if checksum(body) != sum {
		return Invitation{}, badInvitation("a part is missing or was changed; copy the whole line again")
	}
	return parseLine(body)
}

// parseLine parses an invitation without its checksum. It ignores unknown fields.
func parseLine(body string) (i Invitation, err error) {
	var fields string
	var seed []byte
	i.Network, fields, _ = strings.Cut(strings.TrimPrefix(body, Scheme), "?")
	for field := range strings.SplitSeq(fields, "&") {
		switch name, value, _ := strings.Cut(field, "="); name {
		case "member":
			i.Member = value
		case "until":
			var seconds int64
			_, err = fmt.Sscan(value, &seconds)
			i.Until = time.Unix(seconds, 0).UTC()
		case "at":
			err = peeraddr.Check(value)
			i.At = append(i.At, value)
		case "founder":
			i.Founder, err = ledger.ParseAuthorID(value)
		case "secret":
			i.secret, err = secretEncoding().DecodeString(value)
		case "key":
			seed, err = secretEncoding().DecodeString(value)
		}
		if err != nil {
			break
		}
	}
	if err != nil || api.CheckNetworkName(i.Network) != nil || ledger.CheckMemberName(i.Member) != nil || i.Founder == "" ||
		len(i.secret) != secretSize || len(seed) != ed25519.SeedSize || len(i.At) > MaxAddresses {
		return Invitation{}, badInvitation("this version of dockchain did not write it")
	}
	i.key = ed25519.NewKeyFromSeed(seed)
	return i, nil
}

// InvitedTo describes the private network that the invitation in text is for. Only Network, Founder and Member are set,
// and they are "" if text has no whole invitation.
func InvitedTo(text string) api.Network {
	i, err := Parse(text)
	if err != nil {
		return api.Network{}
	}
	return api.Network{Network: i.Network, Founder: string(i.Founder), Member: i.Member}
}
