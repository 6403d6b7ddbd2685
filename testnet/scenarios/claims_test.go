package scenarios

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// A verified domain names an author's images for as long as both the claim and its proof exist.
//
// It runs in real time, because it checks what commands print, and they are processes.
func TestDomainNamesImages(t *testing.T) {
	t.Parallel()
	l := fixture.NewClaimLab(t)
	pub := l.Alice.Publish("app:1", fixture.TinyImage(4501))
	l.NoBackgroundChecks.Store(true)
	l.Bob.Restart().Connect(l.Alice)
	l.Prove(l.Alice, "alice.example")
	asked := len(l.Web.Asked(""))
	l.WantSearchName("app", pub.Author+"/app:1")
	l.WantOutput("show alice.example/app:1", "another registry")
	l.WantOutput("verify "+pub.Author+"/app:1", "accepted")
	if got := l.Web.Asked("")[asked:]; len(got) > 0 {
		t.Errorf("looking at an image asks %q", got)
	}

	l.NoBackgroundChecks.Store(false)
	l.Bob.Restart().Connect(l.Alice)
	testnet.Await(t, "the first check", func() bool { l.ClockOffset.Store(int64(time.Hour + time.Second)); return l.CheckCount("named") > 0 })
	if f := l.WantSearchName("app", "alice.example/app:1"); f.Author != pub.Author || f.Signer != "stranger" {
		t.Errorf("bob finds %+v", f)
	}
	names := "alice.example names this author (checked " + time.Now().Add(time.Hour).UTC().Format("2006-")
	l.WantOutput("show Alice.Example/app:1", names)
	l.WantOutput("verify alice.example/app:1", names, pub.Author, "nobody")
	l.WantOutput("author show alice.example", names, pub.Author)
	l.WantOutput("pin --follow alice.example/app", "alice.example/app")
	l.WantFetch("alice.example/app:1", pub.Digest)

	// A backup includes the claim and its check results.
	dir := t.TempDir()
	restored := tool.Client{T: t, Path: fixture.Program(t), Env: []string{"DOCKCHAIN_HOME=" + testnet.Home(t), "DOCKCHAIN_PASSPHRASE=correct horse battery staple"}}
	restored.Must("backup", dir+"/backup", "--home", l.Bob.Home())
	restored.Must("restore", dir+"/backup")
	fixture.WantWords(t, "search in restored data", restored.Must("search", "app"), "alice.example/app:1")

	l.Web.Handle("alice.example"+fixture.WellKnown, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	l.AdvanceClock(29*fixture.Day, "away")
	l.Bob.Restart().Connect(l.Alice)
	if f := l.WantSearchName("app", "alice.example/app:1"); time.Until(f.Names[0].Checked) > fixture.Day {
		t.Errorf("the last check was on %s", f.Names[0].Checked)
	}
	l.AdvanceClock(2*fixture.Day, "away")
	l.WantSearchName("app", pub.Author+"/app:1")
	l.WantFetchError("alice.example/app:1", "cannot read https://alice.example"+fixture.WellKnown)

	l.Web.Put("alice.example"+fixture.WellKnown, pub.Author)
	l.AdvanceClock(8*fixture.Day, "named")
	l.WantSearchName("app", "alice.example/app:1")
	l.Web.Handle("alice.example"+fixture.WellKnown, nil)
	l.AdvanceClock(8*fixture.Day, "nobody")
	l.WantSearchName("app", pub.Author+"/app:1")
	l.WantFetchError("alice.example/app:1", "answers 404")

	l.Web.Put("alice.example"+fixture.WellKnown, pub.Author)
	l.AdvanceClock(8*fixture.Day, "named")
	ended, err := fixture.APIOf(l.Alice).EndClaim(t.Context(), api.ClaimRequest{Name: "alice.example"})
	if err != nil {
		t.Fatal(err)
	}
	l.AwaitApplied(ended)
	l.WantSearchName("app", pub.Author+"/app:1")
	l.WantOutput("pin ls", "follows "+pub.Author+"/app")
}

// The next owner of a domain gets neither the name nor the trust, until the user says so.
//
// It runs in real time, because it checks what commands print, and they are processes.
func TestThreatSoldDomain(t *testing.T) {
	t.Parallel()
	l := fixture.NewClaimLab(t)
	old, next := l.Alice.Publish("app:1", fixture.TinyImage(4503)), l.Carol.Publish("app:1", fixture.TinyImage(4504))
	l.Prove(l.Alice, "alice.example")
	l.WantFetch("alice.example/app:1", old.Digest)
	l.Prove(l.Carol, "alice.example")
	l.AdvanceClock(8*fixture.Day, "changed")
	l.Bob.Restart().Connect(l.Carol)
	l.WantFetchError("alice.example/app:1", "changed hands")
	if found := l.Bob.Search("app"); slices.ContainsFunc(found, func(f api.Found) bool { return len(f.Names) > 0 || !strings.HasPrefix(f.Ref, f.Author) }) {
		t.Errorf("bob finds %+v", found)
	}
	l.WantOutput("status", "alice.example now names another author, so it means nobody")
	l.WantOutput("doctor", old.Author, next.Author, "dockchain alias add alice.example")
	l.WantOutput("trust add alice.example", "changed hands")
	l.WantOutput("alias add alice.example", next.Author)
	l.WantFetch("alice.example/app:1", next.Digest)

	l.WantOutput("trust add alice.example", next.Author)
	l.Web.Put("alice.example"+fixture.WellKnown, old.Author)
	l.AdvanceClock(8*fixture.Day, "changed")
	l.WantFetch("alice.example/app:1", next.Digest)
	l.WantOutput("status", "here it still means the earlier one")
	l.WantOutput("alias add alice.example", "in dockchain trust")
	l.WantOutput("alias add alice.example " + next.Author)
	if out := l.WantOutput("status"); strings.Contains(out, "another author") {
		t.Errorf("after the decision, status says\n%s", out)
	}
}

// An attacker gains nothing by claiming a famous domain, a look-alike of a friend's, or the domain of a registry.
//
// It runs in real time, because it checks what commands print, and they are processes.
func TestThreatBorrowedName(t *testing.T) {
	t.Parallel()
	l := fixture.NewClaimLab(t)
	pub := l.Carol.Publish("app:1", fixture.TinyImage(4505))
	l.Prove(l.Alice, "alice.example")
	if c := l.Claim(l.Carol, "alice.example"); c.Claim.Holds || !strings.Contains(c.Claim.Problem, "somebody else") {
		t.Errorf("the claim is %+v", c.Claim)
	}
	l.WantOutput("trust add alice.example", fixture.AuthorID(t, l.Alice))
	l.Claim(l.Carol, "famous.example")
	l.AdvanceClock(time.Hour, "nobody")
	if f := l.WantSearchName("app", pub.Author+"/app:1"); len(f.Names) > 0 {
		t.Errorf("the stranger is %+v", f.Names)
	}
	if _, err := l.Fetch("famous.example/app:1"); err == nil {
		t.Error("the famous domain names the stranger's image")
	}

	l.Web.Put("registry.example/v2/", "{}")
	for _, domain := range []string{"a1ice.example", "registry.example", "\u0430lice.example"} {
		l.Prove(l.Carol, strings.Replace(domain, "\u0430lice", "xn--lice-43d", 1))
		l.AdvanceClock(time.Hour, "named")
		if domain == "registry.example" {
			l.WantSearchName("app", pub.Author+"/app:1")
		}
	}
	l.WantOutput("search app", "xn--lice-43d.example/app:1", "a1ice.example looks like alice.example")
	l.WantOutput("show \u0430lice.example/app:1", "registry.example names this author", "it looks like alice.example")
	l.WantOutput("alias add registry.example", "images of the registry")
	if _, err := l.Fetch("registry.example/app:1"); !errors.Is(err, api.ErrNotFound) || !slices.Contains(l.Web.Asked("registry.example"), "GET /v2/app/manifests/1") {
		t.Errorf("fetching from the registry: %v; it was asked %q", err, l.Web.Asked("registry.example"))
	}
}

// A claim is an ordinary log entry: it can be proposed and voided.
func TestClaimIsAnEntry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := fixture.NewClaimLab(t)
		ctx, alice := t.Context(), fixture.APIOf(l.Alice)
		pub := l.Alice.Publish("app:1", fixture.TinyImage(4506))
		l.Web.Put("alice.example"+fixture.WellKnown, pub.Author)
		proposed, err := alice.Claim(ctx, api.ClaimRequest{Name: "alice.example", Way: api.Way{Propose: true}})
		if all, _ := alice.Claims(ctx); err != nil || len(all) > 0 {
			t.Fatalf("after a proposal alice claims %+v, %v", all, err)
		}
		said, err := alice.AppendProposal(ctx, proposed.Proposal)
		if err != nil {
			t.Fatal(err)
		}
		l.AwaitApplied(said)
		l.AdvanceClock(time.Hour, "named")
		l.WantSearchName("app", "alice.example/app:1")

		if _, err := alice.RecoverKeys(ctx, api.RecoverRequest{VoidFrom: &said.Entry}); err != nil {
			t.Fatal(err)
		}
		testnet.Await(t, "the claim to be void", func() bool { return l.Bob.Search("app")[0].Ref == pub.Author+"/app:1" })
		if again := l.Claim(l.Alice, "alice.example"); again.Existed {
			t.Errorf("the claim is %+v", again)
		}
		if _, err := alice.RetireAuthor(ctx); err != nil {
			t.Fatal(err)
		}
		l.WantSearchName("app", "alice.example/app:1")
		if _, err := alice.Claim(ctx, api.ClaimRequest{Name: "other.example"}); !errors.Is(err, ledger.ErrRetired) {
			t.Errorf("a retired author claims: %v", err)
		}
	})
}
