package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger/quota"
)

// quotasTitle is the heading of the settings that limit the log data that the node accepts from others.
const quotasTitle = "Limits on others"

var errBadLimit = errors.New("not a limit")

// formatSize formats n with the largest binary unit that divides it exactly. typed.Size parses the result.
func formatSize(n int64) string {
	for i, unit := range []string{"TiB", "GiB", "MiB", "KiB"} {
		if size := int64(1) << (10 * (4 - i)); n >= size && n%size == 0 {
			return strconv.FormatInt(n/size, 10) + unit
		}
	}
	return strconv.FormatInt(n, 10)
}

// splitPair splits s at the first colon. form describes the expected syntax for the error message.
func splitPair(s, form string) (first, second string, err error) {
	first, second, ok := strings.Cut(typed.Word(s), ":")
	if !ok {
		return "", "", fmt.Errorf("%w: %q: want %s", errBadLimit, s, form)
	}
	return first, second, nil
}

// rateValue is a RATE:BURST flag such as 2:1000, with the rate per second.
type rateValue struct{ *quota.Rate }

func (v rateValue) Type() string { return "rate" }

func (v rateValue) String() string {
	if v.Rate == nil {
		return ""
	}
	perSecond := strconv.FormatFloat(v.PerSecond, 'g', -1, 64)
	if n := int64(v.PerSecond); float64(n) == v.PerSecond {
		perSecond = formatSize(n)
	}
	return perSecond + ":" + formatSize(v.Burst)
}

func (v rateValue) Set(s string) error {
	rate, burst, err := splitPair(s, "RATE:BURST, the number per second and the number at once")
	if err != nil {
		return err
	}
	perSecond, err := typed.Amount(rate)
	if err != nil {
		return err
	}
	n, err := typed.Size(burst)
	if err != nil {
		return err
	}
	if perSecond <= 0 || n < 1 {
		return fmt.Errorf("%w: %q: both numbers must be more than 0", errBadLimit, s)
	}
	*v.Rate = quota.Rate{PerSecond: perSecond, Burst: n}
	return nil
}

// quotaValue is a COUNT:BYTES flag such as 2000:4MiB.
type quotaValue struct{ count, bytes *int64 }

func (v quotaValue) Type() string { return "room" }

func (v quotaValue) String() string {
	if v.count == nil {
		return ""
	}
	return strconv.FormatInt(*v.count, 10) + ":" + formatSize(*v.bytes)
}

func (v quotaValue) Set(s string) error {
	first, second, err := splitPair(s, "two numbers, such as 2000:4MiB")
	if err != nil {
		return err
	}
	count, err := typed.Size(first)
	if err != nil {
		return err
	}
	bytes, err := typed.Size(second)
	if err != nil {
		return err
	}
	if count < 1 || bytes < 1 {
		return fmt.Errorf("%w: %q: both numbers must be more than 0", errBadLimit, s)
	}
	*v.count, *v.bytes = count, bytes
	return nil
}

// positiveSize is a flag for a size above 0, such as 256MB.
type positiveSize int64

func (v *positiveSize) Type() string   { return "size" }
func (v *positiveSize) String() string { return (*byteCount)(v).String() }

func (v *positiveSize) Set(s string) error {
	err := (*byteCount)(v).Set(s)
	if err == nil && *v < 1 {
		return fmt.Errorf("%w: %q: want a size above 0, such as 256MB", errBadLimit, s)
	}
	return err
}

// countValue is an integer flag that accepts positive values and -1.
type countValue int

func (v *countValue) Type() string   { return "number" }
func (v *countValue) String() string { return strconv.Itoa(int(*v)) }

func (v *countValue) Set(s string) error {
	n, err := strconv.Atoi(typed.Word(s))
	if err != nil || n == 0 || n < -1 {
		return fmt.Errorf("%w: %q: must be 1 or more", errBadLimit, s)
	}
	*v = countValue(n)
	return nil
}

// durationValue is a flag for a positive duration, such as 720h.
type durationValue time.Duration

func (v *durationValue) Type() string { return "duration" }
func (v *durationValue) String() string {
	if *v == 0 {
		return "" // the usage text states the default
	}
	return strings.TrimSuffix(time.Duration(*v).String(), "0m0s")
}

func (v *durationValue) Set(s string) error {
	d, err := typed.Duration(s)
	if err == nil && d <= 0 {
		err = fmt.Errorf("%w: %q: want a time above 0, such as 720h", errBadLimit, s)
	}
	if err != nil {
		return err
	}
	*v = durationValue(d)
	return nil
}

// durationOrNever is a duration flag for which 0 means never. It stores that as -1, because 0 in node.Config selects
// the default.
type durationOrNever time.Duration

func (v *durationOrNever) Type() string { return "duration" }

func (v *durationOrNever) String() string {
	if *v < 0 {
		return "0"
	}
	return (*durationValue)(v).String()
}

func (v *durationOrNever) Set(s string) error {
	if d, err := typed.Duration(s); err == nil && d == 0 {
		*v = -1
		return nil
	}
	return (*durationValue)(v).Set(s)
}

func newQuotasTopic() *cobra.Command {
	limits := helpSection{title: "Limits"}
	for _, group := range flagKeys() {
		for _, k := range group.keys {
			if group.title == quotasTitle {
				limits.rows = append(limits.rows, flagRow(k.flag))
			}
		}
	}
	var text strings.Builder
	writeSections(&text, []helpSection{limits}, helpWidth)
	return &cobra.Command{
		Use:   "quotas",
		Short: "Limits on what a node stores for others",
		Long: `Anyone can publish for free. These limits protect a node from floods. Each limit is a flag of
dockchain run, a key of the configuration file (limit_total), and an environment variable
(DOCKCHAIN_LIMIT_TOTAL).
` + text.String() + `
RATE is the average per second, and BURST the maximum at once. Numbers can have a unit: kB,
MB, GB (of 1000) or KiB, MiB, GiB (of 1024).

No limit applies to your own author and to authors with a short name (dockchain alias add). Only
vouches of these authors count, and they add up for the author they are for. Logs that you fetch
from, or asked for recently, are never removed to make room for others. Of the other logs, those
with the fewest vouches, the least work and the longest time without use go first. They make room
only for logs with more vouches or work, unless they were unused for --limit-unused. Logs with
evidence against their authors stay as long as they use less than half of the author slots. The
evidence itself always stays.

Strangers' logs use --log-budget. Strangers are authors whom you have not named, do not trust or
follow, and have no image from. The node fetches a log that it left out when you ask for it. There
is no default budget with --limit-total or --full-index, or in a data directory from a version
without one. Set --log-budget there to remove the logs beyond it.

dockchain status --all shows how much is stored and what was rejected. So do the metrics
dockchain_quota_limit, dockchain_quota_refused_total and dockchain_ledger_bytes.`,
	}
}
