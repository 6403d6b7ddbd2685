package typed

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// Look-alike names have the same Shape, and other names do not.
func TestShape(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		a, b  string
		alike bool
	}{
		{"docker.io/library/postgres", "docker.io/1ibrary/postgres", true},
		{"docker.io/library/postgres", "docker-io/library/postgres", true},
		{"docker.io/library/postgres", "d0cker.io/iibrary/post_gres", true},
		{"docker.io/org/php-fpm", "docker.io/org/phpfpm", true},
		{"docker.io/org/php-fpm", "docker.io/org/php--fprn", true},
		{"quay.io/web/www", "quay.io/vveb/vvwvv", true},
		{"docker.io/library/postgres", "docker.io/library/postgras", false},
		{"docker.io/library/postgres", "docker.io/library/postgre", false},
		{"docker.io/library/postgres", "quay.io/library/postgres", false},
		{"docker.io/library/postgres", "docker.io/librarypostgres", false},
		{"docker.io/app/v2", "docker.io/app/v3", false},
	} {
		if alike := Shape(test.a) == Shape(test.b); alike != test.alike {
			t.Errorf("%s and %s are alike: %v", test.a, test.b, alike)
		}
	}
}

// Any number of look-alike substitutions preserves a name's Shape, and other changes do not.
func TestShapeOfDisguises(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	pairs := [][2]string{{"1", "l"}, {"l", "i"}, {"i", "1"}, {"0", "o"}, {"o", "0"}, {"rn", "m"}, {"m", "rn"}, {"vv", "w"}, {"w", "vv"},
		{"-", ""}, {"-", "--"}, {"_", "-"}, {".", "-"}, {"-", "."}, {"", "-"}, {"", "_"}}
	const letters = "abcdefghijklmnopqrstuvwxyz0123456789-_./"
	const plain = "abcdefghjkpqstuxyz23456789"
	for range 5000 {
		name := make([]byte, 1+rng.IntN(30))
		for i := range name {
			name[i] = letters[rng.IntN(len(letters))]
		}
		disguised := string(name)
		for range 1 + rng.IntN(5) {
			p, from := pairs[rng.IntN(len(pairs))], rng.IntN(len(disguised)+1)
			disguised = disguised[:from] + strings.Replace(disguised[from:], p[0], p[1], 1)
		}
		if Shape(disguised) != Shape(string(name)) {
			t.Fatalf("%s is not taken for %s", disguised, name)
		}
		at, other := rng.IntN(len(name)), plain[rng.IntN(len(plain))]
		if !strings.ContainsRune(plain, rune(name[at])) || name[at] == other {
			continue
		}
		changed := string(name[:at]) + string(other) + string(name[at+1:])
		if Shape(changed) == Shape(string(name)) {
			t.Fatalf("%s is taken for %s", changed, name)
		}
	}
}
