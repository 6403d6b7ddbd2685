package overview

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Values of health.CacheProblem.State.
const stateFail, stateWarn = health.Fail, health.Warn

type problemList []health.CacheProblem

// add adds those of found that are not nil.
func (l *problemList) add(check string, found ...*health.Problem) {
	*l = health.Append(*l, check, found...)
}

// nodeState is what a node knows about its own health.
type nodeState struct {
	status       api.Status
	disk         *filesys.Space // nil if it is unknown
	isFull       bool
	certificates map[string]*x509.Certificate
	policyErr    error
	registries   []tags.RegistryContact
	failures     []transfers.Failure
	unchecked    []string
	now          time.Time
}

func (n nodeState) problems() (all problemList) {
	s := n.status
	if s.Storage != nil {
		all.add("disk", n.diskProblem())
		all.add("pins", pinProblem(s.Storage.Pins))
	}
	for _, setting := range slices.Sorted(maps.Keys(n.certificates)) {
		all.add("certificate", health.Certificate(setting, n.certificates[setting], n.now))
	}
	if n.policyErr != nil {
		all.add("trust", &health.Problem{
			Text:   "trust.toml cannot be loaded, so pulls may be refused",
			Fix:    "correct the line that dockchain trust names",
			Failed: true,
		})
	}
	return append(all, n.registryProblems()...)
}

// diskProblem returns only the most basic problem, because a full disk has several symptoms.
func (n nodeState) diskProblem() *health.Problem {
	s := n.status.Storage
	var space *health.Problem
	if n.disk != nil {
		free := min(n.disk.Free, uint64(s.Free)) // blobs may have their own disk
		space = health.Disk(n.status.Home, free, n.disk.Files, s.KeepFree)
	}
	if s.Fault != "" && (space == nil || !space.Failed) {
		return &health.Problem{
			Text:   "the node cannot write to its disk",
			Cause:  s.Fault,
			Fix:    "run dockchain doctor, which checks the permissions and the file system",
			Failed: true,
		}
	}
	if p := cmp.Or(space, health.Storage(s.Used, s.Quota, s.Free, s.KeepFree)); p != nil || !n.isFull {
		return p
	}
	if s.Containerd != nil && s.Containerd.Discards {
		return &health.Problem{
			Text: "some images do not fit, and containerd discards their layers, so this machine cannot share them",
			Cause: fmt.Sprintf("%s are free above storage.keep_free, and containerd's own files come first",
				units.Bytes(max(s.Free-s.KeepFree, 0))),
			Fix: "enlarge the disk or storage.quota, or turn off containerd's discard_unpacked_layers",
		}
	}
	return &health.Problem{
		Text:  "some images do not fit, so they are passed on without being cached",
		Cause: "they need more space than the node can free; pinned and published images always stay",
		Fix:   "use dockchain unpin, free disk space, or raise the quota: dockchain config set storage.quota SIZE",
	}
}

func pinProblem(pins []api.Pin) *health.Problem {
	if !slices.ContainsFunc(pins, func(p api.Pin) bool { return !p.Whole }) {
		return nil
	}
	return &health.Problem{
		Text:  "pinned images are incomplete",
		Cause: "the node has not been able to download their missing files yet",
		Fix:   "find them with dockchain pin ls, and pin them again to see the error",
	}
}

// sharedChecks are the checks whose problems other members may see. The others name containers, releases or networks.
var sharedChecks = []string{
	"certificate", "containerd", "content", "disk", "guests", "keeper", "pins", "pulls", "rate limit", "site", "store",
	"trust", "unchecked", "upstream",
}

func sharedProblems(all []health.CacheProblem) []health.CacheProblem {
	isPrivate := func(p health.CacheProblem) bool { return !slices.Contains(sharedChecks, p.Check) }
	return firstN(slices.DeleteFunc(slices.Clone(all), isPrivate), maxProblems)
}

// memberProblem describes a member that sent no report. One that announced its shutdown is no problem.
func memberProblem(m api.SiteMember) *health.Problem {
	switch m.Reason {
	case site.ReasonLeft:
		return nil
	case site.ReasonUnsupported:
		return &health.Problem{
			Text:  "the figures of some members are left out",
			Cause: "they run an older version, or cannot read their data",
			Fix:   "upgrade dockchain there, and run dockchain doctor",
		}
	}
	return &health.Problem{
		Text:  "not all members answer",
		Cause: "their machines or nodes are down, or the network is interrupted",
		Fix:   "start them, or run dockchain doctor there",
	}
}
