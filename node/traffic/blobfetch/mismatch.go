package blobfetch

import (
	"slices"

	"github.com/opencontainers/go-digest"
)

// A digest covers the whole blob, so a mismatch does not say which source lied, unless one has sent it all. The
// download therefore keeps a hash of what each peer has sent, and compares those with the true blob at the end.
// Meanwhile it takes bytes from one peer at a time, so that each further mismatch rules out one of them.

// evidence is what a peer had sent when the blob turned out to be wrong.
type evidence struct {
	source *source
	ranges Set
	sum    digest.Digest
}

// onMismatch discards the bytes that may be wrong, and starts over with a search.
func (d *download) onMismatch() error {
	d.stopAll()
	defer d.closePeers()
	d.job.Note("earlier data was wrong and is fetched again")
	if len(d.Provisional) > 0 && d.job.Retracting != nil {
		d.job.Retracting()
	}
	d.mismatches++
	d.search = searchState{}
	d.search.isElected = !d.policy.prefersPeers(&d.state)

	senders := slices.DeleteFunc(slices.Clone(d.senders), func(src *source) bool { return len(src.stored) == 0 })
	untrusted := slices.DeleteFunc(slices.Clone(senders), func(src *source) bool { return src.info.Trusted })
	keep := d.Trusted // so that readers can continue
	switch isProven := len(senders) == 1 && d.hashed == d.size; {
	case isProven && senders[0] == d.registry.source:
		d.registry.err = ErrMismatch
	case isProven:
		senders[0].report(Corrupt)
	default:
		if err := d.collectEvidence(untrusted); err != nil {
			return err
		}
		if len(untrusted) == 1 {
			name := untrusted[0].info.Name
			if d.suspects[name] && (d.registry.err != nil || d.mismatches > d.policy.MaxMismatches) {
				keep = nil // no other way is left to rule out the trusted bytes
			}
			d.suspects[name] = true
			untrusted[0].report(Suspect)
		}
	}
	if len(untrusted) == 0 {
		keep = nil
	}
	if err := d.discard(keep); err != nil || d.mismatches < d.policy.GiveUpMismatches {
		return err
	}
	return ErrMismatch
}

// isolate makes the first peer the only untrusted sender, once there has been a mismatch.
func (d *download) isolate() error {
	peer := d.peers[0]
	for _, src := range d.senders {
		switch {
		case src.info.Trusted || len(src.stored) == 0:
		case src.info.Name == peer.info.Name: // it continues where it broke off
			src.Source, src.info, d.peers[0] = peer.Source, peer.info, src
		case d.mismatches >= d.policy.GiveUpMismatches:
			return ErrMismatch
		case d.mismatches > 0:
			d.mismatches++ // or two peers could take turns forever
			return d.discard(d.Trusted)
		}
	}
	return nil
}

func (d *download) discard(keep Set) error {
	saved := d.senders[0] // the trusted bytes on the disk
	for _, src := range d.senders {
		src.stored = nil
	}
	saved.stored, d.storedAhead = keep, nil
	d.Progress = Progress{Have: keep, Trusted: keep}
	d.digester, d.hashed, d.search.mostBytes = d.job.Digest.Algorithm().Digester(), 0, keep.Len()
	return d.job.Store.Discard(keep)
}

func (d *download) collectEvidence(from []*source) error {
	for _, src := range from {
		sum, err := d.sumOf(src.stored)
		if err != nil {
			return err
		}
		d.evidence = append(d.evidence, evidence{src, src.stored, sum})
	}
	return nil
}

// blame reports the peers whose bytes differed from the verified blob.
func (d *download) blame() error {
	for _, e := range d.evidence {
		sum, err := d.sumOf(e.ranges)
		if err != nil {
			return err
		}
		if sum != e.sum {
			e.source.report(Corrupt)
		}
	}
	return nil
}

func (d *download) sumOf(ranges Set) (digest.Digest, error) {
	h := digest.SHA256.Digester()
	err := d.copyStored(h.Hash(), ranges...)
	return h.Digest(), err
}

func (s *source) report(v Verdict) {
	if s.info.Kind != disk {
		s.Report(v)
	}
}
