package typed

import "testing"

func TestShortID(t *testing.T) {
	t.Parallel()
	const whole = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
	for _, c := range []struct {
		typed, begins, ends string
		marked, ok          bool
	}{
		{"bafkreihd…vyku", "bafkreihd", "vyku", true, true},
		{"bafkreihd...vyku", "bafkreihd", "vyku", true, true},
		{" “BAFKREIHD…vyku” ", "bafkreihd", "vyku", true, true},
		{"bafkreihd…", "bafkreihd", "", true, true},
		{"bafkreihdw", "bafkreihdw", "", false, true},
		{whole[:58], whole[:58], "", false, true},
		{typed: whole}, // nothing is left out
		{typed: whole + "…"},
		{typed: "bafkrei…vyku"}, // all ids begin so
		{typed: "bafkrei"},
		{typed: "…vyku"},
		{typed: "bafkreihd..vyku"},
		{typed: "bafkreihd…vy1u"}, // no id has a 1
		{typed: "alice"},
		{typed: ""},
	} {
		begins, ends, marked, ok := ShortID(c.typed)
		if begins != c.begins || ends != c.ends || marked != c.marked || ok != c.ok {
			t.Errorf("ShortID(%q) = %q, %q, %t, %t; want %q, %q, %t, %t", c.typed, begins, ends, marked, ok, c.begins, c.ends, c.marked, c.ok)
		}
	}
}
