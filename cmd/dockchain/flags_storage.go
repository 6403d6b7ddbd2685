package main

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// byteCount is a size flag, such as 10GB.
type byteCount int64

func (v *byteCount) Type() string { return "size" }

func (v *byteCount) String() string {
	if *v == 0 {
		return ""
	}
	return formatSize(int64(*v))
}

func (v *byteCount) Set(s string) error {
	n, err := typed.Size(s)
	if err != nil {
		return err
	}
	*v = byteCount(n)
	return nil
}

// spaceLimit is a size flag for which 0 or "off" means no limit.
type spaceLimit int64

func (v *spaceLimit) Type() string   { return "size" }
func (v *spaceLimit) String() string { return (*byteCount)(v).String() }

func (v *spaceLimit) Set(s string) error {
	n, err := typed.Limit(s)
	if err == nil {
		*v = spaceLimit(n)
	}
	return err
}

// keepFree is the value of --keep-free: a size, or a percentage of the disk. It stores 0 as -1, because 0 in
// retention.StorageConfig selects the default.
type keepFree retention.StorageConfig

func (v *keepFree) Type() string { return "size" }

func (v *keepFree) String() string {
	switch {
	case v.KeepFreePercent > 0:
		return strconv.FormatFloat(v.KeepFreePercent, 'f', -1, 64) + "%"
	case v.KeepFree == -1:
		return "0"
	}
	return (*byteCount)(&v.KeepFree).String()
}

func (v *keepFree) Set(s string) (err error) {
	var size int64
	var percent float64
	if number, ok := strings.CutSuffix(typed.Word(s), "%"); ok {
		percent, err = strconv.ParseFloat(strings.Replace(typed.Text(number), ",", ".", 1), 64)
		if err != nil || percent < 0 || percent >= 100 || math.IsNaN(percent) {
			return fmt.Errorf("cannot read the percentage %q: use a number from 0 to below 100, such as 15%%", s)
		}
	} else if size, err = typed.Size(s); err != nil {
		return err
	}
	if size == 0 && percent == 0 {
		size = -1
	}
	v.KeepFree, v.KeepFreePercent = size, percent
	return nil
}

// durationOrOff is a duration flag that also accepts "off", stored as -1.
type durationOrOff time.Duration

func (v *durationOrOff) Type() string { return "duration" }

func (v *durationOrOff) String() string {
	switch {
	case *v == 0:
		return ""
	case *v < 0:
		return "off"
	}
	return time.Duration(*v).String()
}

func (v *durationOrOff) Set(s string) error {
	switch strings.ToLower(typed.Word(s)) {
	case "off", "none", "never", "no", "false":
		*v = -1
		return nil
	}
	return (*durationValue)(v).Set(s)
}

// addStorage adds the status rows for disk usage, garbage collection and pins.
func addStorage(add func(name, value string), u *ui, s *api.StorageStatus) {
	if s == nil {
		return
	}
	add("storage", diskUsageText(u, s))
	if s.Fault != "" {
		add("disk", "cannot write files: "+s.Fault+"; dockchain doctor shows more")
	}
	if c := s.Containerd; c != nil && c.Fault != "" {
		add("containerd", "cannot read its layers: "+c.Fault)
	} else if c != nil {
		add("containerd", fmt.Sprintf("stores %s of the cache, %s", units.Bytes(c.Bytes), plural(c.Layers, "layer")))
	}
	if s.Lent > 0 {
		add("lent", units.Bytes(s.Lent))
	}
	if room := s.Spare; room.Size > 0 || room.Images > 0 {
		add("share room", fmt.Sprintf("%s of %s, %s", units.Bytes(room.Bytes), units.Bytes(room.Size), plural(room.Images, "image")))
	}
	if s.Runs > 0 {
		gc := fmt.Sprintf("%s, %s removed, %s removed to make room",
			plural(int(s.Runs), "run"), units.Bytes(s.Collected), plural(int(s.Evicted), "image"))
		if s.Refused > 0 {
			gc += ", disk too full " + plural(int(s.Refused), "time")
		}
		add("gc", gc)
	}
	for _, p := range s.Pins {
		line := shorten(pinName(p), 60)
		if !p.Whole {
			line += "  not here whole"
		}
		if p.Holders != nil {
			line += "  " + plural(*p.Holders, "holder")
			if s.Seeders > 0 {
				line += fmt.Sprintf(" of %d", s.Seeders)
			}
		}
		add("pinned", line)
	}
}

// diskUsageText formats the disk usage of images, the quota and the free space.
func diskUsageText(u *ui, s *api.StorageStatus) string {
	used := units.Bytes(s.Used)
	if s.Quota > 0 {
		used += " of " + units.Bytes(s.Quota)
	}
	if s.Free > 0 {
		used += fmt.Sprintf("; %s free on the disk, %s must stay free", units.Bytes(s.Free), units.Bytes(s.KeepFree))
	}
	return used
}
