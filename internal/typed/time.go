package typed

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

const timeHint = "use a time such as 30m, 1h30m or 2 days"

var (
	// durationPartRegexp matches one number and unit of a duration.
	durationPartRegexp = lazyregexp.New(`^(?:,|and )? ?([0-9]+(?:[.,][0-9]+)?|[.,][0-9]+) ?([a-zµμ]*)\.? ?`)
	// stopwatchRegexp matches a duration with colons, such as 1:30:00.
	stopwatchRegexp = lazyregexp.New(`^([0-9]+):([0-5][0-9])(?::([0-5][0-9]))?$`)
	// isoDurationRegexp matches an ISO 8601 duration, such as P1DT2H30M.
	isoDurationRegexp = lazyregexp.New(`^P([0-9]+W|[0-9]+D)?(?:T([0-9HMS.,]+))?$`)
)

// timeUnits lists the duration units in ascending order, with their accepted spellings.
var timeUnits = []struct {
	names string
	unit  time.Duration
}{
	{" ns nsec nanosecond nanoseconds ", time.Nanosecond},
	{" us µs μs usec microsecond microseconds ", time.Microsecond},
	{" ms msec millisecond milliseconds ", time.Millisecond},
	{" s sec secs second seconds ", time.Second},
	{" m min mins minute minutes ", time.Minute},
	{" h hr hrs hour hours ", time.Hour},
	{" d day days ", 24 * time.Hour},
	{" w wk wks week weeks ", 7 * 24 * time.Hour},
	{" month months ", 30 * 24 * time.Hour},
	{" y yr year years ", 365 * 24 * time.Hour},
}

// timeUnitOf returns the index of the named unit in timeUnits, or -1.
func timeUnitOf(name string) int {
	for i, s := range timeUnits {
		if name != "" && strings.Contains(s.names, " "+name+" ") {
			return i
		}
	}
	return -1
}

// Duration parses a duration such as "90m", "90 min", "1h30", "1 h 30 m", "1 day" or "2 weeks". A number without a
// unit is an error, except for 0.
func Duration(s string) (time.Duration, error) {
	word := Word(s)
	if d, err := time.ParseDuration(word); err == nil {
		return d, nil
	}
	if m := isoDurationRegexp().FindStringSubmatch(word); m != nil && m[1]+m[2] != "" {
		word = m[1] + m[2]
	}
	rest, minus := strings.CutPrefix(strings.ToLower(word), "-")
	rest = strings.TrimPrefix(rest, "+")
	if m := stopwatchRegexp().FindStringSubmatch(rest); m != nil {
		if m[3] == "" {
			return 0, syntaxError("the time", s, "hours or minutes? Write "+m[1]+"h"+m[2]+"m or "+m[1]+"m"+m[2]+"s")
		}
		rest = m[1] + "h" + m[2] + "m" + m[3] + "s"
	}
	total, last := 0.0, len(timeUnits)
	for rest != "" {
		m := durationPartRegexp().FindStringSubmatch(rest)
		if m == nil {
			return 0, syntaxError("the time", s, timeHint)
		}
		rest = rest[len(m[0]):]
		at := timeUnitOf(m[2])
		if m[2] == "" && rest == "" && last >= 4 && last <= 6 { // implied last unit: 1h30, 1m30, 1d12
			at = last - 1
		}
		if at < 0 || at >= last {
			return 0, syntaxError("the time", s, timeHint)
		}
		n, err := strconv.ParseFloat(strings.Replace(m[1], ",", ".", 1), 64)
		if err != nil {
			return 0, syntaxError("the time", s, timeHint)
		}
		total, last = total+n*float64(timeUnits[at].unit), at
	}
	switch {
	case last == len(timeUnits):
		return 0, syntaxError("the time", s, timeHint)
	case total >= math.MaxInt64:
		return 0, syntaxError("the time", s, "it is too long")
	case minus:
		total = -total
	}
	return time.Duration(math.Round(total)), nil
}

// clockRegexp matches a time of day, with optional minutes and am or pm.
var clockRegexp = lazyregexp.New(`^([0-9]{1,2})(?:([0-9]{2})|[:.h]([0-9]{2})(?::[0-9]{2})?)?h? ?(?:(a|p)\.?m\.?|uhr|o'?clock)?$`)

// Clock parses a time of day such as "08:30", "8", "8h30" or "8:30 pm", and returns minutes since midnight. It also
// accepts 24:00.
func Clock(s string) (int, error) {
	word := strings.ToLower(Word(s))
	switch word {
	case "midnight":
		return 0, nil
	case "noon":
		return 12 * 60, nil
	}
	m := clockRegexp().FindStringSubmatch(word)
	if m == nil {
		return 0, syntaxError("the time of day", s, "use HH:MM, from 00:00 to 24:00")
	}
	hour, _ := strconv.Atoi(m[1]) // the regexp guarantees digits
	minute, _ := strconv.Atoi("0" + m[2] + m[3])
	if m[4] != "" {
		if hour < 1 || hour > 12 {
			return 0, syntaxError("the time of day", s, "use HH:MM, from 00:00 to 24:00")
		}
		hour %= 12
		if m[4] == "p" {
			hour += 12
		}
	}
	if minute > 59 || hour*60+minute > 24*60 {
		return 0, syntaxError("the time of day", s, "use HH:MM, from 00:00 to 24:00")
	}
	return hour*60 + minute, nil
}

var weekdays = [7]string{"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"}

// Weekdays parses a set of days such as "mon", "Monday", "mon-fri", "Mon..Fri", "sat, sun" or "weekend". The result is
// indexed by time.Weekday. Ranges may wrap around, and "" means every day.
func Weekdays(s string) (days [7]bool, err error) {
	word := strings.ToLower(Word(s))
	word = strings.NewReplacer(
		"..", "-", " to ", "-", " - ", "-", " and ", ",",
		"weekdays", "mon-fri", "workdays", "mon-fri", "weekends", "sat-sun", "weekend", "sat-sun",
	).Replace(word)
	switch word {
	case "", "daily", "every day", "everyday", "all", "*":
		return [7]bool{true, true, true, true, true, true, true}, nil
	}
	for _, one := range List(word) {
		first, last, ranged := strings.Cut(one, "-")
		if !ranged {
			last = first
		}
		from, to := weekday(first), weekday(last)
		if from < 0 || to < 0 {
			return days, syntaxError("the days", s, "use mon, mon-fri, or several with commas")
		}
		for day := from; ; day = (day + 1) % 7 {
			days[day] = true
			if day == to {
				break
			}
		}
	}
	if days == [7]bool{} {
		return days, syntaxError("the days", s, "use mon, mon-fri, or several with commas")
	}
	return days, nil
}

// weekday returns the index (Sunday is 0) of the day that name abbreviates, or -1.
func weekday(name string) int {
	name = strings.Trim(name, ".")
	for i, day := range weekdays {
		if len(name) >= 2 && strings.HasPrefix(day, name) {
			return i
		}
	}
	return -1
}
