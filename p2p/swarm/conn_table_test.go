package swarm

import "testing"

// newest returns the latest connection, and the previous one after that is removed.
func TestConnTable(t *testing.T) {
	t.Parallel()
	var r connTable[string, int]
	a, b, c := new(int), new(int), new(int)
	want := func(what string, want *int) {
		t.Helper()
		if got := r.newest("x"); got != want {
			t.Errorf("%s: %p, want %p", what, got, want)
		}
	}
	want("at first", nil)
	for _, conn := range []*int{a, b, c} {
		r.add("x", conn)
		want("added", conn)
	}
	r.remove("x", b)
	want("an old one is closed", c)
	r.remove("x", c)
	want("the newest is closed", a)
	r.remove("x", c)
	want("it is closed again", a)
	r.remove("x", a)
	want("all are closed", nil)
	if len(r.byKey) != 0 {
		t.Errorf("it keeps %v", r.byKey)
	}
}
