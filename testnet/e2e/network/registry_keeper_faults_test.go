//go:build e2e

package network

// Each signing command meets each fault of its registry, every time in a new lab. After "Kept by", a stranger gets what
// the command has signed. After a failure, the hint works when it is typed. testnet/access does the same for readers.

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A signingCommand is a command in a certain situation.
type signingCommand struct {
	name    string
	prepare func(*testing.T) *signingTrial
}

// A signingTrial is a command that is ready to run.
type signingTrial struct {
	*keeperLab
	line      string
	namespace string          // the keeper after the command
	earlier   *testnet.Layout // the release app:1; nil before her first claim
	oldLink   string          // a link of app:1 that names her former keeper; may be ""
	check     func(hostUser)  // what a stranger must get besides her log and app:1; may be nil
	isRepair  bool            // it signs nothing, so it need not say "Kept by"
}

var signingCommands = []signingCommand{
	{"first-claim", func(t *testing.T) *signingTrial {
		l := newUnclaimedLab(t)
		l.alice.setKeeper(keeperNamespace)
		return &signingTrial{keeperLab: l, line: claimLine, namespace: keeperNamespace}
	}},
	{"claim", func(t *testing.T) *signingTrial {
		s, _ := newSigningTrial(t, claimLine)
		s.alice.types("dockchain author rotate --yes --keeper none", 0) // so that the registry is behind
		s.isRepair = true
		return s
	}},
	{"publish", func(t *testing.T) *signingTrial {
		img := fixture.TinyImage(18102).Lay(t)
		s, _ := newSigningTrial(t, publishLine(img, "2"))
		s.write("README.md", "# The teapot\n")
		s.line += " --readme " + filepath.Join(s.dir, "README.md")
		s.check = func(u hostUser) {
			u.gets("alice/app:2", img)
			u.types("dockchain show alice/app:2 --readme", 0, "The teapot")
		}
		return s
	}},
	{"attest", func(t *testing.T) *signingTrial {
		s, _ := newSigningTrial(t, "dockchain attest me/app:1 --yes --type https://example.org/audit")
		s.write("audit.json", `{"passed":true}`)
		s.line += " --predicate " + filepath.Join(s.dir, "audit.json")
		s.check = func(u hostUser) { u.types("dockchain ledger log alice -o json", 0, "example.org/audit") }
		return s
	}},
	{"revoke", func(t *testing.T) *signingTrial {
		s, _ := newSigningTrial(t, "dockchain revoke me/app:2 --yes --reason leaks")
		s.alice.publishKept(fixture.TinyImage(18102).Lay(t), "2")
		s.check = func(u hostUser) { u.types("dockchain fetch alice/app:2", 12, "leaks") }
		return s
	}},
	{"rotate", func(t *testing.T) *signingTrial {
		s, _ := newSigningTrial(t, "dockchain author rotate --yes")
		return s
	}},
	{"move", func(t *testing.T) *signingTrial {
		s, link := newSigningTrial(t, "dockchain author claim "+nextNamespace)
		s.alice.setKeeper(nextNamespace)
		s.namespace, s.oldLink = nextNamespace, link
		return s
	}},
}

// newSigningTrial returns a trial in which the registry keeps app:1, and the link of that release.
func newSigningTrial(t *testing.T, line string) (_ *signingTrial, link string) {
	t.Helper()
	l, img := newKeptLab(t), fixture.TinyImage(18101).Lay(t)
	link = l.alice.publishKept(img, "1")
	return &signingTrial{keeperLab: l, line: line, namespace: keeperNamespace, earlier: img}, link
}

// newKeptLab returns a lab in which the namespace is her keeper.
func newKeptLab(t *testing.T) *keeperLab {
	t.Helper()
	l := newUnclaimedLab(t)
	l.alice.setKeeper(keeperNamespace)
	l.alice.types(claimLine, 0)
	return l
}

// retryPattern matches a hint to type the same command again.
var retryPattern = regexp.MustCompile(`try again|repeat the command`)

// A passingFault hits one request.
type passingFault struct {
	name      string
	fault     registryFault
	isRetried bool // the command must succeed in spite of it
}

// A brokenRequest is one case of a command.
type brokenRequest struct {
	nth int
	passingFault
}

// A command runs undisturbed, and then again for each of its requests and each fault. The subtests are named
// COMMAND/REQUEST,FAULT. Some requests are parallel, so a number does not always mean the same one.
func TestSigningRequestFailsOnce(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	faults := []passingFault{{"429", limiting, true}, {"502", failing, true}, {"cut", cutting, false}}
	if testenv.Nightly() { // a stall takes real time
		faults = append(faults, passingFault{"stall", stalling, false})
	}
	for _, command := range testenv.Sample(t, signingCommands, 4) {
		t.Run(command.name, func(t *testing.T) {
			t.Parallel()
			var cases []brokenRequest
			for i := range command.countRequests(t) {
				for _, f := range faults {
					cases = append(cases, brokenRequest{i + 1, f})
				}
			}
			for _, c := range testenv.Sample(t, cases, 1) {
				t.Run(fmt.Sprintf("%02d,%s", c.nth, c.name), func(t *testing.T) {
					t.Parallel()
					c.run(command.prepare(t))
				})
			}
		})
	}
}

func (c signingCommand) countRequests(t *testing.T) int {
	s := c.prepare(t)
	s.registry.takeRequests()
	if _, code := s.attempt(); code != 0 {
		t.Fatal("the command fails without a fault")
	}
	requests := s.registry.countRequests()
	t.Logf("undisturbed, it sends %d requests", requests)
	return requests
}

func (c brokenRequest) run(s *signingTrial) {
	s.registry.schedule(c.fault, c.nth-1, 1, nil)
	out, code := s.attempt()
	s.registry.heal()
	hit := s.registry.lastHit()
	s.t.Logf("the registry %s at %q", c.fault, hit)
	if code != 0 && (c.isRetried || hit == "") {
		s.t.Errorf("the command fails after one %s at %q", c.name, hit)
	}
	if code != 0 && retryPattern.MatchString(hintOf(out)) {
		out, code = s.attempt()
		if code != 0 {
			s.t.Fatal("the hint says to try again, but that fails")
		}
	}
	s.checkKept(s.followHint(out, code))
}

// A lastingFault stays while the command runs, and while she follows its hint.
type lastingFault struct {
	name         string
	begin        func(*signingTrial)
	needsRelease bool // it cannot happen before her first claim
	isRetried    bool // the command must succeed in spite of it
	stopsReaders bool // it ends before the stranger reads
}

var lastingFaults = []lastingFault{
	{name: "deleted-log", needsRelease: true, begin: func(s *signingTrial) { s.registry.untag("log") }},
	{name: "deleted-proof", needsRelease: true, begin: func(s *signingTrial) { s.registry.untag("author") }},
	{name: "deleted-release", needsRelease: true, isRetried: true, begin: func(s *signingTrial) {
		s.registry.deleteRelease(s.earlier)
	}},
	{name: "deleted-repository", begin: func(s *signingTrial) { s.registry.deleteRepository() }},
	{name: "one-a-second", isRetried: true, stopsReaders: true, begin: func(s *signingTrial) {
		s.registry.impose(onePullASecond())
	}},
	{name: "spent-limit", isRetried: true, begin: func(s *signingTrial) { s.registry.impose(spentLimit) }},
}

// The subtests are named FAULT/COMMAND.
func TestSigningUnderLastingFault(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	for _, f := range lastingFaults {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			commands := slices.DeleteFunc(slices.Clone(signingCommands), func(c signingCommand) bool {
				return f.needsRelease && c.name == "first-claim"
			})
			for _, command := range testenv.Sample(t, commands, 1) {
				t.Run(command.name, func(t *testing.T) {
					t.Parallel()
					f.run(command.prepare(t))
				})
			}
		})
	}
}

func (f lastingFault) run(s *signingTrial) {
	f.begin(s)
	out, code := s.attempt()
	if code != 0 && f.isRetried {
		s.t.Fatal("the command fails")
	}
	out = s.followHint(out, code)
	if f.stopsReaders {
		s.registry.heal()
	}
	s.checkKept(out)
}

// attempt types the command, and checks that its words agree with its exit code and her log.
func (s *signingTrial) attempt() (out string, code int) {
	s.t.Helper()
	before := s.alice.ownLog()
	out, code = s.alice.run(s.line, nil)
	if code < 0 {
		s.t.Fatal("the command hangs")
	}
	saysKept := strings.Contains(out, "Kept by "+s.namespace+".")
	if saysKept && code != 0 {
		s.t.Errorf(`the command says "Kept by", but ends with %d`, code)
	}
	if !saysKept && code == 0 && !s.isRepair {
		s.t.Error(`the command succeeds without "Kept by"`)
	}
	if strings.Contains(strings.ToLower(out), "nothing was signed") && s.alice.ownLog().Root != before.Root {
		s.t.Error("the command says that nothing was signed, but her log has changed")
	}
	return out, code
}

func hintOf(out string) string {
	_, hint, _ := strings.Cut(out, "hint: ")
	return hint
}

// followHint types the command that a failure names, and repeats hers unless it has signed. It returns the last output.
func (s *signingTrial) followHint(out string, code int) string {
	s.t.Helper()
	if code == 0 {
		return out
	}
	remedy := claimPattern.FindString(hintOf(out))
	if remedy == "" {
		s.t.Fatal("the failure has no hint that she can follow")
	}
	if strings.HasSuffix(remedy, "--end") {
		s.oldLink = "" // it needs a peer now
	}
	isSigned := code == 3
	out, code = s.alice.run(remedy, nil)
	if code != 0 {
		s.t.Fatal("the hint fails")
	}
	if isSigned {
		return out
	}
	out, code = s.attempt()
	if code != 0 {
		s.t.Fatal("the command fails again after its hint")
	}
	return out
}

// checkKept checks what strangers get after the command has succeeded with the output out.
func (s *signingTrial) checkKept(out string) {
	s.t.Helper()
	s.alice.restoreLacking(out)
	u := s.stranger(s.namespace, s.alice)
	if s.check != nil {
		s.check(u)
	}
	if s.earlier != nil {
		u.gets("alice/app:1", s.earlier)
	}
	if s.oldLink != "" {
		s.user().gets(s.oldLink, s.earlier)
	}
}
