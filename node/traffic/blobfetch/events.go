package blobfetch

import (
	"errors"
	"fmt"
	"io"
)

// handle processes the event of a transfer.
func (d *download) handle(e event) error {
	t, src := e.transfer, e.transfer.source
	switch {
	case e.err != nil:
		d.fail(t, e.err)
		return nil
	case e.data == nil:
		d.onResponse(t, e.stream)
		return nil
	}
	n := int64(len(e.data))
	t.held, t.silence = e.data, 0
	t.received, src.received = t.received+n, src.received+n
	t.speed.add(n, 0)
	src.speed.add(n, 0)
	if t.purpose == urgent {
		src.lastUrgent, src.urgentPause = d.now, 0
	} else if src != d.registry.source {
		d.peerSpeed.receive(n, d.policy)
	} else if t.purpose == fill {
		d.stopIf(t.isRival)
		if d.registry.lastData = d.now; d.search.running == LastResort {
			d.cancelSearch()
		}
	}
	return d.accept(t)
}

func (d *download) onResponse(t *transfer, s Stream) {
	if !s.Range.Contains(t.claim.From) {
		d.fail(t, errors.New("it sent the wrong range"))
		return
	}
	took := max(d.now-t.began, s.Latency)
	if t.source.received == 0 || took < t.source.latency {
		t.source.latency = took
	}
	if t.source == d.registry.source {
		d.registry = d.policy.afterResponse(d.registry, s, took)
		if s.IgnoresRanges && (d.streaming() > 0 || t.purpose == urgent) { // others are further on, or will bring it all
			d.stop(t)
			d.job.Share.avoidRanges()
			return
		}
	}
	t.isOpen, t.silence, t.stream, t.beforeWrite = true, 0, s.Range, s.BeforeWrite
	if s.IgnoresRanges && t.purpose == fill {
		d.stopIf(func(other *transfer) bool { return other != t && other.source == t.source })
		t.claim = Range{d.firstMissing(), d.want.To}
	}
	t.resume(d.nextStep(t))
}

// accept stores the data that t holds, if the store has space and the download need not yield. t then reads on, or
// ends with its claim.
func (d *download) accept(t *transfer) error {
	data := t.held
	got := t.stream.head(int64(len(data)))
	if data == nil || min(got.To, d.want.To) > d.horizon || (d.isPaced(t) && d.now < d.pacedUntil) {
		return nil
	}
	if d.isPaced(t) {
		d.pacedUntil = max(d.pacedUntil, d.now-d.policy.Tick) + timeFor(got.Len(), float64(d.MaxRate))
	}
	t.held, t.stream.From, t.claim.From = nil, got.To, max(t.claim.From, got.To)
	if t.claim.Len() > 0 && t.stream.Len() > 0 {
		t.resume(d.nextStep(t)) // into its other buffer
	}
	if agrees, err := d.store(t, data, got); err != nil {
		return err
	} else if !agrees {
		return d.onMismatch()
	}
	switch {
	case t.claim.Len() > 0 && t.stream.Len() == 0:
		d.fail(t, io.ErrUnexpectedEOF)
	case t.claim.Len() > 0:
	case t.purpose == trial:
		d.endTrial(d.policy.judgeTrial(&d.state, t))
	default:
		d.extend(t)
	}
	return nil
}

// extend lets t read on after its claim, or ends it.
func (d *download) extend(t *transfer) {
	claim, overtaken := d.policy.extension(&d.state, t)
	if claim.Len() == 0 {
		d.stop(t)
		return
	}
	if overtaken != nil && d.policy.isLate(&d.state, overtaken, d.policy.MinClaimTime) {
		d.job.Share.avoidRanges()
	}
	d.stop(overtaken)
	t.claim = claim
	t.resume(d.nextStep(t))
}

// fail ends t, and decides whether its source is asked again.
func (d *download) fail(t *transfer, err error) {
	d.stop(t)
	d.registry.hasFailed = d.registry.hasFailed || t.source == d.registry.source
	switch src, before := t.source, d.registry; {
	case t.purpose == urgent:
		if d.now >= src.urgentAt { // requests that fail together count once
			src.urgentPause = d.policy.urgentPause(src, err)
			src.urgentAt = d.now + src.urgentPause
		}
	case src != d.registry.source:
		failure, ok := errors.AsType[*SourceError](err)
		if errors.Is(err, ErrStalled) {
			src.Report(Frozen)
		} else if src.info.Kind == Holder && t.stored > 0 && !(ok && failure.Permanent) {
			return // a relay is not asked again without a search, because it may now depend on this node
		}
		d.dropPeer(src)
	case t.purpose == trial:
		t.received = 0
		d.endTrial(action{do: loseTrial, transfer: t})
	case t.purpose != fill && !d.usesRegistry():
		d.registry.retryAt = d.now + d.policy.KeepAlive
	case t.stored > 0: // if all connections break, one request finds out why
		d.registry.isAnswering, d.registry.retryAt = d.streaming() > 0, max(d.registry.retryAt, d.now+d.policy.Tick)
		d.job.Note(fmt.Sprintf("the registry stopped at byte %d and was asked for the rest", t.claim.From))
	default:
		switch d.registry = d.policy.afterFailure(&d.state, t, err); {
		case d.registry.err != nil:
			d.stopIf(func(other *transfer) bool { return other.source == src })
			d.job.Note("the registry failed: " + err.Error())
		case d.registry.noRanges != before.noRanges:
			const format = "the registry does not continue from byte %d, so it was asked for all of it"
			d.job.Note(fmt.Sprintf(format, t.claim.From))
		case d.registry.ceilingUntil != before.ceilingUntil:
			d.job.Share.backOff()
		}
	}
}
