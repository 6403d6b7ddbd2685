package lanes

import (
	"bytes"
	"crypto/sha1"
	"crypto/sha256"
	"fmt"
	"hash"
	"math/rand/v2"
	"testing"
)

// both are the two hashes, and what goes on with them here.
var both = []struct {
	name string
	one  func() hash.Hash
	many func(cpuFeatures, []Lane)
}{
	{"SHA-256", sha256.New, cpuFeatures.sha256},
	{"SHA-1", sha1.New, cpuFeatures.sha1},
}

// waysHere are all that this processor can take, one after the other and together.
func waysHere() []cpuFeatures {
	all := []cpuFeatures{{}}
	if cpu.pairs {
		all = append(all, cpuFeatures{pairs: true})
	}
	if cpu.sixteen {
		all = append(all, cpuFeatures{sixteen: true}, cpu)
	}
	return all
}

// Multi-buffer hashing in two steps matches the standard library.
func TestMatchesStandardLibrary(t *testing.T) {
	t.Parallel()
	for _, w := range waysHere() {
		for _, kind := range both {
			t.Run(fmt.Sprintf("%s/%+v", kind.name, w), func(t *testing.T) {
				t.Parallel()
				random := rand.New(rand.NewPCG(1, 2))
				for n := range 2*Width + 3 {
					checkLanes(t, random, n, func(l []Lane) { kind.many(w, l) }, kind.one)
				}
			})
		}
	}
}

func checkLanes(t *testing.T, random *rand.Rand, n int, many func([]Lane), one func() hash.Hash) {
	t.Helper()
	messages, cuts, lanes := make([][]byte, n), make([]int, n), make([]Lane, n)
	for i := range messages {
		length := 2 * chunkSize // most are equally long
		if random.IntN(4) == 0 {
			length = random.IntN(3*chunkSize/blockSize) * blockSize
		}
		messages[i] = make([]byte, length)
		for j := range messages[i] {
			messages[i][j] = byte(random.Uint32())
		}
		cuts[i] = random.IntN(length/blockSize+1) * blockSize
		lanes[i] = Lane{StateOf(one()), messages[i][:cuts[i]]}
	}
	many(lanes)
	for i := range lanes {
		lanes[i].Data = messages[i][cuts[i]:]
	}
	many(lanes)
	for i, m := range messages {
		got := one()
		Resume(got, lanes[i].State, int64(len(m)))
		got.Write([]byte("end"))
		want := one()
		want.Write(m)
		want.Write([]byte("end"))
		if !bytes.Equal(got.Sum(nil), want.Sum(nil)) {
			t.Fatalf("%d messages: that at %d, of %d bytes, hashes to %x, want %x", n, i, len(m), got.Sum(nil), want.Sum(nil))
		}
	}
}

func BenchmarkLanes(b *testing.B) {
	data := make([]byte, Width<<18)
	for _, kind := range both {
		for _, n := range []int{1, 2, 4, 8, Width} {
			b.Run(fmt.Sprintf("%s/%d", kind.name, n), func(b *testing.B) {
				lanes := make([]Lane, n)
				for i := range lanes {
					lanes[i] = Lane{StateOf(kind.one()), data[i<<18 : (i+1)<<18]}
				}
				b.SetBytes(int64(n) << 18)
				for b.Loop() {
					kind.many(cpu, lanes)
				}
			})
		}
	}
}
