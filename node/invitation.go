package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
)

// IsNew reports whether a data directory belongs to no network yet.
func IsNew(home string) bool {
	for _, name := range []string{"network", invitationFile, datadir.RestoringDir} {
		if _, err := os.Stat(filepath.Join(home, name)); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	return filesys.IsEmpty(filepath.Join(home, "db")) // it may be an empty volume
}

// isInvitation reports whether s is an invitation, or a fragment of one with secrets, rather than a file name.
func isInvitation(s string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimLeft(s, " \t\r\n\"'<`")), members.Scheme) ||
		strings.Contains(s, "?member=") || strings.Contains(s, "secret=") || strings.Contains(s, "&key=")
}

// ReadInvitation returns fileOrLine if it is an invitation, and otherwise the text of the file that it names.
func ReadInvitation(fileOrLine string) (string, error) {
	if isInvitation(fileOrLine) {
		return fileOrLine, nil
	}
	f, err := os.Open(fileOrLine)
	if err != nil {
		return "", fmt.Errorf("reading the invitation: %w", err)
	}
	defer f.Close()
	b, err := typed.ReadRaw(f, 2*members.MaxText)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadInvitation, err)
	}
	text, err := InvitationText(b)
	if errors.Is(err, typed.ErrNotText) {
		return "", fmt.Errorf("%s: %w", fileOrLine, err)
	}
	return text, err
}

// ErrEmptyInvitation means that the file or pipe of an invitation is blank, as it is when a script lacks its secret.
var ErrEmptyInvitation = fmt.Errorf("%w: it is empty", api.ErrBadInvitation)

// InvitationText converts the bytes of an invitation file or pipe to UTF-8 text. Blank input is an error.
func InvitationText(b []byte) (string, error) {
	text, err := typed.Decode(b)
	if errors.Is(err, filetype.WebPage) {
		text, err = string(b), nil // it may be an HTML email, which is checked below
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadInvitation, err)
	}
	if strings.TrimSpace(text) == "" {
		return "", ErrEmptyInvitation
	}
	if m := filetype.Detect(b); m != "" && !strings.Contains(strings.ToLower(text), members.Scheme) {
		if _, err := members.Parse(text); err != nil { // an HTML email may have one that is split across lines
			return "", fmt.Errorf("%w: %w", api.ErrBadInvitation, m)
		}
	}
	return text, nil
}

// BeginPrivate founds or joins a private network as the primary network of a new data directory. It uses only Home,
// Version, Bootstrap and Now of cfg. If the invitation is rejected, it writes nothing.
func BeginPrivate(
	ctx context.Context, cfg Config, req api.NetworkRequest, log *slog.Logger,
) (out api.Joined, err error) {
	if out.Met, err = initPrimary(ctx, cfg, req); err != nil {
		return out, err
	}
	out.Network, err = initPrivateDir(ctx, Config{Home: cfg.Home, Version: cfg.Version, Now: cfg.Now}, log)
	return out, err
}

func initPrimary(ctx context.Context, cfg Config, req api.NetworkRequest) (met bool, err error) {
	if !IsNew(cfg.Home) {
		return false, fmt.Errorf("%w: %s", datadir.ErrHasData, cfg.Home)
	}
	i, localName, err := invitationOf(req)
	if err != nil {
		return false, err
	}
	now := time.Now
	if cfg.Now != nil {
		now = cfg.Now
	}
	if i.Founder != placeholderFounder() {
		if met, err = members.ProbeInvitation(ctx, cfg.newProbeHost, i, cfg.Bootstrap, now()); err != nil {
			return met, err
		}
	}
	return met, writePrivate(cfg.Home, i, localName)
}

// applyInvitation reads cfg.Invitation. In a new data directory, it sets up the invitation's network as the primary
// one. Otherwise it returns the invitation, to be passed to joinInvited.
func applyInvitation(ctx context.Context, cfg Config, log *slog.Logger) (string, error) {
	if cfg.Invitation == "" {
		return "", nil
	}
	text, err := ReadInvitation(cfg.Invitation)
	if err != nil {
		return "", err
	}
	i, err := members.Parse(text)
	if err != nil || !IsNew(cfg.Home) || (cfg.Network != "" && cfg.Network != i.Network) {
		return text, err
	}
	if err := cfg.checkPrivateOptions(); err != nil {
		return "", err
	}
	met, err := initPrimary(ctx, cfg, api.NetworkRequest{Invitation: text})
	if err == nil && !met {
		log.Warn("no member has answered yet; the node keeps trying", "network", i.Network)
	}
	return "", err
}

// joinInvited joins the network of the invitation in text, unless canSkipInvitation reports true.
func (n *Node) joinInvited(ctx context.Context, text string) error {
	if text == "" {
		return nil
	}
	if skip, err := n.canSkipInvitation(text); skip || err != nil {
		return err
	}
	_, err := networksAPI{n.secondaries}.AddNetwork(ctx, api.NetworkRequest{Invitation: text})
	return err
}

// canSkipInvitation reports whether the node has already used the invitation in text, even if it has since left the
// network. It also reports true if the invitation has expired, and the node is a member by another one.
func (n *Node) canSkipInvitation(text string) (bool, error) {
	i, err := members.Parse(text)
	if err != nil {
		return false, err
	}
	isLeft, err := hasLeft(n.cfg.Home, i)
	if err != nil {
		return false, err
	}
	all := networksAPI{n.secondaries}
	all.changeMu.Lock()
	defer all.changeMu.Unlock()
	known := all.findByInvitation(i)
	if known == nil && isLeft {
		n.log.Warn("you have left the invitation's network; dockchain network join rejoins it", "network", i.Network)
	}
	if known == nil || isLeft {
		return isLeft, nil
	}
	state := known.networkStatus().State
	isMember := state == members.StateMember || state == members.StateWaiting
	return known.members.Invitation().IsSameKey(i) || (isMember && i.IsExpired(n.safeNow())), nil
}

// InvitedBy returns the names of the people who have a valid invitation to the private network of the data directory
// home. It returns none unless author founded that network. Do not call it while a node is using home.
func InvitedBy(home, author string, log *slog.Logger) (_ []string, err error) {
	p, err := readPrivate(home)
	if err != nil || p == nil || string(p.Founder) != author {
		return nil, err
	}
	db, err := store.OpenSmall(Config{Home: home}.dbDir(), log)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return members.InvitedNames(db, ledger.New(db.Ledgers(), p.Network), p.Founder, time.Now())
}

// newProbeHost is a [members.NewProbeHost]. The host has a temporary peer ID, and does not listen.
func (c Config) newProbeHost(probe *members.Probe, bootstrap []string) (members.ProbeHost, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return nil, err
	}
	return p2p.New(p2p.Config{
		Sockets:   c.Sockets,
		Network:   probe.WireName(),
		Members:   probe,
		Key:       key,
		Listen:    []string{},
		Bootstrap: bootstrap,
		DHT:       p2p.ModeClient,
	}, slog.New(slog.DiscardHandler))
}
