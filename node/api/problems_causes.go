package api

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// ErrOtherRegistry means that a name refers to an upstream registry where an author's image is required.
var ErrOtherRegistry = errors.New("a name that begins with a host belongs to another registry")

// ErrNotCached means that an image of another registry was never pulled through this node, or has been removed. It has
// the code of ErrNotFound, and also matches ErrNoAlias.
var ErrNotCached error = notCachedError{}

// NotCachedHint is the hint for ErrNotCached. A client of the API recognizes the error by it.
const NotCachedHint = "dockchain images lists the cached images; to add one, pull it through this node or pin it"

type notCachedError struct{}

func (notCachedError) Error() string { return "is not cached on this node" }

func (notCachedError) Unwrap() []error { return []error{ErrNotFound, ErrNoAlias} }

// ErrNoHolderAnswers is the ErrTimeout of an image that no reachable node has.
var ErrNoHolderAnswers = fmt.Errorf("%w: no holder answers", ErrTimeout)

const noHolderHint = "ask the image's author to start a node that has it, or keep trying with dockchain fetch --detach; " +
	"dockchain peers lists your connections"

// WithRelayAdvice adds to the error of a relay budget what avoids it. Registry clients would not see a hint.
func WithRelayAdvice(budget *sentinel.RelayBudgetError) error {
	return fmt.Errorf("%w; to avoid the relay, open the peer port of either node, or keep the image on a reachable "+
		"node; in a private network, you can raise relay_budget", budget)
}

const relayBudgetHint = "run the command again at that time; dockchain fetch --timeout 65m waits and resumes by itself"

// ErrOwnName means that the user tried to publish under an unknown author name instead of "me".
var ErrOwnName = errors.New("you publish under your own name, which is me")

// A cause is a specific kind of a general error. It shares that error's code, but has a more precise hint.
type cause struct {
	err  error
	hint string
}

func causes() []cause {
	return []cause{
		{ErrOtherRegistry,
			"docker pull fetches it through this node (dockchain help registry), " +
				"and dockchain publish docker://HOST/REPO:TAG signs it as yours"},
		{ErrOwnName, "publish as me/NAME:TAG; other authors sign with their own nodes"},
		{image.ErrBadReference,
			"an image is AUTHOR/REPO[:TAG][@DIGEST], such as me/app:1.0; dockchain search lists known images"},
		{metainfo.ErrBadMagnet,
			"copy the whole link, as dockchain show prints it, and put it in quotes: 'magnet:?xt=urn:btih:…'"},
		{ledger.ErrBadAuthor, "dockchain author show prints your own id, dockchain search -o json the ids of others"},
		{sentinel.ErrBadAlias, "dockchain alias add alice AUTHOR-ID"},
		{ErrBadRegistryReference, "an image of a registry is HOST/REPO[:TAG], such as quay.io/org/app:1.0"},
		{image.ErrNoPlatform, "a platform is OS/ARCH, such as linux/amd64"},
		{typed.ErrBadWord, "write it as the message shows"},
		{ErrMissingBlobs,
			"give Docker the layers with dockchain fetch NAME --load, where NAME is the image's release or its " +
				"HOST/REPO:TAG; docker pull skips them. If you built the image, do that for its base image. " +
				"If it started early, wait until it is complete. For another platform, add --platform OS/ARCH"},
		{ErrSomePlatforms,
			"choose one with --platform OS/ARCH; to save it, use docker save --platform OS/ARCH"},
	}
}

// timeoutCauses returns the causes of ErrTimeout. The last that matches is the most precise.
func timeoutCauses() []cause {
	const openPort = "forward TCP and UDP port 4747 to the author's machine, or turn on UPnP in her router"
	return []cause{
		{ErrNoHolderAnswers, noHolderHint},
		{sentinel.ErrAuthorNotListed, "ask the author to keep her node running, with find_peers and mainline_dht on and " +
			"a current version. Or she can keep the image on a reachable node, and send a new link"},
		{sentinel.ErrDHTSilent, "check that this machine may send UDP to the internet; or ask the author to keep the image " +
			"on a reachable node, and to send a new link"},
		{sentinel.ErrRoutersBlock, openPort + "; a reachable node that both connect to (--bootstrap) helps too"},
		{sentinel.ErrMeetingOff, "change that setting with dockchain config set, and run dockchain restart; or " +
			"connect to a node that has the image, with dockchain peers --connect"},
		{sentinel.ErrRelayBudget, relayBudgetHint},
	}
}

// NotMetWithHint returns the timeout of a failed meeting that has this hint, or nil. A client of the API recognizes the
// error by it.
func NotMetWithHint(hint string) error {
	for _, c := range timeoutCauses() {
		if c.hint == hint && errors.Is(c.err, sentinel.ErrNotMet) {
			return fmt.Errorf("%w: %w", ErrTimeout, c.err)
		}
	}
	return nil
}

// withCauseHint replaces the general hint of p if err has a specific cause.
func withCauseHint(p Problem, err error) Problem {
	if p.Hint == loginHint && errors.Is(err, ErrPrivateAddress) {
		p.Hint = privateAddressHint
	}
	for _, c := range timeoutCauses() {
		if p.Err == ErrTimeout && errors.Is(err, c.err) {
			p.Hint = c.hint
		}
	}
	if p.Err != ErrBadRequest && p.Err != ErrNoAlias && p.Err != ErrIncompleteImage {
		return p
	}
	for _, c := range causes() {
		if errors.Is(err, c.err) {
			p.Hint = c.hint
			break
		}
	}
	return p
}
