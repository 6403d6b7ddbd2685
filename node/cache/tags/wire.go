package tags

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// MaxTagResponse is the maximum size, in bytes, of a peer's response to a request to resolve a tag.
const MaxTagResponse = 4 << 10

// MaxAge is the largest value that peers may send as the time since a registry confirmed a tag.
const MaxAge = 10 * 365 * 24 * time.Hour

// MaxAnswerResponse is the maximum size of an answerResponse, in bytes.
const MaxAnswerResponse = 64 << 10

// The lists of tags that a member can request.
const (
	listCached = "cached" // the repository's cached tags
	listPublic = "public" // one tag each of a few public repositories, and of this one if it was public
)

// answerRequest asks a member for its newest answer for a tag, or for a list.
type answerRequest struct {
	Ref     string `json:"ref"`           // HOST/REPO:TAG
	Refresh bool   `json:"ask,omitempty"` // first try the registry briefly
	List    string `json:"list,omitempty"`
	Waive   bool   `json:"waive,omitempty"` // the sender understands answers under a waiver
	// Insecure means that the sender verifies no certificate of this registry, and takes unverified answers.
	Insecure bool `json:"insecure,omitempty"`
	// ForOutsider limits listCached to the tags that are known to be public.
	ForOutsider bool `json:"outsider,omitempty"`
}

func (q answerRequest) Validate() error {
	if ref, err := upstream.ParseRef(q.Ref); err != nil || ref.Tag == "" || ref.Digest != "" {
		return errors.New("invalid tag")
	}
	return nil
}

type answerResponse struct {
	Root     *image.Descriptor `json:"root,omitempty"`
	Missing  bool              `json:"missing,omitempty"`
	Refused  bool              `json:"refused,omitempty"`
	Reason   string            `json:"reason,omitempty"`
	Age      int64             `json:"age,omitempty"`   // milliseconds since the registry said so
	Slack    int64             `json:"slack,omitempty"` // milliseconds by which Age may be too high
	Tags     []string          `json:"tags,omitempty"`
	Waived   bool              `json:"waived,omitempty"`   // the tag is private, and a refusal is a ban
	Renamed  string            `json:"renamed,omitempty"`  // see Resolver.Renamed
	Direct   bool              `json:"direct,omitempty"`   // see Resolver.isDirect
	Verified bool              `json:"verified,omitempty"` // see Resolver.isUnverified
	Mirror   bool              `json:"mirror,omitempty"`   // Root is the answer of a passed-on mirror
	// Outsiders is the answer for outsiders, if the member's newest answer is a mirror's. See outsiders.go.
	Outsiders *answerResponse `json:"outsiders,omitempty"`
}

func (a answerResponse) Validate() error {
	if a.Age < 0 || a.Age > MaxAge.Milliseconds() || a.Slack < 0 || a.Slack > a.Age {
		return fmt.Errorf("invalid age of %d ms", a.Age)
	}
	if o := a.Outsiders; o != nil {
		if !o.isKnown() || o.Outsiders != nil || o.Waived {
			return errors.New("invalid answer for outsiders")
		}
		if err := o.Validate(); err != nil {
			return err
		}
	}
	if a.Root != nil {
		return image.CheckDescriptor(*a.Root)
	}
	return nil
}

func (a answerResponse) isKnown() bool      { return a.Root != nil || a.Missing || a.Refused }
func (a answerResponse) age() time.Duration { return time.Duration(a.Age) * time.Millisecond }

// requestAnswer sends q to member p.
func requestAnswer(ctx context.Context, net peers.Network, p peer.ID, q answerRequest) (answerResponse, error) {
	b, err := net.Request(ctx, p, peers.OpAnswer, peers.Encode(q))
	if err != nil {
		return answerResponse{}, err
	}
	return peers.DecodeMessage[answerResponse](b)
}

// requestAnswers sends q to the members, and returns the responses that arrive before ctx ends.
func requestAnswers(
	ctx context.Context, net peers.Network, members []peer.ID, q answerRequest,
) map[peer.ID]answerResponse {
	return peers.AskEach(members, func(p peer.ID) (answerResponse, error) { return requestAnswer(ctx, net, p, q) })
}

// CheckName returns an error unless tag has the form HOST/REPO:TAG.
func CheckName(tag string) error { return answerRequest{Ref: tag}.Validate() }

// Survey asks members about a tag, and returns those that know it, with the newest answer first.
func Survey(ctx context.Context, net peers.Network, members []peer.ID, tag string) []peer.ID {
	answers := requestAnswers(ctx, net, members, answerRequest{Ref: tag, Waive: true, Insecure: true})
	maps.DeleteFunc(answers, func(_ peer.ID, a answerResponse) bool { return !a.isKnown() })
	return slices.SortedFunc(maps.Keys(answers), func(a, b peer.ID) int { return cmp.Compare(answers[a].Age, answers[b].Age) })
}
