package authorlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/traffic/hosts"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// hostPeerTimeout is how long a host may take to send a log as a peer, before it is asked by HTTPS.
	hostPeerTimeout = 2 * time.Second
	// hostPollInterval is how often a host that is not connected is asked, besides each pull.
	hostPollInterval = time.Hour
)

var errLogIncomplete = errors.New("a part of the log is missing")

// hostedHead is the resource [hosts.HeadPath] of a log.
type hostedHead struct {
	Checkpoint []byte `json:"checkpoint"`
	extras
}

// HostedHead returns the resource [hosts.HeadPath] of author's log. The ordinary revocations are in its tiles.
func (syncer *Syncer) HostedHead(author ledger.AuthorID) ([]byte, error) {
	log, err := syncer.deps.Ledger.Head(author)
	if err != nil {
		return nil, err
	}
	head := hostedHead{Checkpoint: log.Checkpoint}
	if syncer.hasExtrasBeyondLog(author) {
		head.extras = syncer.extrasOf(author)
	}
	return peers.Encode(head), nil
}

// FetchFromHost fetches or updates author's log from the node at domain, as a peer or else by HTTPS.
func (syncer *Syncer) FetchFromHost(ctx context.Context, author ledger.AuthorID, domain string) error {
	began := time.Now()
	err := syncer.fetchFromHost(ctx, author, domain)
	if errors.Is(ctx.Err(), context.Canceled) { // the host is not at fault
		return err
	}
	requests := syncer.deps.Validator.hostRequests
	last, _ := requests.Get(author)
	ended := logRequest{began: began, err: err, answered: last.answered}
	if err == nil {
		ended.answered = began
	} else if time.Since(began) > refreshTimeout/2 {
		ended.timeouts = last.timeouts + 1
	}
	requests.Set(author, ended)
	return err
}

func (syncer *Syncer) fetchFromHost(ctx context.Context, author ledger.AuthorID, domain string) error {
	syncer.deps.Quotas.State.MarkRequested(author)
	defer syncer.deps.Quotas.State.MarkAwaited(author)()
	if p := syncer.deps.Hosts.Connect(ctx, domain); p != "" {
		err := syncer.fetchFromHostPeer(ctx, author, p)
		if err == nil {
			return nil
		}
		syncer.log.Debug("cannot fetch a log from the peer port of its host", "host", domain, "err", err)
	}
	return syncer.fetchByHTTPS(ctx, author, domain)
}

func (syncer *Syncer) fetchFromHostPeer(ctx context.Context, author ledger.AuthorID, p peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, hostPeerTimeout)
	defer cancel()
	if err := syncer.CatchUp(ctx, author, p); err != nil {
		return err
	}
	_ = syncer.deps.Forks.fetchEvidence(ctx, author, p) // usually there is none
	return nil
}

// fetchByHTTPS takes one request if the log has not grown.
func (syncer *Syncer) fetchByHTTPS(ctx context.Context, author ledger.AuthorID, domain string) error {
	files := syncer.deps.Hosts.Log(domain, author)
	b, err := files.Fetch(ctx, hosts.HeadPath, MaxExtras)
	if err != nil {
		return err
	}
	var head hostedHead
	if err := json.Unmarshal(b, &head); err != nil {
		return fmt.Errorf("reading the head of the log: %w", err)
	}
	log, err := tiles.OpenAt(files, head.Checkpoint, tiles.SkipVerify) // the ledger verifies it with the entries
	if err != nil {
		return err
	}
	return syncer.addCopy(ctx, author, tiledLog{log, author, errLogIncomplete}, head.extras)
}

// askHost updates author's log from her host, if she has one. It leaves out a host that was asked within maxAge, or has
// lately timed out twice.
func (syncer *Syncer) askHost(ctx context.Context, author ledger.AuthorID, maxAge time.Duration) {
	domain, oldest := syncer.deps.Hosts.Of(author), time.Now().Add(-maxAge)
	if domain == "" || author == syncer.deps.Me.ID {
		return
	}
	unlock, err := syncer.hostLock.Lock(ctx, string(author))
	if err != nil {
		return
	}
	defer unlock()
	last, _ := syncer.deps.Validator.hostRequests.Get(author)
	isSilent := last.timeouts > 1 && time.Since(last.began) < unreachableTTL
	if last.began.After(oldest) || isSilent {
		return
	}
	limited, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	err = syncer.FetchFromHost(limited, author, domain)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		syncer.log.Debug("cannot fetch a log from its host", "host", domain, "err", err)
	}
	if errors.Is(limited.Err(), context.DeadlineExceeded) {
		wake(syncer.hostIsLate)
	}
}

// FollowHost updates author's log from her host, unless that is connected, so that gossip brings its news. isPull is set
// at the start of a pull, which must see all that the host had by then.
func (syncer *Syncer) FollowHost(ctx context.Context, author ledger.AuthorID, isPull bool) {
	maxAge := refreshTTL
	if isPull {
		maxAge = 0
	}
	if domain := syncer.deps.Hosts.Of(author); domain != "" && syncer.deps.Hosts.Connected(domain) == "" {
		syncer.askHost(ctx, author, maxAge)
	}
}

// pollHostsLoop asks the hosts of the user's authors at the start and at each interval, until ctx ends. It also takes
// over when a host needs longer than a pull can wait.
func (syncer *Syncer) pollHostsLoop(ctx context.Context) {
	for retry.Sleep(ctx, time.Second) {
		for author := range syncer.deps.Quotas.keptAuthors() {
			if domain := syncer.deps.Hosts.Of(author); domain != "" && author != syncer.deps.Me.ID {
				syncer.pollHost(ctx, author, domain)
			}
		}
		select {
		case <-syncer.hostIsLate:
		case <-time.After(retry.Jitter(hostPollInterval, 0.9, 1)):
		case <-ctx.Done():
		}
	}
}

func (syncer *Syncer) pollHost(ctx context.Context, author ledger.AuthorID, domain string) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := syncer.FetchFromHost(ctx, author, domain); err != nil {
		syncer.log.Debug("cannot fetch a log from its host", "host", domain, "err", err)
	}
}
