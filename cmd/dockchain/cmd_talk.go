package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/talk"
)

type talkOptions struct {
	say                   api.SayRequest
	reply                 api.ReplyRequest
	takeBack, follow, yes bool
	proposeFlag
}

func newTalkCommand(g *global) command {
	var o talkOptions
	cmd := &cobra.Command{
		Use:   "talk [AUTHOR/REPO|THREAD] [TEXT...]",
		Short: "Ask and answer questions about an image",
		Long: `Ask and answer questions about an image. Without arguments, the command lists your inbox. With a
repository or a thread, it shows the messages. With a text too, it posts a message. TEXT is
Markdown of up to 16 KiB; - is standard input.

An answer publishes a question. Until the image's author has answered, only the author and people
who trust you see your text, but it is not secret. Report vulnerabilities and copyright claims with
--private: the text goes only to the author's node, and into no log.

The author's answer publishes what the person who began the thread wrote. To publish somebody
else's text too, the author answers it by its own id. Times are as claimed by the writers.`,
		Example: `  dockchain talk alice/app "It does not start on arm64"
  dockchain talk
  dockchain talk k3f9q2 "Fixed in 1.2"
  dockchain talk alice/app
  dockchain talk alice/app --private "I found a vulnerability. Write to bob@example.org"
  dockchain talk k3f9q2 --take-back
  dockchain talk me/app --elsewhere https://github.com/alice/app/issues
  dockchain talk --follow -o jsonl`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return runTalk(cmd, g, o, args) },
	}
	o.addFlag(cmd)
	f := cmd.Flags()
	f.BoolVar(&o.say.Private, "private", false, "send the text to the image's author alone")
	f.BoolVar(&o.takeBack, "take-back", false, "delete your texts in this thread, on every node that hears of it")
	f.BoolVar(&o.reply.Close, "close", false, "close a thread about your image")
	f.BoolVar(&o.reply.Hide, "hide", false, "hide a thread about your image from the public")
	f.StringVar(&o.say.Elsewhere, "elsewhere", "", "`URL`: send people with questions about your repository there")
	f.BoolVar(&o.say.Off, "off", false, "turn off questions about your repository")
	f.BoolVar(&o.say.On, "on", false, "turn questions about your repository back on")
	f.StringVar(&o.say.Mute, "mute", "", "`author`: delete this person's texts here, and fetch no more")
	f.StringVar(&o.say.Unmute, "unmute", "", "`author`: show this person's texts again")
	f.BoolVarP(&o.follow, "follow", "f", false, "keep printing questions and answers for you as they come")
	f.BoolVar(&o.yes, "yes", false, "do not ask before this becomes public")
	cmd.MarkFlagsMutuallyExclusive("private", "take-back", "close", "hide", "elsewhere", "off", "on", "mute", "unmute", "follow")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		args:          []nameKind{shortAuthor, plainName},
		nameFlags:     []string{"mute", "unmute"},
		ids:           idLookup{args: firstArg, flags: []string{"mute", "unmute"}, purpose: api.ToTalk},
		leavesContent: always,
	})
}

// check returns an error if the positional arguments of "dockchain talk" do not fit its flags. isRepo is true if the
// first argument names a repository rather than a thread.
func (o talkOptions) check(args []string, isRepo bool) error {
	ofThread, ofRepo := o.takeBack || o.reply.Close || o.reply.Hide, o.say.Off || o.say.On || o.say.Elsewhere != ""
	switch {
	case (o.follow || o.say.Mute+o.say.Unmute != "") && len(args) > 0:
		return errors.New("--follow, --mute and --unmute take no other argument")
	case ofThread && (len(args) != 1 || isRepo):
		return errors.New("name one thread, as dockchain talk lists it")
	case ofRepo && (len(args) != 1 || !isRepo):
		return errors.New("name one repository of yours, as me/REPO")
	case o.say.Private && (len(args) < 2 || !isRepo):
		return errors.New("--private needs AUTHOR/REPO and a text")
	}
	return nil
}

func runTalk(cmd *cobra.Command, g *global, o talkOptions, args []string) (err error) {
	ctx, name, text := cmd.Context(), "", ""
	if len(args) > 0 {
		name = typed.Word(args[0])
	}
	isRepo := strings.ContainsAny(name, "/:")
	if err := o.check(args, isRepo); err != nil {
		return &usageError{err: err, command: cmd.CommandPath()}
	}
	if len(args) > 1 {
		if text, err = readTextArg(cmd, strings.Join(args[1:], " ")); err != nil {
			return fmt.Errorf("reading the text: %w", err)
		}
	}
	if o.follow {
		return g.withNode(ctx, func(c *api.Client) error { return followTalk(ctx, g, c) })
	}
	return g.withData(ctx, func(c *api.Client) error {
		if text == "" && o.say == (api.SayRequest{}) && o.reply == (api.ReplyRequest{}) && !o.takeBack {
			return showTalk(ctx, g, c, name, isRepo)
		}
		if err := o.confirm(ctx, g, c, name, text); err != nil {
			return err
		}
		var done api.TalkDone
		o.say.Repo, o.say.Text, o.say.Way, o.reply.Text, o.reply.Way = name, text, o.mode(), text, o.mode()
		switch {
		case o.takeBack:
			done, err = c.TakeBack(ctx, name, o.mode())
		case isRepo || name == "":
			done, err = c.Say(ctx, o.say)
		default:
			done, err = c.Reply(ctx, name, o.reply)
		}
		return g.printDone(o.proposeFlag, done, err)
	})
}

func readTextArg(cmd *cobra.Command, arg string) (string, error) {
	if arg != "-" {
		return talk.NormalizeText(arg)
	}
	b, err := loadFile(cmd.InOrStdin(), arg, 1<<20)
	if err == nil {
		b, err = typed.Saved(b)
	}
	if err != nil {
		return "", err
	}
	return talk.NormalizeText(string(b))
}

// confirm prints who will be able to read the message that "dockchain talk" is about to send, and asks for
// confirmation if needed. name is the repository or thread that the message goes to.
func (o talkOptions) confirm(ctx context.Context, g *global, c *api.Client, name, text string) error {
	if o.say.Mute+o.say.Unmute != "" {
		return nil // muting is local
	}
	if o.say.Private {
		g.ui.note("Audience: only the author of %s.", name)
		return nil
	}
	if !strings.ContainsAny(name, "/:") {
		list, err := c.Threads(ctx, api.TalkRequest{Thread: name})
		if err == nil && len(list.Threads) == 1 && list.Threads[0].Private {
			return nil // private threads are in no log
		}
	}
	a, err := g.announceAudience(ctx, c)
	if err != nil || o.yes {
		return err
	}
	inbox, err := c.Threads(ctx, api.TalkRequest{})
	if err != nil {
		return err
	}
	if text == "" || inbox.HasSpoken {
		return g.askAudience(a, o.mode())
	}
	g.ui.note("%s can read your text once it is answered, and your author id is shown with it.", a.subject())
	g.ui.note("You can take it back, but copies may remain.")
	return confirm("Send it?", "nothing was sent", "dockchain talk")
}

func (g *global) printDone(p proposeFlag, done api.TalkDone, err error) error {
	if err != nil {
		return fmt.Errorf("talking: %w", err)
	}
	if done.Signed != nil && done.Signed.Proposal != "" {
		return g.saveProposal(p, *done.Signed)
	}
	v := view{value: done, lines: []string{done.Says}}
	if done.Thread != "" {
		v.names, v.lines = []string{done.Thread[:shortThreadIDLen]}, []string{done.Thread[:shortThreadIDLen] + "  " + done.Says}
	}
	return g.ui.print(v)
}

// showTalk prints the inbox if name is empty. Otherwise it prints the named thread, or a repository's threads, and
// marks them as read.
func showTalk(ctx context.Context, g *global, c *api.Client, name string, isRepo bool) error {
	req := api.TalkRequest{Thread: name}
	if isRepo {
		req = api.TalkRequest{Repo: name}
	}
	list, err := c.Threads(ctx, req)
	if err != nil {
		return fmt.Errorf("reading questions and answers: %w", err)
	}
	if name == "" {
		return g.ui.print(inboxView(g.ui, list))
	}
	err = g.ui.print(threadsView(list, name))
	for _, th := range list.Threads {
		if err == nil && hasUnread(th) {
			_, err = c.Reply(ctx, th.ID, api.ReplyRequest{Read: true})
		}
	}
	return err
}

// talkEvent is one incoming message in the JSON output of "talk --follow".
type talkEvent struct {
	Thread  string `json:"thread"`
	About   string `json:"about"`
	Private bool   `json:"private,omitempty"`
	api.TalkText
}

// followTalk prints unread messages, and then new ones as they arrive, each once. It does not mark them as read.
func followTalk(ctx context.Context, g *global, c *api.Client) error {
	printed := map[string]bool{}
	for req := (api.TalkRequest{Wait: longPollTimeout}); ; {
		var list api.Threads
		err := g.retryAfterRestart(ctx, c, func() (err error) {
			list, err = c.Threads(ctx, req)
			return err
		})
		if err != nil {
			return fmt.Errorf("following questions and answers: %w", err)
		}
		for _, th := range list.Threads {
			for _, text := range th.Texts {
				if !text.Unread || printed[text.ID] {
					continue
				}
				printed[text.ID] = true
				lines := append([]string{th.ID[:shortThreadIDLen] + "  " + th.About}, quoteLines(th, text)...)
				if err := g.ui.print(view{
					value: talkEvent{th.ID, th.About, th.Private, text},
					names: []string{th.ID[:shortThreadIDLen]},
					lines: lines,
				}); err != nil {
					return err
				}
			}
		}
		req.After = list.Version
	}
}
