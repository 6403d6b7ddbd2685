package api

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/markdown"
)

// TalkRequest selects the threads of a repository, or one thread. With neither, it selects the inbox.
//
// See [Client.Threads]. Set Repo for the threads of a repository, or Thread for one thread. The zero value selects your
// inbox.
type TalkRequest struct {
	Repo   string        `query:"repo=AUTHOR/REPO"` // the repository, as AUTHOR/REPO; a tag may follow
	Thread string        `query:"thread=ID"`        // id of the thread or of a message in it; at least 4 characters
	After  uint64        `query:"after=VERSION"`    // Version of an earlier result; blocks up to Wait for a change
	Wait   time.Duration `query:"wait=30s"`
}

// Threads lists the threads that you can see, newest first. In the inbox, threads of people you trust come first.
//
// See [Client.Threads].
type Threads struct {
	Threads   []Thread `json:"threads"`
	More      int      `json:"more,omitempty"`      // questions from untrusted authors that exceed the inbox limit
	Off       bool     `json:"off,omitempty"`       // the repository's owner has turned questions off
	Elsewhere string   `json:"elsewhere,omitempty"` // URL where the owner accepts questions instead
	Muted     []string `json:"muted,omitempty"`     // in the inbox: the people whom you muted
	HasSpoken bool     `json:"has_spoken"`          // you have posted a public message before
	Version   uint64   `json:"version"`
}

// Thread is a question with its replies.
type Thread struct {
	ID        string     `json:"id"`
	About     string     `json:"about"`            // the repository, with the tag that the first message is about
	Newest    string     `json:"newest,omitempty"` // the repository's newest tag, if the thread is about an older image
	IsYours   bool       `json:"yours,omitempty"`  // you own the repository
	Published bool       `json:"published"`        // everybody sees the thread
	Private   bool       `json:"private,omitempty"`
	Closed    bool       `json:"closed,omitempty"`
	Hidden    bool       `json:"hidden,omitempty"`
	Waits     string     `json:"waits,omitempty"` // whose answer is pending, and any reason for a delay
	Texts     []TalkText `json:"texts"`
}

// TalkText is one message in a thread.
type TalkText struct {
	ID        string    `json:"id"`
	Author    string    `json:"author"`
	Name      string    `json:"name"`                // your name for the author
	ByAuthor  bool      `json:"by_author,omitempty"` // written by the repository's owner
	Stranger  bool      `json:"stranger,omitempty"`  // the writer is outside your trust circle
	At        time.Time `json:"at"`                  // time claimed by the writer
	Published bool      `json:"published"`
	Unread    bool      `json:"unread,omitempty"`
	Text      string    `json:"text"` // the message in Markdown; empty if not downloaded yet
}

// TalkCounts holds the numbers of threads with unread messages.
type TalkCounts struct {
	Questions int `json:"questions"` // number of unread threads about your images
	Answers   int `json:"answers"`   // number of unread threads that you wrote in
}

// String returns a human-readable summary, or "" if both counts are zero.
func (c TalkCounts) String() string {
	var parts []string
	plural := map[bool]string{false: "s"}
	if c.Questions > 0 {
		parts = append(parts, fmt.Sprintf("%d question%s about your images", c.Questions, plural[c.Questions == 1]))
	}
	if c.Answers > 0 {
		parts = append(parts, fmt.Sprintf("%d answer%s for you", c.Answers, plural[c.Answers == 1]))
	}
	return strings.Join(parts, ", ")
}

// SayRequest starts a thread or changes discussion settings. Set exactly one of text, off, on, elsewhere, mute and
// unmute.
//
// See [Client.Say]. To start a thread, set Repo and Text.
type SayRequest struct {
	Repo    string `json:"repo,omitempty"` // AUTHOR/REPO; a tag or digest says which release the text is for
	Text    string `json:"text,omitempty"` // the message in Markdown, at most 16 KiB
	Private bool   `json:"private,omitempty"`

	Off       bool   `json:"off,omitempty"`       // stop accepting questions about your repository
	On        bool   `json:"on,omitempty"`        // accept questions again
	Elsewhere string `json:"elsewhere,omitempty"` // send people to this URL

	Mute   string `json:"mute,omitempty"` // an author whose texts are deleted here, and no longer fetched
	Unmute string `json:"unmute,omitempty"`
	Way
}

// ReplyRequest replies to a thread or changes its state. Set exactly one of text, read, close and hide.
//
// See [Client.Reply]. Set exactly one of Text, Read, Close and Hide.
type ReplyRequest struct {
	Text  string `json:"text,omitempty"`
	Read  bool   `json:"read,omitempty"`  // mark the thread as read
	Close bool   `json:"close,omitempty"` // close the thread (owner only); deletes a private message
	Hide  bool   `json:"hide,omitempty"`  // unpublish the thread (owner only)
	Way
}

// TalkDone is the result of posting or moderating a message.
//
// See [Client.Say] and [Client.Reply] and [Client.TakeBack].
type TalkDone struct {
	Thread string `json:"thread,omitempty"`
	Says   string `json:"says"` // human-readable outcome
	Signed *Said  `json:"signed,omitempty"`
}

// ThreadsResponseBody is a list of threads, optionally with parsed Markdown for a web page.
type ThreadsResponseBody struct {
	Threads
	Nodes map[string][]markdown.Node `json:"nodes,omitempty"` // with nodes=true: each message's Markdown tree, by message id
}

// Threads returns discussion threads: those about req.Repo, the one named req.Thread, or else the user's inbox.
func (c *Client) Threads(ctx context.Context, req TalkRequest) (Threads, error) {
	res, err := call(ctx, c, RouteThreads, ThreadsParams{TalkRequest: req})
	return res.Threads, err
}

// Say starts a discussion thread about a repository, sends a private message, or changes which messages the user
// accepts.
func (c *Client) Say(ctx context.Context, req SayRequest) (TalkDone, error) {
	return call(ctx, c, RouteSay, req)
}

// Reply posts to a thread, marks it as read, closes it or hides it.
func (c *Client) Reply(ctx context.Context, thread string, req ReplyRequest) (TalkDone, error) {
	return call(ctx, c, RouteReply, ReplyParams{thread, req})
}

// TakeBack retracts the user's messages in a thread. Nodes delete the messages when they receive the retraction. If
// way.Propose is set, the retraction is only drafted, for the author's other key holders to sign.
func (c *Client) TakeBack(ctx context.Context, thread string, way Way) (TalkDone, error) {
	return call(ctx, c, RouteTakeBack, TakeBackParams{thread, WayParams(way)})
}
