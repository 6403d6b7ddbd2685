package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

type peersOptions struct{ connect string }

func newPeersCommand(g *global) command {
	var o peersOptions
	cmd := &cobra.Command{
		Use:        "peers",
		SuggestFor: []string{"connect", "join"},
		Short:      "List known peers, with their connections and scores",
		Long: `List known peers, with their connections and scores. A score from -1 to 1 rates what this node saw
the peer do; 0 is unknown. The reasons follow.

NAME is the host name, which only members of your site reveal. RECEIVED and SENT count published
and cached images in the last 24 hours. A restart resets SENT.

ROAD is the route to a connected peer: tcp, quic (where TCP is blocked; half the speed), or relay
(through a third node; slow, and the last resort).

"near" peers are on this machine or its local network, where images are sent unencrypted unless
you use --encrypt-lan. "punched" means a connection through a hole in a NAT. A "neighbour" on the
local network, or a "member" of the same --site, exchanges images from other registries with this
node.`,
		Example: `  dockchain peers
  dockchain peers --connect \
    192.0.2.1:4747/p2p/12D3KooWGVoz2gua6GDFAkVFz6njFucdfzjvNf7G2YQnpaRSG9Zc`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runPeers(cmd.Context(), g, o) },
	}
	cmd.Flags().StringVar(&o.connect, "connect", "", "`multiaddr`: peer to connect to first")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{spinner: true})
}

func runPeers(ctx context.Context, g *global, o peersOptions) error {
	return g.withNode(ctx, func(c *api.Client) error {
		if o.connect != "" {
			if err := c.Connect(ctx, o.connect); err != nil {
				return err // err already includes the address
			}
		}
		peers, err := c.Peers(ctx)
		if err != nil {
			return fmt.Errorf("listing peers: %w", err)
		}
		if err := g.ui.print(peersView(g.ui, peers)); err != nil {
			return err
		}
		if slices.ContainsFunc(peers, func(p api.PeerStatus) bool { return p.Connected }) {
			return nil
		}
		return g.noteNoPeers(ctx, c)
	})
}

func peerTransport(p api.PeerStatus) string {
	s := orDash(p.Road)
	if p.Near {
		s += ", near"
	}
	if p.Punched {
		s += ", punched"
	}
	if p.Site != "" {
		s += ", " + p.Site
	}
	return s
}

func peersView(u *ui, peers []api.PeerStatus) view {
	header := []string{"PEER", "CONNECTED", "ROAD", "LATENCY", "SCORE", "AGENT", "WHY"}
	nameColumn := len(header) // scripts rely on the positions of these columns
	if u.isTTY() {
		nameColumn = 2
	}
	v := view{
		value: peers, list: anyList(peers),
		header:    slices.Insert(header, nameColumn, "NAME", "ADDRESS", "RECEIVED", "SENT"),
		dropFirst: []string{"AGENT", "CONNECTED", "LATENCY", shortReasons, "SCORE", "ROAD"},
	}
	for _, p := range peers {
		latency := "-"
		if p.LatencyMS > 0 {
			latency = strconv.FormatFloat(p.LatencyMS, 'f', 1, 64) + " ms"
			if u.isTTY() {
				latency = units.Duration(time.Duration(p.LatencyMS * float64(time.Millisecond)))
			}
		}
		address := p.Address
		if address == "" && p.Road == "relay" {
			address = "relayed"
		}
		v.names = append(v.names, p.ID)
		row := []string{
			p.ID, yesNo(p.Connected), peerTransport(p), latency, strconv.FormatFloat(p.Score, 'f', 2, 64),
			orDash(p.Agent), orDash(strings.Join(p.Reasons, "; ")),
		}
		received, sent := units.Bytes(p.BytesFrom), units.Bytes(p.BytesTo)
		v.rows = append(v.rows, slices.Insert(row, nameColumn, orDash(p.Name), orDash(address), received, sent))
	}
	return v
}
