package errdefs

import (
	"errors"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/typed"
)

// ErrOtherRegistry: the name of an image that is no author's.
var ErrOtherRegistry = errors.New("a name that begins with a host belongs to another registry")

// ErrOwnName: somebody publishes under a name that is nobody's here.
var ErrOwnName = errors.New("you publish under your own name, which is me")

// A cause is what in a request is wrong. It has no code of its own, and a hint that tells
// more than that of the code.
type cause struct {
	err  error
	hint string
}

func causes() []cause {
	return []cause{
		{ErrOtherRegistry, "docker pull brings it through this node (dockchain help registry), and dockchain publish docker://HOST/REPO:TAG signs it as yours"},
		{ErrOwnName, "publish as me/NAME:TAG; other authors sign with their own nodes"},
		{image.ErrBadReference, "an image is AUTHOR/REPO[:TAG][@DIGEST], such as me/app:1.0; dockchain search lists known images"},
		{metainfo.ErrBadMagnet, "copy the whole link, as dockchain show prints it, and put it in quotes: 'magnet:?xt=urn:btih:…'"},
		{ledger.ErrBadAuthor, "dockchain author show prints your own id, dockchain search -o json the ids of others"},
		{store.ErrBadAlias, "dockchain alias add alice AUTHOR-ID"},
		{upstream.ErrBadReference, "an image of a registry is HOST/REPO[:TAG], such as quay.io/org/app:1.0"},
		{image.ErrNoPlatform, "a platform is OS/ARCH, such as linux/amd64"},
		{typed.ErrBadWord, "write it as the message shows"},
	}
}

// withCauseHint gives a problem the hint of its cause.
func withCauseHint(p Problem, err error) Problem {
	if p.Err != ErrBadRequest && p.Err != ErrNoAlias {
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
