package typed

import (
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

// reads has a reader take each spelling, and refuse each with the words that say why.
func reads[T comparable](t *testing.T, read func(string) (T, error), meant map[T][]string, refused map[string]string) {
	t.Helper()
	for want, spellings := range meant {
		for _, s := range spellings {
			if got, err := read(s); err != nil || got != want {
				t.Errorf("%q is %v (%v), want %v", s, got, err, want)
			}
		}
	}
	for s, why := range refused {
		if got, err := read(s); !errors.Is(err, ErrBadWord) || !strings.Contains(err.Error(), why) {
			t.Errorf("%q is %v (%v), want %q", s, got, err, why)
		}
	}
}

func TestWord(t *testing.T) {
	t.Parallel()
	for _, s := range []string{
		"me/app:1.0", " me/app:1.0", "me/app:1.0 \r\n", "\u00a0me/app:1.0\u202f", "\ufeffme/app:1.0\u200b", "me/\u200bapp:1.0", "'me/app:1.0'", `"me/app:1.0"`,
		"“me/app:1.0”", "„me/app:1.0“", "‘me/app:1.0’", "«me/app:1.0»", "« me/app:1.0 »", "`me/app:1.0`", "<me/app:1.0>", `" me/app:1.0 "`, "me/app：1.0",
	} {
		if got := Word(s); got != "me/app:1.0" {
			t.Errorf("%q is %q", s, got)
		}
	}
	if got := Word("mon–fri"); got != "mon-fri" {
		t.Error(got)
	}
	for text, want := range map[string][]string{
		"[a, b]": {"a", "b"}, "[a, b": {"a", "b"}, "a b]": {"a", "b"}, "[a]": {"a"}, "[]": nil,
		"[fd00::1]:4747": {"[fd00::1]:4747"}, "[fd00::1]:4747, [fd00::2]": {"[fd00::1]:4747", "[fd00::2]"},
		"[[fd00::1]:4747, b]": {"[fd00::1]:4747", "b"}, "[a, [fd00::1]]": {"a", "[fd00::1]"},
	} {
		if got := List(text); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
	if got := List(" a, b;c\u00a0d,"); !slices.Equal(got, []string{"a", "b", "c", "d"}) {
		t.Errorf("%q", got)
	}
}

func TestBool(t *testing.T) {
	t.Parallel()
	reads(t, Bool, map[bool][]string{
		true:  {"true", "True", "yes", "YES ", "on", "1", "y", "“yes”", "enabled"},
		false: {"false", "no", "Off", "0", "n", "disabled", "none"},
	}, map[string]string{"": "true or false", "perhaps": "true or false", "2": "true or false"})
}

func TestPair(t *testing.T) {
	t.Parallel()
	for s, want := range map[string][2]string{
		"team=blue": {"team", "blue"}, " team = blue ": {"team", "blue"}, "team=": {"team", ""}, "note=a  b = “c” d": {"note", "a  b = “c” d"},
		`team="blue"`: {"team", "blue"}, "“team”=“blue”": {"team", "blue"}, "q=<b>": {"q", "<b>"},
	} {
		if key, value, ok := Pair(s); !ok || key != want[0] || value != want[1] {
			t.Errorf("%q is %q, %q, %v", s, key, value, ok)
		}
	}
	for _, s := range []string{"team", "team: blue", "=blue", " = blue"} {
		if key, value, ok := Pair(s); ok {
			t.Errorf("%q is %q, %q", s, key, value)
		}
	}
	if got := Text("\u00a0 a  “b” \n"); got != "a  “b”" {
		t.Errorf("%q", got)
	}
}

func TestSize(t *testing.T) {
	t.Parallel()
	reads(t, Limit, map[int64][]string{
		5_000_000:     {"5MB", "5 MB", "5mb", "5Mb", "5M", "5m", "5\u00a0MB", " 5MB ", "“5MB”", "5000000", "5,000,000", "5.000.000", "5 000 000", "5'000'000", "5_000_000", "5000 kB", "5000KB", "5000000B", "5000000 bytes", "5.0 MB", "5,0 MB", "0.005GB", "5e6", "5e+06", "5 megabytes", "+5MB"},
		5 << 20:       {"5MiB", "5 mib", "5Mi", "5 MIB"},
		1_500_000_000: {"1.5GB", "1,5GB", "1,5 GB", "1.50 gb", "1500M", "1,500,000 kB"},
		2_000_000_000: {"2G", "2 gigabytes", "0.002TB"},
		5_000:         {"5,000", "5 000"},
		0:             {"0", "0 B", "none", "off", "unlimited", "no limit", "infinity"},
	}, map[string]string{
		"": "use a number", "5XB": "use a number", "5 MB 3": "use a number", "-5MB": "use a number", "0x5": "use a number", "1_0": "use a number",
		"1,500GB": "write 1500 or 1.5", "50.000 MB": "its point can mean two things: write 50000 or 50", "1.234GB": "write 1234 or 1.2340", "1.5": "whole", "9999999TiB": "too large", "1e300": "too large", "1e999": "use", "5%": "use a number", "5,00,000": "use a number", "much": "use a number",
	})
}

func TestRate(t *testing.T) {
	t.Parallel()
	reads(t, Rate, map[int64][]string{
		5_000_000: {"5MB", "5 MB/s", "5mb/s", "5 MB / s", "5MB/sec", "5 MB per second", "5MBps", "40 Mbit/s", "40Mbit", "40 mbits"},
		500_000:   {"500kB/s", "500 KB", "500k"},
		0:         {"0", "0/s", "none", "unlimited"},
	}, map[string]string{
		"5 Mb/s": "5MB or 5Mbit", "5Mb": "5MB or 5Mbit", "5 Mbps": "5MB or 5Mbit", "500kbps": "500KB or 500Kbit", "5/h": "use a number", "x": "use a number",
	})
}

func TestDuration(t *testing.T) {
	t.Parallel()
	reads(t, Duration, map[time.Duration][]string{
		90 * time.Minute:    {"90m", "90 m", "90min", "90 min", "90 min.", "90 minutes", "90M", "1h30", "1h30m", "1 h 30 m", "1 h 30", "1 hour 30 minutes", "1 hour and 30 minutes", "1h, 30m", "1.5h", "1,5 h", "1:30:00", "PT1H30M", "90m ", "“90m”", "5400s"},
		24 * time.Hour:      {"1d", "1 day", "24h", "P1D", "1 Day", "24 hrs"},
		14 * 24 * time.Hour: {"2w", "2 weeks", "14 days", "P2W"},
		36 * time.Hour:      {"1d12", "1d12h", "P1DT12H", "1.5 days"},
		30 * time.Second:    {"30s", "30 sec", "30 seconds", "0m30"},
		90 * time.Second:    {"1m30", "1m30s"},
		-time.Second:        {"-1s", "- 1 s"},
		0:                   {"0", "0s"},
	}, map[string]string{
		"": "use a time", "30": "use a time such as 30m", "soon": "use a time", "1m1h30": "use a time", "1:30": "1h30m or 1m30s", "5 parsecs": "use a time", "999999 years": "too long", "-": "use a time",
	})
}

func TestClock(t *testing.T) {
	t.Parallel()
	reads(t, Clock, map[int][]string{
		8 * 60:     {"08:00", "8:00", "8", "08", "8h", "8h00", "8 am", "8:00 a.m.", "0800", "08.00", "08:00:00", "8 Uhr", " 08:00 "},
		20*60 + 30: {"20:30", "8:30 pm", "8:30PM", "20h30", "2030"},
		24 * 60:    {"24:00", "24"},
		0:          {"00:00", "0:00", "12 am", "midnight"},
		12 * 60:    {"12:00", "12 pm", "noon"},
	}, map[string]string{"": "HH:MM", "25:00": "HH:MM", "24:01": "HH:MM", "8:60": "HH:MM", "13 pm": "HH:MM", "8:5": "HH:MM", "-8:00": "HH:MM", "300:00": "HH:MM"})
}

func TestWeekdays(t *testing.T) {
	t.Parallel()
	work, end := [7]bool{1: true, 2: true, 3: true, 4: true, 5: true}, [7]bool{0: true, 6: true}
	reads(t, Weekdays, map[[7]bool][]string{
		work: {"mon-fri", "Mon–Fri", "monday-friday", "Monday to Friday", "Mon..Fri", "weekdays", "mon,tue,wed,thu,fri", "Mon Tue Wed Thu Fri", "mo-fr", "mon - fri"},
		end:  {"sat-sun", "weekend", "sat, sun", "Saturday and Sunday"},
		{true, true, true, true, true, true, true}: {"", "daily", "*"},
	}, map[string]string{"x": "mon-fri", "mon-": "mon-fri", ",": "mon-fri", "m": "mon-fri"})
}

func TestListen(t *testing.T) {
	t.Parallel()
	read := func(s string) (string, error) { return Listen(s, "127.0.0.1:5000") }
	reads(t, read, map[string][]string{
		"127.0.0.1:5000": {"127.0.0.1:5000", " 127.0.0.1:5000 ", "http://127.0.0.1:5000", "HTTP://127.0.0.1:5000/", "tcp://127.0.0.1:5000", "127.0.0.1", "5000", "127.0.0.1 5000", "“127.0.0.1:5000”", "127.0.0.1:5000/", "127.0.0.1:05000"},
		"localhost:5000": {"localhost", "LOCALHOST:5000", "localhost:"},
		"[::1]:5000":     {"[::1]:5000", "::1:5000", "::1", "[::1]", "http://[::1]:5000"},
		":5000":          {":5000", "*:5000"},
		"[::]:5000":      {":::5000", "[::]:5000", "::5000"},
		"0.0.0.0:5001":   {"0.0.0.0:5001"},
		"127.0.0.1:0":    {"127.0.0.1:0", "0"},
		"":               {"", " ", "off", "none", "Off"},
	}, map[string]string{
		"https://127.0.0.1:5000": "127.0.0.1:5000 without https://", "127.0.0.1:70000": "0 to 65535", "70000": "0 to 65535", "5000:5000": "HOST:PORT", "127.0.0.1:5000:5000": "HOST:PORT",
		"fe80::1:5000": "write [fe80::1]:5000", "127.0.0.1:5000/v2": "HOST:PORT", "a b:5000": "HOST:PORT", "127.0.0.1:-1": "0 to 65535",
	})
	if _, err := Listen("localhost", ""); err == nil || !strings.Contains(err.Error(), "no port: write localhost:PORT") {
		t.Error(err)
	}
}

func TestHost(t *testing.T) {
	t.Parallel()
	reads(t, Host, map[string][]string{
		"hub.example": {"hub.example", "hub.example ", "http://hub.example/", "https://Hub.Example:5000", "hub.example:5000", "hub.example."},
		"::1":         {"[::1]:5000", "::1"},
	}, map[string]string{"": "name of one host", "*.hub.example": "name of one host", "a/b": "name of one host", "hub example": "name of one host"})
}

func TestSite(t *testing.T) {
	t.Parallel()
	reads(t, Site, map[string][]string{
		"quay.io":        {"Quay.io", "https://quay.io:443/v2/"},
		"[fd00::1]":      {"[fd00::1]", "fd00::1", "https://[fd00::1]:443"},
		"[fd00::1]:5000": {"[fd00::1]:5000"},
	}, map[string]string{":5000": "HOST:PORT"})
}

func TestPeerAddresses(t *testing.T) {
	t.Parallel()
	const id = "12D3KooWGVoz2gua6GDFAkVFz6njFucdfzjvNf7G2YQnpaRSG9Zc"
	reads(t, PeerAddress, map[string][]string{
		"/ip4/192.0.2.1/tcp/4747/p2p/" + id:  {"/ip4/192.0.2.1/tcp/4747/p2p/" + id, " /ip4/192.0.2.1/tcp/4747/p2p/" + id + "\n", "ip4/192.0.2.1/tcp/4747/p2p/" + id, "/IP4/192.0.2.1/TCP/4747/P2P/" + id, "192.0.2.1:4747/p2p/" + id, "192.0.2.1/p2p/" + id},
		"/dns/seed.example/tcp/80/p2p/" + id: {"seed.example:80/p2p/" + id, "http://Seed.example:80/p2p/" + id},
	}, map[string]string{
		"192.0.2.1:4747": "/ip4/192.0.2.1/tcp/4747/p2p/ID; on that node, dockchain status", "/ip4/192.0.2.1/tcp/4747": "/ip4/192.0.2.1/tcp/4747/p2p/ID", "/ip4/192.0.2.1/tcp/4747/": "tcp/4747/p2p/ID",
		id: "only the node's id", "": "/p2p/ID", "seed.example": "/dns/seed.example/tcp/4747/p2p/ID",
	})
	reads(t, JoinAddress, map[string][]string{
		"/ip4/192.0.2.1/tcp/4747":             {"192.0.2.1", "192.0.2.1:4747", "tcp://192.0.2.1", "/ip4/192.0.2.1/tcp/4747/", "“192.0.2.1”"},
		"/dns/dockchain.default.svc/tcp/4800": {"dockchain.default.svc:4800", "Dockchain.default.svc:4800 "},
		"/ip6/2001:db8::1/tcp/4747":           {"[2001:db8::1]:4747", "[2001:db8::1]"},
		"/dnsaddr/seed.example":               {"/dnsaddr/seed.example", "dnsaddr/seed.example"},
		"/ip4/192.0.2.1/tcp/4747/p2p/" + id:   {"/ip4/192.0.2.1/tcp/4747/p2p/" + id, "192.0.2.1/p2p/" + id},
	}, map[string]string{id: "only the node's id", "": "HOST:PORT", "a b": "HOST:PORT", "seed.example:70000": "HOST:PORT", "seed.example/x": "HOST:PORT"})
	for s, want := range map[string][]string{
		"127.0.0.1:4800": {"/ip4/127.0.0.1/tcp/4800", "/ip4/127.0.0.1/udp/4800/quic-v1"}, "localhost:4800": {"/ip4/127.0.0.1/tcp/4800", "/ip4/127.0.0.1/udp/4800/quic-v1"},
		"4800": {"/ip4/0.0.0.0/tcp/4800", "/ip4/0.0.0.0/udp/4800/quic-v1"}, "[::]:4800": {"/ip6/::/tcp/4800", "/ip6/::/udp/4800/quic-v1"}, " /ip4/0.0.0.0/tcp/0 ": {"/ip4/0.0.0.0/tcp/0"},
	} {
		if got, err := PeerListen(s); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q is %q (%v)", s, got, err)
		}
	}
	if got, err := PeerListen("seed.example:4747"); err == nil {
		t.Errorf("a name of another machine is %q", got)
	}
}

func TestURL(t *testing.T) {
	t.Parallel()
	reads(t, Folder, map[string][]string{
		"https://seeds.example/images/":     {"https://seeds.example/images/", "https://seeds.example/images", " HTTPS://seeds.example/images ", "<https://seeds.example/images/>"},
		"http://seeds.example/my%20images/": {"http://seeds.example/my images"},
		"http://seeds.example/?key=x":       {"http://seeds.example/?key=x"},
	}, map[string]string{"seeds.example/images": "write https://seeds.example/images", "": "write https://"})
	if got, err := URL("udp://Tracker.example:6969 "); err != nil || got != "udp://Tracker.example:6969" {
		t.Errorf("%q (%v)", got, err)
	}
}

// For any input, parsed results are valid for strict parsers, and parse to themselves again.
func FuzzTyped(f *testing.F) {
	for _, s := range []string{" “5 MB/s” ", "1,5GB", "1 h 30 m", "8:30 pm", "Mon..Fri", "::1:5000", "http://a:1/", "1.2.3.4:4747/p2p/x", "https://a/b c", "team = blue", "yes", "/"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if w := Word(s); w != Word(w) {
			t.Errorf("%q is %q, and then %q", s, w, Word(w))
		}
		if n, err := Rate(s); err == nil && n < 0 {
			t.Errorf("%q is %d", s, n)
		}
		if n, err := Limit(s); err == nil && n < 0 {
			t.Errorf("%q is %d", s, n)
		}
		if d, err := Duration(s); err == nil {
			if again, err := Duration(d.String()); err != nil || again != d {
				t.Errorf("%q is %v, and then %v (%v)", s, d, again, err)
			}
		}
		if m, err := Clock(s); err == nil && (m < 0 || m > 24*60) {
			t.Errorf("%q is %d", s, m)
		}
		if a, err := Listen(s, "127.0.0.1:5000"); err == nil && a != "" {
			if _, _, err := net.SplitHostPort(a); err != nil {
				t.Errorf("%q is %q: %v", s, a, err)
			}
			if again, err := Listen(a, ""); err != nil || again != a {
				t.Errorf("%q is %q, and then %q (%v)", s, a, again, err)
			}
		}
		if h, err := Host(s); err == nil && strings.ContainsAny(h, " /") {
			t.Errorf("%q is %q", s, h)
		}
		if a, err := PeerAddress(s); err == nil && a[0] != '/' {
			t.Errorf("%q is %q", s, a)
		}
		if a, err := JoinAddress(s); err == nil && a[0] != '/' {
			t.Errorf("%q is %q", s, a)
		}
		_, _ = PeerListen(s)
		_, _ = Weekdays(s)
		_, _ = Folder(s)
		_, _ = Bool(s)
		if key, _, ok := Pair(s); ok && key != Word(key) {
			t.Errorf("%q has the key %q", s, key)
		}
	})
}
