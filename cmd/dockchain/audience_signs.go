package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
)

// This file collects the signs from which package audiencerule decides whether an image may go to an open network.

const (
	invitationEnv     = "DOCKCHAIN_INVITATION"
	networkEnv        = "DOCKCHAIN_NETWORK"
	defaultNetworkEnv = "DOCKCHAIN_DEFAULT_NETWORK"
)

// namingSigns returns the flag, variables, key and settings of this process that name a network.
func (g *global) namingSigns() (signs []audiencerule.Sign) {
	add := func(kind audiencerule.Kind, source audiencerule.Source, where, network string) {
		network = networkName(network)
		if network != "" {
			text := fmt.Sprintf("%s names the network %.64s", where, network)
			signs = append(signs, audiencerule.Sign{Kind: kind, Source: source, Network: network, Text: text})
		}
	}
	add(audiencerule.Named, audiencerule.Flag, "--network", g.givenNetwork)
	named, _ := g.env(networkEnv)
	add(audiencerule.Named, audiencerule.Variable, networkEnv, named)
	if g.ciKey != "" {
		add(audiencerule.Key, audiencerule.Variable, ciKeyEnv, g.givenKey.Network)
	}
	add(audiencerule.Named, audiencerule.Setting, "the setting network", g.file.text("network"))
	if named, _ := g.env(defaultNetworkEnv); named != "" {
		add(audiencerule.Default, audiencerule.Variable, defaultNetworkEnv, named)
	} else {
		add(audiencerule.Default, audiencerule.Setting, "the setting default_network", g.file.DefaultNetwork)
	}
	return signs
}

// namedNetwork returns the network that a node would start in by this command's flag, variable or setting, or "".
func (g *global) namedNetwork() string {
	for _, s := range g.namingSigns() { // the nearest comes first
		if s.Kind == audiencerule.Named {
			return s.Network
		}
	}
	return ""
}

func networkName(value string) string { return strings.ToLower(typed.Word(value)) }

// statementSigns returns the signs of a command that signs something other than an image. Only an empty flag stops it.
func (g *global) statementSigns() []audiencerule.Sign {
	if g.emptyAudienceFlag == "" {
		return nil
	}
	answers := slices.DeleteFunc(g.namingSigns(), func(s audiencerule.Sign) bool {
		return s.Source != audiencerule.Flag && s.Kind != audiencerule.Key
	})
	return append(answers, emptySign(audiencerule.Flag, g.emptyAudienceFlag))
}

// offerSigns returns the signs of a command that gives images to the open network.
func (g *global) offerSigns(network string) []audiencerule.Sign {
	signs := g.namingSigns()
	if g.emptyAudienceFlag != "" {
		signs = append(signs, emptySign(audiencerule.Flag, g.emptyAudienceFlag))
	}
	// In another open network, an empty invitation matters only if the node was started with it.
	if where := g.emptyInvitation(); where != "" && network == publicNetwork {
		signs = append(signs, emptySign(audiencerule.Variable, where))
	}
	if s, ok := g.invitationSign(); ok {
		signs = append(signs, s)
	}
	return signs
}

func emptySign(source audiencerule.Source, where string) audiencerule.Sign {
	return audiencerule.Sign{Kind: audiencerule.Empty, Source: source, Text: where + " is empty"}
}

// invitationSign returns the sign for the invitation in this command's variable or setting, if it has one.
func (g *global) invitationSign() (audiencerule.Sign, bool) {
	source, where := audiencerule.Variable, invitationEnv
	value, _ := g.env(invitationEnv)
	if value == "" && g.file.has("invitation") {
		source, where, value = audiencerule.Setting, "the configuration file", g.file.text("invitation")
	}
	if isEmptyValue(value) {
		return audiencerule.Sign{}, false
	}
	text, _ := g.peekInvitation(value) // it is a sign all the same
	return audiencerule.InvitationSign(source, where+" gives", members.InvitedTo(text).Network), true
}

// peekInvitation returns the text of an invitation's file, and any other value as it is. It reads no pipe, because that
// could block, or take the image from standard input.
func (g *global) peekInvitation(fileOrLine string) (string, error) {
	path := g.expandPath(typed.Word(fileOrLine))
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		return membership.ReadInvitation(path)
	}
	return fileOrLine, nil
}

// privateNameSigns returns a sign if the image that source names belongs to one of the private networks, as
// acme/bob/app:1 and localhost:5000/acme/bob/app:1 do.
func privateNameSigns(source string, networks []api.Network) []audiencerule.Sign {
	host, repo, _ := nameInSource(source)
	first, _, hasPrefix := strings.Cut(strings.ToLower(repo), "/")
	i := slices.IndexFunc(networks, func(n api.Network) bool { return n.Private && n.Name == first })
	// Docker's tools put docker.io or localhost before a name that has no host. A host with a port may be a node.
	// Any other, such as ghcr.io, is a registry, where the first part of a name is an account.
	isRegistry := !slices.Contains([]string{"", "docker.io", "localhost"}, host) && !strings.Contains(host, ":")
	if i < 0 || !hasPrefix || isRegistry {
		return nil
	}
	text := "the image's name begins with the private network " + first
	return []audiencerule.Sign{{Kind: audiencerule.PrivateName, Network: networks[i].Network, Text: text}}
}

// warnOfMisspeltVariables warns of each unknown variable in environ that looks like one that chooses a network. Its
// value may be a secret, so the warning has only the name.
func (g *global) warnOfMisspeltVariables(environ []string) {
	for _, entry := range environ {
		// A mistyped assignment can put the value into the name, so the name ends with the first odd character.
		name := entry[:len(entry)-len(strings.TrimLeftFunc(entry, isVariableRune))]
		for _, known := range []string{invitationEnv, networkEnv} {
			prefix := known[:len("DOCKCHAIN_XXX")]
			if strings.HasPrefix(strings.ToUpper(name), prefix) && !strings.HasPrefix(entry, known+"=") {
				g.warn("the variable %s is unknown, and is ignored; did you mean %s?", shorten(name, 64), known)
			}
		}
	}
}

func isVariableRune(r rune) bool {
	return r == '_' || ('0' <= r && r <= '9') || ('A' <= r && r <= 'Z') || ('a' <= r && r <= 'z')
}

// withSigns returns cfg with the signs of this command. They are the same for a node that the command starts with cfg,
// and for one that it finds running.
func (g *global) withSigns(cfg node.Config) node.Config {
	cfg.AudienceSigns = g.namingSigns()
	cfg.EmptySetting = g.emptySetting(cfg)
	return cfg
}

// hasChosenNetwork reports whether no invitation could change the first network of a node that starts with cfg.
func (g *global) hasChosenNetwork(cfg node.Config) bool {
	return strings.EqualFold(cfg.Network, publicNetwork) || g.ciKey != ""
}

// emptySetting returns node.Config.EmptySetting for a node that starts with cfg.
func (g *global) emptySetting(cfg node.Config) string {
	if g.hasChosenNetwork(cfg) {
		return ""
	}
	invitation, flag := g.emptyInvitation(), g.emptyAudienceFlag
	if cfg.Invitation != "" { // a nearer source has given one
		invitation = ""
	}
	if cfg.Network != "" && flag != "--invitation" { // only an invitation could have made that name private
		flag = ""
	}
	return cmp.Or(invitation, flag)
}

// offlineEmptySetting returns node.Config.EmptySetting for an offline command. It matters only if the command creates
// the author, and so chooses the first network. Offline commands ignore the invitation, as if it were empty.
func (g *global) offlineEmptySetting(cfg node.Config) string {
	if cfg.HasAuthor() {
		return ""
	}
	_, isInEnv := g.env(invitationEnv)
	if (isInEnv || g.file.has("invitation")) && cfg.Network == "" && g.ciKey == "" {
		return "the invitation"
	}
	return g.emptySetting(cfg)
}
