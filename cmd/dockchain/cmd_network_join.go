package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/user"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/query/diagnosis"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

func newNetworkCreateCommand(g *global) command {
	var member string
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a private network",
		Long: `Create a private network. This node joins it at once, and only its author can invite and remove
members. Back it up: without its keys, the list of members can never change again.

In a new data directory, the network is the node's first and only one. Otherwise it is an
additional network, with its own author and peer port.`,
		Example: `  dockchain network create acme
  dockchain network create acme --name alice`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if member == "" {
				member = loginName(args[0])
			}
			n, err := g.addNetwork(cmd.Context(), api.NetworkRequest{Name: args[0], Member: member})
			if err != nil {
				return fmt.Errorf("creating the network %s: %w", args[0], err)
			}
			if err := g.ui.print(view{
				value: n,
				names: []string{n.Name},
				lines: []string{"founded " + n.Name + "; its members know you as " + n.Member},
			}); err != nil {
				return err
			}
			g.ui.note("Without this node's keys nobody can be invited or removed. To back them up: %s", g.commandLine("backup --network "+n.Name+" FILE"))
			g.noteDefaultNetwork(cmd.Context(), n)
			g.printRunHint(n)
			g.ui.note("To let somebody in: %s", g.commandLine("network invite NAME"))
			return nil
		},
	}
	cmd.Flags().StringVar(&member, "name", "", "`name`: what members call you (default: your login name)")
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}})
}

// loginName derives the user's default member name in a private network from the OS login name. It returns "" if that
// name is root, equals the network's name, or is invalid.
func loginName(network string) string {
	u, err := user.Current()
	if err != nil {
		return ""
	}
	name := strings.ReplaceAll(strings.ToLower(u.Username), ".", "-")
	if name == "root" || strings.EqualFold(name, network) || !api.IsMemberName(name) {
		return ""
	}
	return name
}

func newNetworkJoinCommand(g *global) command {
	var as string
	cmd := &cobra.Command{
		Use:   "join [FILE]",
		Short: "Join a private network with an invitation",
		Long: `Join a private network. The command reads the invitation from FILE, a pipe, DOCKCHAIN_INVITATION
or the terminal. Text around it and line breaks in it do no harm. Do not give the line as an
argument, because other users of this machine can see arguments.

In a new data directory, the network is the node's first and only one. Otherwise it is an
additional network. A new invitation to a network that the node is in replaces the earlier one.`,
		Example: `  dockchain network join
  dockchain network join invitation.txt
  dockchain network join invitation.txt --as acme-lab`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := g.readInvitation(cmd.InOrStdin(), args)
			var n api.Joined
			if err == nil {
				g.ui.startSpinner("asking a member")
				n, err = g.addNetwork(cmd.Context(), api.NetworkRequest{Name: as, Invitation: text})
			}
			if err != nil {
				return fmt.Errorf("joining a network: %w", err)
			}
			return g.printJoined(cmd.Context(), n)
		},
	}
	cmd.Flags().StringVar(&as, "as", "", "`name`: the network's name on this machine, if its own is taken")
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}, complete: offerFiles})
}

func (g *global) printJoined(ctx context.Context, n api.Joined) error {
	if err := g.ui.print(view{value: n, names: []string{n.Name}, lines: []string{"joined " + n.Name + " as " + n.Member}}); err != nil {
		return err
	}
	if !n.Met {
		g.ui.note("No member has answered yet. A running node keeps trying; to see the status: %s", g.commandLine("network"))
	} else if len(n.Listens) > 0 && n.State != "member" {
		g.ui.note("%s", diagnosis.Membership(n.Network))
	}
	g.noteDefaultNetwork(ctx, n)
	g.printRunHint(n)
	g.ui.note("To see its images: %s", g.commandLine("search --network "+n.Name))
	return nil
}

func (g *global) printRunHint(n api.Joined) {
	if len(n.Listens) == 0 {
		g.ui.note("To start the node: %s", g.ui.advice(g.commandLine("run")))
	}
}

// errSecretInArgs means that an invitation was passed as a command-line argument.
var errSecretInArgs = errors.New("an invitation is a secret, and other users of this machine can see arguments; " +
	"give it in a file, a pipe or DOCKCHAIN_INVITATION")

// rejectSecretInArgs returns an error if args contain an invitation. It runs before parsing, so that no error message
// can echo the secret.
func rejectSecretInArgs(args []string) error {
	for _, arg := range args {
		if strings.Contains(arg, keeper.KeyPrefix+"eyJ") { // the start of its JSON
			return &usageError{err: errors.New("a key for CI is a secret: put it into " + ciKeyEnv), command: "dockchain author ci-key"}
		}
		if strings.Contains(strings.ToLower(arg), "dockchain:") && strings.Contains(arg, "?member=") {
			return &usageError{err: errSecretInArgs, command: "dockchain network join"}
		}
	}
	return nil
}

// maxInvitationText limits the input that is searched for an invitation, in bytes. A whole email in UTF-16 fits.
const maxInvitationText = 128 << 10

func (g *global) readInvitation(stdin io.Reader, args []string) (string, error) {
	if len(args) == 1 && args[0] != "-" {
		return membership.ReadInvitation(g.expandPath(args[0]))
	}
	if named, _ := g.env(invitationEnv); named != "" && len(args) == 0 {
		return membership.ReadInvitation(named)
	}
	if f, ok := stdin.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return promptInvitation(f, g.ui.err)
	}
	b, err := typed.ReadRaw(stdin, maxInvitationText)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadInvitation, err)
	}
	return membership.InvitationText(b)
}

// promptInvitation reads an invitation from the terminal without echo. It stops after the line with the invitation's
// checksum, or at an empty line.
func promptInvitation(tty *os.File, prompt io.Writer) (_ string, err error) {
	fmt.Fprint(prompt, "Paste the invitation, which is not shown, and press Enter: ")
	defer fmt.Fprintln(prompt)
	before, err := term.MakeRaw(int(tty.Fd()))
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, term.Restore(int(tty.Fd()), before)) }()
	const interrupt, end = 3, 4 // Ctrl-C and Ctrl-D
	var text []byte
	for in := bufio.NewReader(tty); len(text) < maxInvitationText; {
		b, err := in.ReadByte()
		if b == interrupt {
			return "", context.Canceled
		}
		isWhole := strings.Contains(strings.Join(strings.Fields(string(text[max(0, len(text)-64):])), ""), "sum=")
		if err != nil || b == end || ((b == '\r' || b == '\n') && in.Buffered() == 0 && (isWhole || len(text) == 0 || text[len(text)-1] == b)) {
			break
		}
		text = append(text, b)
	}
	return membership.InvitationText(text)
}

// addNetwork creates or joins a private network. If there is no data directory yet, it creates one for that network.
func (g *global) addNetwork(ctx context.Context, req api.NetworkRequest) (n api.Joined, err error) {
	if g.homeErr == nil && !g.useService && datadir.IsNew(g.home) {
		if err := g.rejectForeignDataDir(); err != nil {
			return n, err
		}
		return node.BeginPrivate(ctx, node.Config{Home: g.home, Version: version()}, req, slog.New(slog.DiscardHandler))
	}
	err = g.withData(ctx, func(c *api.Client) error {
		n, err = c.AddNetwork(ctx, req)
		return err
	})
	return n, err
}

func newNetworkLeaveCommand(g *global) command {
	var keep bool
	var req api.LeaveRequest
	cmd := &cobra.Command{
		Use:   "leave NAME",
		Short: "Leave a private network",
		Long: `Leave a private network: this node stops connecting to its members. With --keep, you can still pull
the images on this disk. --remove deletes them, and also your author's keys unless this is the
node's first network. Without either, the command asks.

Your invitation stays valid until the founder removes you, and you can join with it again.`,
		Example: `  dockchain network leave acme --keep
  dockchain network leave acme --remove`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			req.Name = args[0]
			if !keep && !req.Remove {
				tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
				if err != nil {
					return &usageError{err: errors.New("choose what to do with its images: --keep or --remove"), command: cmd.CommandPath()}
				}
				defer tty.Close()
				req.Remove = promptYesNo(tty, "Also remove the images of "+sanitize(req.Name)+" from this machine?")
			}
			return g.withData(cmd.Context(), func(c *api.Client) error {
				left, err := c.Leave(cmd.Context(), req)
				if err != nil {
					return fmt.Errorf("leaving %s: %w", req.Name, err)
				}
				images := "its images stay here"
				if left.Removed {
					images = "its images are removed from the node; Docker keeps those that it pulled"
				}
				return g.ui.print(view{value: left, names: []string{left.Name}, lines: []string{"left " + left.Name + "; " + images}})
			})
		},
	}
	f := cmd.Flags()
	f.BoolVar(&keep, "keep", false, "keep the network's images")
	f.BoolVar(&req.Remove, "remove", false, "remove the network's images")
	f.BoolVar(&req.Force, "force", false, "leave although this node founded the network")
	cmd.MarkFlagsMutuallyExclusive("keep", "remove")
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}})
}
