package blobfetch

import (
	"bytes"
	"fmt"
	"io"
	"slices"
)

// store writes the missing bytes among data, which t has delivered for the range got. If t's source is trusted, it
// confirms the others. agrees is false if they differ.
func (d *download) store(t *transfer, data []byte, got Range) (agrees bool, err error) {
	src, wanted := t.source, got.intersect(d.want)
	part := func(r Range) []byte { return data[r.From-got.From : r.To-got.From] }
	if src.info.Trusted {
		for _, r := range d.Trusted.Missing(d.Have.within(wanted)...) {
			var ours bytes.Buffer
			if err := d.copyStored(&ours, r); err != nil || !bytes.Equal(ours.Bytes(), part(r)) {
				return false, err
			}
			d.Trusted = d.Trusted.With(r)
			if err := d.job.Store.Write(nil, r.From, d.Progress); err != nil {
				return false, err
			}
		}
	}
	for _, r := range d.Have.Missing(wanted) {
		if err := d.write(t, part(r), r); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (d *download) write(t *transfer, b []byte, r Range) error {
	src := t.source
	if t.beforeWrite != nil {
		if err := t.beforeWrite(); err != nil {
			return err
		}
		t.beforeWrite = nil
	}
	if !slices.Contains(d.senders, src) {
		d.senders = append(d.senders, src)
	}
	d.Have, src.stored, t.stored = d.Have.With(r), src.stored.With(r), t.stored+r.Len()
	if t.purpose == urgent || (t.purpose == trial && !d.registry.noRanges) {
		d.storedAhead = d.storedAhead.With(r)
	}
	if src.info.Trusted {
		d.Trusted = d.Trusted.With(r)
	} else if src.info.Provisional && d.mismatches == 0 {
		d.Provisional = d.Provisional.With(r)
	}
	if src == d.registry.source {
		d.registry.isFailing = false
	}
	if n := d.Have.Len(); n >= d.search.mostBytes+d.policy.MinClaim {
		d.search.mostBytes, d.search.fruitless = n, 0
	}
	if err := d.job.Store.Write(b, r.From, d.Progress); err != nil {
		return err
	}
	if !d.isWhole() {
		d.hashed = d.firstMissing()
	} else if r.From == d.hashed {
		_, _ = d.digester.Hash().Write(b) // a hash never fails
		d.hashed = r.To
	}
	return nil
}

// hashStored hashes some of the bytes that arrived out of order. It takes more than one read brings, to catch up.
func (d *download) hashStored() error {
	r := Range{d.hashed, d.firstMissing()}.head(4 * bufferSize)
	d.hashed = r.To
	return d.copyStored(d.digester.Hash(), r)
}

func (d *download) copyStored(w io.Writer, ranges ...Range) error {
	buf := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buf)
	for _, r := range ranges {
		if _, err := io.CopyBuffer(w, io.NewSectionReader(d.job.Store, r.From, r.Len()), buf[:]); err != nil {
			return fmt.Errorf("reading partial download: %w", err)
		}
	}
	return nil
}

// verify reports whether the download is complete and right. If it is complete and wrong, it starts the recovery.
func (d *download) verify() (done bool, err error) {
	switch {
	case d.hashed < d.want.To:
		return false, nil
	case !d.isWhole():
		return true, nil
	case d.digester.Digest() != d.job.Digest:
		return false, d.onMismatch()
	}
	d.stopAll()
	for _, src := range d.senders {
		if len(src.stored) > 0 {
			src.report(Honest)
		}
	}
	return true, d.blame()
}
