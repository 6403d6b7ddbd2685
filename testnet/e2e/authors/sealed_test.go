//go:build e2e

package authors

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// acquainted are the users of a network's nodes, who call each other by these names.
func acquainted(t *testing.T, net *testnet.Net, names ...string) (all []shellUser) {
	for i := range names {
		all = append(all, userOf(t, net.Node(i)))
	}
	for i, u := range all {
		for k, name := range names {
			if i == k {
				continue
			}
			if err := fixture.APIOf(u.Node).SetAlias(t.Context(), api.Alias{Name: name, Author: all[k].id()}); err != nil {
				t.Fatal(err)
			}
		}
	}
	return all
}

// onDisk reports whether some file of a node has a text.
func onDisk(t *testing.T, n *testnet.Node, text string) (found bool) {
	t.Helper()
	err := filepath.WalkDir(n.Home(), func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			f, err := os.Open(path)
			if err != nil {
				return nil // it is gone meanwhile
			}
			defer f.Close()
			b := make([]byte, 4<<20) // the database's files are larger, and empty behind that
			n, _ := f.Read(b)
			found = found || bytes.Contains(b[:n], []byte(text))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestSealedDocuments(t *testing.T) {
	t.Parallel()
	people := acquainted(t, testnet.New(t, 4).Start().Connect().AwaitPeers(3), "dave", "alice", "bob", "carol")
	dave, alice, bob, carol := people[0], people[1], people[2], people[3]
	p := dave.Publish("app:1.0", fixture.TinyImage(5000))
	const attest = `echo '{"finding":"a hole in <app>"}' | dockchain attest me/app:1.0 --predicate - --type https://example.org/audit `
	alice.types("dockchain author reader-key && dockchain author reader-key", 0, "entry 1 says so already")
	bob.types("dockchain author reader-key", 0)
	dave.types(attest+"--for ''", 2, "name readers")
	dave.types(attest+"--trustees alice,bob,alice --need 3", 2, "too few trustees: 2 named, and 3 needed")
	dave.types(`printf '{"a":"%070000d"}' 0 | dockchain attest me/app:1.0 --predicate - --type a:b --for alice`, 2, "the limit is 65536")
	dave.awaits(attest+"--for 'alice, bob'", 0, "signed entry 3, attest: a sealed document")
	for _, reader := range []shellUser{alice, bob} {
		reader.awaits("dockchain open dave 3", 0, `"finding": "a hole in <app>"`)
	}
	alice.types("dockchain author rotate >/dev/null; dockchain open dave 3", 0, "https://example.org/audit, about app:1.0")
	carol.awaits("dockchain open dave 3", 4, "its readers are dave, alice, bob")
	carol.types("dockchain open dave 1", 2, "is not sealed")
	if onDisk(t, alice.Node, "a hole in") || onDisk(t, dave.Node, "a hole in") {
		t.Error("the text is on a disk")
	}

	dave.types("setsid dockchain disclose me 3 --to alice", 2, "nothing was disclosed: confirm with --yes")
	dave.types("dockchain disclose me 3 --to carol --yes", 4, "carol must first run dockchain author reader-key")
	carol.types("dockchain author reader-key", 0)
	bob.awaits("dockchain disclose dave 3 --to carol --yes", 0, "discloses entry 3")
	carol.awaits("dockchain open dave 3", 0, "a hole in")
	for _, command := range []string{"show", "verify"} {
		alice.awaits("dockchain "+command+" dave/app:1.0", 0, "bob opened it for carol, in entry 2")
	}
	carol.types("dockchain show "+p.Digest+" || dockchain show dave/app:1.0", 0, "a sealed document by dave, entry 3, since "+time.Now().UTC().Format("2006"), "for alice, bob")

	// A changed file is fetched again, and named if nobody has it. A backup has the file and the key.
	spoil := "for f in $DOCKCHAIN_HOME/sealed/*; do echo x >> $f; done; dockchain open dave 3"
	alice.types(spoil, 0, "a hole in")
	alice.types("echo 'long and secret words' > words; dockchain backup b --passphrase-file words && dockchain restore b --passphrase-file words --home new && dockchain open dave 3 --home new", 0, "a hole in")
	alice.Stop()
	alice.types(spoil, 12, "the file was changed")
	bob.types("rm $DOCKCHAIN_HOME/author/reader.key; dockchain doctor | grep -A3 readers; dockchain open dave 3", 4, "a reader's or trustee's key is missing")
	bob.types("dockchain author reader-key", 4, "--replace")
	bob.types("dockchain author reader-key --replace", 0)
	dave.types("dockchain disclose me 3 --to all --yes && dockchain disclose me 3 --to ALL --yes", 0, "to everybody", "says so already")
	bob.awaits("dockchain open dave 3", 0, "a hole in")

	testenv.Program(t, "age")
	for _, u := range []shellUser{carol, bob} { // by disclosure
		u.types("dockchain open dave 3 --sealed f && age -d -i $DOCKCHAIN_HOME/author/reader.key f", 0, "a hole in")
	}
	dave.types("dockchain open me 3 --sealed audit.age && age -d -i $DOCKCHAIN_HOME/author/reader.key audit.age", 0, `"predicate":{"finding":"a hole in <app>"}`, "in-toto.io/Statement/v1")
}

// Any two of three trustees can disclose a document after its author is gone, but a single trustee cannot.
func TestTrusteesDisclose(t *testing.T) {
	t.Parallel()
	people := acquainted(t, testnet.New(t, 5).Start().Connect().AwaitPeers(4), "dave", "a", "b", "c", "carol")
	dave, trustees, carol := people[0], people[1:4], people[4]
	for _, u := range people {
		u.types("dockchain author reader-key", 0)
	}
	dave.Publish("app:1.0", fixture.TinyImage(5010))
	for i := range 3 {
		dave.awaits(fmt.Sprintf(`echo '{"n":"secret %d"}' | dockchain attest me/app:1.0 --predicate - --type a:b --trustees a,b,c --need 2`, i), 0, "signed")
	}
	for _, u := range trustees {
		u.awaits("ls $DOCKCHAIN_HOME/sealed | wc -l", 0, "3") // unasked, and without the image
	}
	author := dave.id()
	dave.Stop()
	for i, first := range trustees {
		second, entry := trustees[(i+1)%3], fmt.Sprint("dave ", 3+i)
		first.types("dockchain open "+entry, 4, "2 are needed, and you have the part of me")
		first.types("dockchain disclose "+entry+" --to carol --yes", 0, "With the parts of 2 trustees, carol can read", "a trustee's part")
		carol.awaits("dockchain open "+entry, 4, "too few trustees have disclosed it to you: 2 are needed, and you have the part of "+"abc"[i:i+1]+",")
		if i == 0 { // the second one gives garbage first
			forged := fmt.Sprintf(`{"author":%q,"entry":3,"part":true,"secret":"AAAAAAAAAAAAAAAAAAAAAA=="}`, author)
			sayRaw(t, second.Node, fmt.Sprintf("dockchain sealed %s/3", author), "disclosure/v1", forged)
			carol.awaits("dockchain open "+entry, 4, "the part from b is wrong")
		}
		second.types("dockchain disclose "+entry+" --to carol --yes", 0)
		carol.awaits("dockchain open "+entry, 0, fmt.Sprint("secret ", i))
		trustees[(i+2)%3].types("dockchain open "+entry, 4)
	}

	// Carol says in her own log what dave said, and asks the trustees for "her" document.
	e, err := fixture.APIOf(carol.Node).LogEntry(t.Context(), "dave", 3)
	if err != nil {
		t.Fatal(err)
	}
	copied := sayRaw(t, carol.Node, "an image", "sealed/v1", predicateIn(t, e))
	trustees[0].awaits(fmt.Sprint("dockchain disclose --to all --yes carol ", copied), 4, "belongs to something else")
}

// After a host is destroyed, two trustees and the node with its journal copy can prove what ran, but only for the days
// that they disclose.
func TestSealedJournal(t *testing.T) {
	t.Parallel()
	var copyTo, trustees []string
	clock := &dateLab{t: t}
	clock.pass(-3 * time.Hour) // the keeper's, until the host is gone
	net := testnet.New(t, 5).Configure(func(i int, cfg *node.Config) {
		if i == 1 {
			cfg.Now = clock.now
		}
		if i == 0 {
			cfg.JournalCopy, cfg.JournalTrustees = copyTo, trustees
		}
	}).Start().Connect().AwaitPeers(4)
	people := acquainted(t, net, "web", "keeper", "a", "b", "carol")
	web, keeper, a, b, carol := people[0], people[1], people[2], people[3], people[4]
	today := time.Now().UTC().Truncate(24 * time.Hour)
	day := func(ago int) string { return today.AddDate(0, 0, -ago).Format(time.RFC3339) }
	stretch := " --since " + day(4) + " --until " + day(2)
	ran := func(name string, ago, times int) {
		t.Helper()
		var list []runs.Event
		for i := range times {
			list = append(list, runs.Event{At: today.AddDate(0, 0, -ago).Add(time.Hour + time.Duration(i)*time.Second), Kind: runs.Container, Action: "start", Name: name})
		}
		if err := web.Primary().Journal.Append(t.Context(), list); err != nil {
			t.Fatal(err)
		}
	}
	ran("while-plain", 6, 3)
	copyTo = []string{keeper.Addr()}
	web.Restart()
	keeper.awaits("dockchain journal --all", 0, "while-plain")

	trustees = []string{"a,b", "keeper"}
	web.Restart()
	ran("shut-before", 5, 300)
	ran("incident-one", 4, 300)
	ran("shut-by-a-wrong-clock", 9, 1)
	ran("incident-two", 3, 2)
	ran("shut-after", 2, 1)
	web.awaits("dockchain doctor | grep -A3 readers", 0, "must first run dockchain author reader-key")
	for _, u := range people[1:] {
		u.types("dockchain author reader-key", 0)
	}
	web.awaits("dockchain doctor | grep -c readers", 1, "0")
	web.Restart() // it would try again by itself within a minute
	keeper.awaits("dockchain journal --all", 0, "not shown: 604 entries of web")
	web.types("dockchain journal prove"+stretch+" > proof && dockchain journal verify proof", 0, "incident-two", "entries 303 to 605", "does not show 1 entry between them")
	web.types("sed 's/\"first\":303/\"first\":302/' proof | dockchain journal verify -", 12)
	web.Stop()
	clock.pass(3 * time.Hour)
	keeper.Restart().Connect(a.Node)

	a.types("dockchain disclose --journal web --to keeper --yes --since 2099-01-01", 2, "must start in the past")
	carol.types("dockchain disclose --journal web --to keeper --yes"+stretch, 4, "not a trustee")
	a.types("dockchain disclose --journal web --to carol --yes"+stretch, 0, "With the parts of 2 trustees, carol can read the journal of web from "+day(4)+" to "+day(2))
	keeper.types("dockchain journal prove --host web"+stretch+" > "+carol.dir+"/proof", 0, "stays sealed in the proof")
	keeper.types("dockchain journal prove --host web --since "+day(6)+" > proof", 0, "copied unsealed")
	carol.awaits("dockchain journal verify proof", 0, "302 entries cannot be read: it is sealed: too few trustees")
	b.types("dockchain disclose --journal web --to carol --yes"+stretch, 0)
	carol.awaits("dockchain journal verify proof", 0, "incident-two")
	keeper.types("dockchain journal --all", 0, "while-plain", "not shown: 604 entries")

	b.types("dockchain disclose --journal web --to keeper --yes"+stretch, 0) // the keeper has a part himself
	keeper.awaits("dockchain journal --all -n 1000", 0, "not shown: 302 entries")
	keeper.types("dockchain journal --all --container incident-two"+stretch+" | wc -l", 0, "3")
	out := keeper.types("dockchain journal prove --host web --since "+day(20)+" > proof && dockchain journal verify proof --home nobody", 0,
		"missing: nothing is known here of "+day(20)[:10]+" 00:00 to ", "is plain text in the proof", "while-plain", "incident-one", "302 entries cannot be read")
	if n := strings.Count(out, "missing: "); n != 2 {
		t.Errorf("%d times are missing, want those before the copy and after the host", n)
	}
	if strings.Contains(out, "shut-") || onDisk(t, keeper.Node, "shut-") || onDisk(t, keeper.Node, "incident-") || !onDisk(t, keeper.Node, "while-plain") {
		t.Errorf("a day that was not opened can be read, or one that was is on the disk:\n%.2000s", out)
	}
	keeper.types("dockchain journal prove --host web --since "+day(30)+" --until "+day(29), 10, "nothing is known here of")
}

func TestEncryptedImage(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	sandbox.StartDocker(t)
	alice := userOf(t, testnet.New(t, 1).Start().Node(0))
	name := alice.Addresses().Registry + "/me/secret:1"
	alice.types("openssl genrsa -out key 2048 && openssl rsa -in key -pubout -out pub && skopeo copy --dest-tls-verify=false --encryption-key jwe:pub oci:"+
		builtAt(t, 1, testnet.Image{}, "app=1").Dir+" docker://"+name, 0)
	alice.types("docker pull "+name, 1, "this image is encrypted", "skopeo copy --decryption-key")
	alice.types("skopeo copy --src-tls-verify=false --decryption-key key docker://"+name+" oci:plain", 0)
}

// sayRaw has an author sign an attestation that no command would make.
func sayRaw(t *testing.T, n *testnet.Node, subject, kind, predicate string) uint64 {
	t.Helper()
	a := &ledger.Attest{Name: "raw", Subject: digest.FromString(subject), PredicateType: "https://github.com/dockchains/dockchain/" + kind, Predicate: []byte(predicate)}
	said, err := n.Primary().Signer.AppendStatement(t.Context(), a, api.Way{}, func() (uint64, bool, error) { return 0, false, nil })
	if err != nil {
		t.Fatal(err)
	}
	return said.Entry
}

func predicateIn(t *testing.T, e api.LogEntry) string {
	t.Helper()
	var s struct{ Predicate struct{ Predicate string } }
	if err := json.Unmarshal(e.Statement, &s); err != nil {
		t.Fatal(err)
	}
	return s.Predicate.Predicate
}
