package swarm

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Errors returned by Fetch, besides context errors and disk errors such as syscall.ENOSPC.
var (
	// ErrBusy: a fetch of the same torrent is under way.
	ErrBusy = errors.New("the torrent is already being fetched")
	// ErrBadJob means that a Job field is missing or invalid.
	ErrBadJob = errors.New("invalid fetch job")
	// ErrClosed: the swarm was closed.
	ErrClosed = errors.New("swarm is closed")
)

// ContentError reports a digest mismatch and the peers that sent the content. It matches ErrWrongContent.
type ContentError struct {
	Want, Got digest.Digest
	From      map[string]int64 // number of bytes that each peer sent
}

func (e *ContentError) Error() string {
	peers := make([]string, 0, len(e.From))
	for p := range e.From {
		peers = append(peers, p)
	}
	slices.Sort(peers)
	return fmt.Sprintf("%v: want %s, got %s from %s", swarmdefs.ErrWrongContent, e.Want, e.Got, strings.Join(peers, ", "))
}

// Is makes errors.Is(err, ErrWrongContent) true.
func (e *ContentError) Is(target error) bool { return target == swarmdefs.ErrWrongContent }

// allowsClients reports whether the job may use standard BitTorrent clients or web seeds.
func allowsClients(j swarmdefs.Job) bool {
	return len(j.Addrs) > 0 || len(j.Trackers) > 0 || len(j.WebSeeds) > 0 || j.Public
}

func validateJob(j swarmdefs.Job) error {
	_, layer := metainfo.AlgorithmOf(j.Name)
	switch {
	case j.Infohash == metainfo.Infohash{}:
		return fmt.Errorf("%w: no infohash", ErrBadJob)
	case j.Name == "":
		return fmt.Errorf("%w: no name", ErrBadJob)
	case j.Size < 0 || (layer && j.Size == 0):
		return fmt.Errorf("%w: size %d", ErrBadJob, j.Size)
	case j.Partial == "":
		return fmt.Errorf("%w: no file to write to", ErrBadJob)
	}
	for i, e := range j.Missing {
		if e.From < 0 || e.To <= e.From || (i > 0 && e.From < j.Missing[i-1].To) {
			return fmt.Errorf("%w: bytes %d to %d are missing", ErrBadJob, e.From, e.To)
		}
	}
	for _, u := range j.Trackers {
		if err := metainfo.CheckTracker(u); err != nil {
			return fmt.Errorf("%w: %w", ErrBadJob, err)
		}
	}
	for _, u := range j.WebSeeds {
		if err := metainfo.CheckWebSeed(u); err != nil {
			return fmt.Errorf("%w: %w", ErrBadJob, err)
		}
	}
	for _, p := range j.Peers {
		if !validPeer(p) {
			return fmt.Errorf("%w: peer id %.60q", ErrBadJob, p)
		}
	}
	return nil
}
