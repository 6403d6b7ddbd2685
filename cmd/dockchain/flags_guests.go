package main

import (
	"fmt"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// limitOrOff is a size flag. It stores -1, meaning no limit, for "off" or 0.
type limitOrOff struct{ n *int64 }

func (limitOrOff) Type() string   { return "size" }
func (limitOrOff) String() string { return "" }

func (v limitOrOff) Set(s string) (err error) {
	if *v.n, err = typed.Limit(s); err == nil && *v.n == 0 {
		*v.n = -1
	}
	return err
}

// countOrOff is a count flag. It stores -1, meaning no limit, for "off" or 0.
type countOrOff struct{ n *int }

func (countOrOff) Type() string   { return "number" }
func (countOrOff) String() string { return "" }

func (v countOrOff) Set(s string) error {
	var n int64
	err := limitOrOff{&n}.Set(s)
	*v.n = int(min(n, 1<<30))
	return err
}

// addGuests adds the status rows for the guest registry, which serves people who run no node, if it is enabled.
func addGuests(add func(name, value string), s api.Status) {
	if s.Guests == nil {
		return
	}
	add("guests", doctor.GuestsToday(s.Guests)+", at "+s.Guests.Name)
	if s.Guests.Problem != "" {
		add("problem", "guests cannot pull: "+s.Guests.Problem)
	}
}

// guestLines returns the line of "dockchain publish" output that shows how people without a node can pull the image.
func guestLines(g *api.ForGuests) []string {
	if g == nil {
		return nil
	}
	who := "everybody"
	if g.Password {
		who = "your guests"
	}
	return []string{fmt.Sprintf("for %s: docker pull %s    %s", who, g.Image, g.Page)}
}
