package swarmdefs

import (
	"errors"
	"fmt"
)

// MinRate is the lowest allowed rate limit, in bytes per second. Below it, a block takes so long that peers time out.
const MinRate = 16 << 10

// Rates holds upload and download limits in bytes per second. 0 means unlimited.
type Rates struct {
	Upload   int64 `json:"upload"`
	Download int64 `json:"download"`
}

// Limits holds bandwidth limits. They cover all BitTorrent traffic, including protocol overhead, and the bytes passed
// to AwaitUpload, AwaitTurn and Downloaded.
type Limits struct {
	Rates                     // total of all peers, excluding the LAN by default
	Classes [NumClasses]Rates // per class, applied in addition to the total
	// LimitLAN makes LAN traffic count towards the total rates.
	LimitLAN bool
}

// Validate returns an error for every rate that is neither 0 nor at least MinRate.
func (l Limits) Validate() error {
	var errs []error
	check := func(what string, rate int64) {
		if rate < 0 || (rate > 0 && rate < MinRate) {
			errs = append(errs, fmt.Errorf("%s of %d bytes a second: use 0 for no limit, or at least %d", what, rate, MinRate))
		}
	}
	check("upload", l.Upload)
	check("download", l.Download)
	for c, r := range l.Classes {
		check("upload of "+Class(c).String(), r.Upload)
		check("download of "+Class(c).String(), r.Download)
	}
	return errors.Join(errs...)
}
