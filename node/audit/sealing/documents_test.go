package sealing

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/sealed"
)

const audit = `{"finding":"none"}`

// sealAudit has dave seal a document for the reader alice and the trustees t1 to t3, and returns its entry.
func (w *world) sealAudit(need int) uint64 {
	for _, name := range []string{"alice", "bob", "carol", "t1", "t2", "t3"} {
		w.node(name)
	}
	req := api.SealRequest{For: []string{"alice"}, Trustees: api.Trustees{Trustees: []string{"t1,t2,t3"}, Need: need}}
	req.Predicate = []byte(audit)
	out, err := w.node("dave").Seal(w.t.Context(), req)
	w.check(err)
	return out.Entry
}

func (w *world) disclose(entry uint64, by, to string) {
	w.t.Helper()
	_, err := w.node(by).Disclose(w.t.Context(), api.DiscloseRequest{Author: "dave", Entry: entry, To: []string{to}})
	w.check(err)
}

// readers returns the sorted names of everyone who can open the document.
func (w *world) readers(entry uint64) string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(w.nodes)) {
		out, err := w.node(name).Open(w.t.Context(), api.OpenRequest{Author: "dave", Entry: entry})
		if err == nil && string(out.Predicate) == audit {
			names = append(names, name)
		} else if !errors.Is(err, api.ErrSealed) && !errors.Is(err, api.ErrNoReaderKey) {
			w.t.Errorf("Open by %s = %s, %v", name, out.Predicate, err)
		}
	}
	return strings.Join(names, " ")
}

// docs/authors.md, "Sealed documents": any reader can disclose a document, and so can enough trustees together.
func TestWhoCanOpen(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name        string
		need        int
		disclosures string // BY>TO
		want        string
	}{
		{"undisclosed", 2, "", "alice dave"},
		{"by the author", 2, "dave>carol", "alice carol dave"},
		{"passed on by readers", 2, "alice>bob bob>carol", "alice bob carol dave"},
		{"to all", 2, "alice>all", "alice bob carol dave t1 t2 t3"},
		{"one trustee twice", 2, "t1>carol t1>carol", "alice dave"},
		{"two trustees", 2, "t1>carol t3>carol", "alice carol dave"},
		{"two trustees to different people", 2, "t1>bob t3>carol", "alice dave"},
		{"one trustee to another", 2, "t1>t2", "alice dave t2"},
		{"two of three needed trustees", 3, "t1>carol t3>carol", "alice dave"},
		{"majority by default", 0, "t1>bob t1>carol t3>carol", "alice carol dave"},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			entry := w.sealAudit(tt.need)
			for d := range strings.FieldsSeq(tt.disclosures) {
				by, to, _ := strings.Cut(d, ">")
				w.disclose(entry, by, to)
			}
			if got := w.readers(entry); got != tt.want {
				t.Errorf("readers = %#v, want %#v", got, tt.want)
			}
		})
	}
}

// docs/authors.md, "Sealed documents": a document has at most 64 KiB, 32 readers and 7 trustees.
func TestLimits(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                    string
		size, readers, trustees int
		want                    error
	}{
		{"within all limits", 56 << 10, 32, 7, nil},
		{"too large", 64 << 10, 1, 0, api.ErrBadRequest},
		{"too many readers", 1, 33, 0, api.ErrBadRequest},
		{"too many trustees", 1, 1, 8, api.ErrBadRequest},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			names := make([]string, max(tt.readers, tt.trustees))
			for i := range names {
				names[i] = fmt.Sprint("user", i)
				w.node(names[i])
			}
			req := api.SealRequest{For: names[:tt.readers], Trustees: api.Trustees{Trustees: names[:tt.trustees]}}
			req.Predicate = fmt.Appendf(nil, `{"text":%q}`, strings.Repeat("x", tt.size))
			if _, err := w.node("dave").Seal(t.Context(), req); !errors.Is(err, tt.want) {
				t.Errorf("Seal: got %v, want %v", err, tt.want)
			}
		})
	}
}

// docs/authors.md, "Sealed documents": readers and trustees fetch the file by themselves, from untrusted authors only
// up to 16 MiB.
func TestPrefetch(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		node    string
		stored  int
		trusted bool
		offline time.Duration
		want    bool
	}{
		{name: "reader", node: "alice", want: true},
		{name: "trustee", node: "t1", want: true},
		{name: "anyone else", node: "bob"},
		{name: "author returns later", node: "alice", offline: 10 * time.Hour, want: true},
		{name: "untrusted at the limit", node: "alice", stored: 16 << 20},
		{name: "trusted", node: "alice", stored: 16 << 20, trusted: true, want: true},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			w.trusted = tt.trusted
			w.sealAudit(2)
			dave, n := w.node("dave"), w.node(tt.node)
			dave.offlineUntil = time.Now().Add(tt.offline)
			_, err := n.files.Put(make([]byte, tt.stored))
			w.check(err)
			n.runFor(tt.offline + 11*time.Minute)
			if got := n.files.Has(dave.files.All()[0]); got != tt.want {
				t.Errorf("fetched = %#v, want %#v", got, tt.want)
			}
		})
	}
}

// docs/authors.md, "Sealed documents": doctor reports a lost reader's key. After --replace, documents must be
// disclosed again.
func TestLostKey(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		replace  bool
		err      error
		problems int
		readers  string
	}{
		{"not replaced", false, api.ErrNoReaderKey, 1, "dave"},
		{"replaced", true, nil, 0, "alice dave"},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			entry, alice := w.sealAudit(2), w.node("alice")
			w.check(os.Remove(alice.cfg.KeyFile))
			if _, err := alice.ReaderKey(t.Context(), api.ReaderKeyRequest{Replace: tt.replace}); !errors.Is(err, tt.err) {
				t.Errorf("ReaderKey: got %v, want %v", err, tt.err)
			}
			if got := len(alice.Problems()); got != tt.problems {
				t.Errorf("problems = %#v, want %#v", got, tt.problems)
			}
			if got := w.readers(entry); got != "dave" {
				t.Errorf("readers before the disclosure = %#v, want %#v", got, "dave")
			}
			w.disclose(entry, "dave", "alice")
			if got := w.readers(entry); got != tt.readers {
				t.Errorf("readers = %#v, want %#v", got, tt.readers)
			}
		})
	}
}

// docs/authors.md, "Sealed documents": age opens a saved file with the reader's key, also after a disclosure.
func TestSavedFileOpensWithAge(t *testing.T) {
	t.Parallel()
	for saver, want := range map[string]string{"alice": "alice", "bob": "alice", "carol": "alice carol"} {
		run(t, saver, func(t *testing.T, w *world) {
			entry := w.sealAudit(2)
			w.disclose(entry, "alice", "carol")
			out, err := w.node(saver).Open(t.Context(), api.OpenRequest{Author: "dave", Entry: entry, Sealed: true})
			w.check(err)
			var readers []string
			for _, name := range []string{"alice", "bob", "carol"} {
				id, err := w.node(name).identity()
				w.check(err)
				if plain, err := sealed.Decrypt(out.File, id); err == nil && strings.Contains(string(plain), audit) {
					readers = append(readers, name)
				}
			}
			if got := strings.Join(readers, " "); got != want {
				t.Errorf("the file opens for %q, want %q", got, want)
			}
		})
	}
}
