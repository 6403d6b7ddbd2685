package typed

import (
	"math"
	"strconv"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// sizeUnits maps decimal (k, m) and binary (ki, mi) unit prefixes to their multipliers.
var sizeUnits = map[string]float64{
	"": 1, "k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12, "p": 1e15,
	"ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40, "pi": 1 << 50,
}

const sizeHint = "use a number, such as 500kB, 5MB, 1.5GB or 64MiB"

// quantityRegexp matches a number with an optional unit.
var quantityRegexp = lazyregexp.New(`^\+?([0-9][0-9.,'’_ ]*(?:[eE][+-]?[0-9]{1,3})?|\.[0-9]+) ?([a-zA-Z ]*)$`)

// Amount parses a byte size or count with an optional unit: "5 MB", "5mb", "1.5GiB", "5M", "5,000,000". kB, MB and GB
// are powers of 1000, and KiB, MiB and GiB powers of 1024. Case is ignored.
func Amount(s string) (float64, error) {
	n, unit, err := parseAmount(s)
	if err != nil {
		return 0, err
	}
	size, ok := sizeUnits[unit]
	if !ok {
		return 0, syntaxError("the size", s, sizeHint)
	}
	n *= size
	if whole := math.Round(n); math.Abs(n-whole) <= whole*1e-15 {
		n = whole // 4.1 × 1e9 is 4099999999.9999995 in binary floating point
	}
	return bounded(s, n)
}

// parseAmount splits s into a number and a lower-case unit prefix, without the "B" or "bytes".
func parseAmount(s string) (n float64, unit string, err error) {
	m := quantityRegexp().FindStringSubmatch(Word(s))
	if m == nil {
		return 0, "", syntaxError("the size", s, sizeHint)
	}
	unit = strings.ToLower(strings.ReplaceAll(m[2], " ", ""))
	for _, bytes := range []string{"bytes", "byte", "b"} {
		if rest, ok := strings.CutSuffix(unit, bytes); ok {
			unit = rest
			break
		}
	}
	for long, short := range map[string]string{"kilo": "k", "mega": "m", "giga": "g", "tera": "t", "kibi": "ki", "mebi": "mi", "gibi": "gi", "tebi": "ti"} {
		if unit == long {
			unit = short
		}
	}
	n, why := parseNumber(strings.TrimSpace(m[1]), unit != "")
	if why != "" {
		return 0, "", syntaxError("the size", s, why)
	}
	return n, unit, nil
}

func bounded(s string, n float64) (float64, error) {
	if math.IsNaN(n) || n > 1<<62 {
		return 0, syntaxError("the size", s, "it is too large")
	}
	return n, nil
}

// Patterns for regional number formats. Before a unit, "1,500" and "1.500" are ambiguous: depending on the locale, the
// separator marks decimals or thousands.
var (
	plainNumberRegexp       = lazyregexp.New(`^([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?$`)
	ambiguousNumberRegexp   = lazyregexp.New(`^([1-9][0-9]{0,2})([.,])([0-9]{3})$`)
	englishNumberRegexp     = lazyregexp.New(`^[1-9][0-9]{0,2}(,[0-9]{3})+(\.[0-9]+)?$`)
	continentalNumberRegexp = lazyregexp.New(`^[1-9][0-9]{0,2}((\.[0-9]{3}){2,}|(\.[0-9]{3})+,[0-9]+)$`)
	spacedNumberRegexp      = lazyregexp.New(`^[1-9][0-9]{0,2}(['’_ ][0-9]{3})+([.,][0-9]+)?$`)
	decimalCommaRegexp      = lazyregexp.New(`^[0-9]+,[0-9]+$`)
)

// parseNumber parses a number with regional thousands and decimal separators. measured means that a unit follows, so a
// fraction is plausible. For invalid input, why is a hint for the user.
func parseNumber(s string, measured bool) (n float64, why string) {
	if m := ambiguousNumberRegexp().FindStringSubmatch(s); m != nil && measured {
		fraction := m[1] // suggest a form without exactly three decimals
		if digits := strings.TrimRight(m[3], "0"); len(digits) == 3 {
			fraction += "." + digits + "0"
		} else if digits != "" {
			fraction += "." + digits
		}
		return 0, "its " + map[string]string{",": "comma", ".": "point"}[m[2]] + " can mean two things: write " + m[1] + m[3] + " or " + fraction
	}
	switch {
	case plainNumberRegexp().MatchString(s):
	case englishNumberRegexp().MatchString(s):
		s = strings.ReplaceAll(s, ",", "")
	case continentalNumberRegexp().MatchString(s):
		s = strings.ReplaceAll(strings.ReplaceAll(s, ".", ""), ",", ".")
	case spacedNumberRegexp().MatchString(s), decimalCommaRegexp().MatchString(s):
		s = strings.NewReplacer("'", "", "’", "", "_", "", " ", "", ",", ".").Replace(s)
	default:
		return 0, sizeHint
	}
	n, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return 0, sizeHint
	}
	return n, ""
}

// Size parses a byte size or count with an optional unit, such as "5 MB"; see [Amount]. The result must be a whole
// number. "none" and "off" mean 0.
func Size(s string) (int64, error) {
	if isNone(s) {
		return 0, nil
	}
	n, err := Amount(s)
	if err == nil && n != math.Trunc(n) {
		err = syntaxError("the size", s, "use a whole number")
	}
	return int64(n), err
}

func isNone(s string) bool {
	switch strings.ToLower(Word(s)) {
	case "none", "off", "no":
		return true
	}
	return false
}

// Limit parses a size limit such as "5 MB"; see [Size]. Words such as "unlimited" yield 0.
func Limit(s string) (int64, error) {
	switch strings.ToLower(Word(s)) {
	case "unlimited", "no limit", "infinity", "infinite", "inf", "∞":
		return 0, nil
	}
	return Size(s)
}

var (
	// perSecondRegexp matches a rate's suffix, such as "/s" or "per second".
	perSecondRegexp = lazyregexp.New(`(?i) ?(?:/ ?s(?:ec(?:ond)?)?|per sec(?:ond)?|ps)\.?$`)
	bitsRegexp      = lazyregexp.New(`(?i)bits?$`)
	// maybeBitsRegexp matches units such as "Mb" and "mbps", which could mean bits or bytes.
	maybeBitsRegexp = lazyregexp.New(`^([^A-Za-z]*?) ?(?:([MGT])b|([kKmMgGtT])bps)$`)
)

// Rate parses a bandwidth such as "5 MB/s", and returns bytes per second. The size is read as by [Limit], and "/s" is
// optional. Bits must be spelled out, as in "100Mbit".
func Rate(s string) (int64, error) {
	word := Word(s)
	bare := perSecondRegexp().ReplaceAllString(word, "")
	if at := bitsRegexp().FindStringIndex(bare); at != nil {
		n, err := Amount(bare[:at[0]])
		return int64(n / 8), err
	}
	for _, text := range []string{word, bare} {
		if m := maybeBitsRegexp().FindStringSubmatch(text); m != nil {
			unit := strings.ToUpper(m[2] + m[3])
			return 0, syntaxError("the rate", s, "bits or bytes? Write "+m[1]+unit+"B or "+m[1]+unit+"bit")
		}
	}
	return Limit(bare)
}
