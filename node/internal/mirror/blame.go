package mirror

import (
	"net"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// givenBy is how a neighbour gave a part of a blob.
type givenBy struct {
	by   peer.ID  // whom it had that from, as it says; "" where it vouched for it
	conn net.Conn // the last one
}

// doubtful is a connection that may come to be without a cipher: see package p2p, "Plain
// streams".
type doubtful interface {
	Trust()
	Doubt() bool
}

func trust(c net.Conn) {
	if d, ok := c.(doubtful); ok {
		d.Trust()
	}
}

// takes notes who gives.
func (w *Want) takes(p *Part) {
	if w.gave == nil {
		w.gave = map[peer.ID]givenBy{}
	}
	w.gave[p.Peer] = givenBy{by: p.by, conn: p.conn}
}

// passedOn is whom bytes came from that nobody proved yet.
func (w *Want) passedOn() peer.ID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.by
}

// Came notes that a neighbour gave something.
func (w *Want) Came() { w.silent = 0 }

// Right notes that the blob is proven, with all that neighbours gave of it.
func (w *Want) Right() {
	for p := range w.gave {
		w.site.people.rights(p)
	}
	w.begins()
}

// Wrong notes that what neighbours gave of the blob was something else. Who gave it alone and
// vouched for it is left out for long. Who passed it on, or gave a part, may have done so in
// good faith: once.
func (w *Want) Wrong() {
	people := &w.site.people
	for p, g := range w.gave {
		if d, ok := g.conn.(doubtful); ok && d.Doubt() {
			continue // it may have been done on the way: the next bytes come encrypted
		}
		switch {
		case len(w.gave) == 1 && g.by == "" || people.isSuspect(p):
			people.wrongs(p, wrongFor)
			w.lied = append(w.lied, p)
		case g.by != "":
			people.suspects(p)
			people.wrongs(g.by, saidWrongFor)
		default:
			people.suspects(p)
			people.wrongs(p, saidWrongFor)
		}
	}
	w.begins()
}

// begins has the blob begin with no bytes of neighbours.
func (w *Want) begins() {
	w.gave = nil
	w.change(func() { w.by = "" })
}

// Alone has neighbours asked no more.
func (w *Want) Alone() { w.silent = maxSilent }

// around are the neighbours to ask for the blob.
func (w *Want) around() []peer.ID {
	all := w.site.neighbours()
	if w.open.now() == ToMembers {
		all = w.site.Members()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(all, func(p peer.ID) bool { return w.vain[p] })
}

// isMisled reports, once for each neighbour, whether it names somebody who gave wrong bytes here. It will
// find that out too, and may then be the one who asks the registry.
func (w *Want) isMisled(p peer.ID, names []peer.ID) bool {
	if slices.Contains(w.misled, p) || !slices.ContainsFunc(names, func(named peer.ID) bool { return slices.Contains(w.lied, named) }) {
		return false
	}
	w.misled = append(w.misled, p)
	return true
}

// inVain leaves neighbours out that said they had the blob, or would bring it, and neither gave
// it nor knew who does.
func (w *Want) inVain(from []peer.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.vain == nil {
		w.vain = map[peer.ID]bool{}
	}
	for _, p := range from {
		w.vain[p] = true
	}
}
