package sealed

import (
	"bytes"
	"math/bits"
	"testing"

	"filippo.io/age"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

const someone ledger.AuthorID = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"

// Every quorum of trustees recovers the key, and no smaller group does.
func TestLocks(t *testing.T) {
	for n := 1; n <= MaxTrustees; n++ {
		for need := 1; need <= n; need++ {
			key, parts := Random(), make([][]byte, n)
			for i := range parts {
				parts[i] = Random()
			}
			lock := NewLock(key, parts, need, "here")
			for group := range uint(1) << n {
				some := make([][]byte, n)
				for i := range some {
					if group&(1<<i) != 0 {
						some[i] = parts[i]
					}
				}
				if got := lock.Open(some, need); bytes.Equal(got, key) != (bits.OnesCount(group) >= need) || got != nil && !bytes.Equal(got, key) {
					t.Errorf("%d of %d: the group %b gets %x", need, n, group, got)
				}
			}
			if !lock.VerifyPart(n-1, parts[n-1], "here") || lock.VerifyPart(n-1, parts[n-1], "elsewhere") || lock.VerifyPart(0, Random(), "here") || lock.VerifyPart(n, parts[0], "here") || lock.VerifyPart(-1, parts[0], "here") {
				t.Errorf("%d of %d: a part fits that should not, or the other way round", need, n)
			}
		}
	}
}

func TestEncryptDecrypt(t *testing.T) {
	reader, _ := age.GenerateX25519Identity()
	other, _ := age.GenerateX25519Identity()
	box, err := Encrypt([]byte("text"), reader.Recipient().String())
	key, kerr := FileKey(box, reader)
	if plain, uerr := DecryptWithKey(box, key); err != nil || kerr != nil || uerr != nil || string(plain) != "text" {
		t.Fatal(plain, err, kerr, uerr)
	}
	if _, err := Decrypt(box, other); err == nil {
		t.Error("another one reads it")
	}
	for i := range box {
		box[i] ^= 1
		if _, err := DecryptWithKey(box, key); err == nil {
			t.Errorf("it opens with byte %d changed", i)
		}
		box[i] ^= 1
	}
}

func FuzzEntries(f *testing.F) {
	seal := Seal{Document: digest.FromString("x"), Size: 1, For: []ledger.AuthorID{someone}, Trustees: []Trustee{{Author: someone}}, Need: 1, Lock: NewLock(Random(), [][]byte{Random()}, 1, "")}
	for _, a := range []*ledger.Attest{seal.Attest("", digest.FromString("image")), Disclosure{Author: someone, Entry: 7, Days: 2}.Attest()} {
		if Describe(a) == "" {
			f.Fatalf("%s is not read", a.Predicate)
		}
		f.Add(a.Predicate)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, kind := range []string{KeyPredicate, DocumentPredicate, JournalPredicate, DisclosurePredicate} {
			a := &ledger.Attest{Subject: SealSubject(someone, 7), PredicateType: kind, Predicate: b}
			Describe(a)
			s, ok := ParseSeal(a)
			if ok && (s.Need > len(s.Trustees) || len(s.For) > MaxReaders || s.Size > MaxDocument && !s.IsJournal()) {
				t.Errorf("%+v passes", s)
			}
			if ok && s.Need > 0 && s.Lock.Open(make([][]byte, len(s.Trustees)), s.Need) != nil {
				t.Errorf("%+v opens without parts", s)
			}
		}
	})
}
