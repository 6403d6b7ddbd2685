//go:build e2e

package clients

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

var stickSeeds = flag.Int("stick-seeds", 0,
	"number of seeds of TestStickCarriesLists (default 2, or 100 with DOCKCHAIN_NIGHTLY=1)")

// Each line of a random list gives the same digest and signatures inside the site as outside, and the site gets no other
// tag. A second stick then moves some tags. To repeat one seed:
//
//	go test -tags e2e ./testnet/e2e/clients -run 'TestStickCarriesLists/sid/^17$' -stick-seeds 17
func TestStickCarriesLists(t *testing.T) {
	t.Parallel()
	dirs, isInside := sandbox.EnterWith(t, sandbox.Sid, func() []string {
		seeds, dir := 2, t.TempDir()
		if os.Getenv("DOCKCHAIN_NIGHTLY") == "1" {
			seeds = 100
		}
		// The sandbox gets none of this package's flags.
		writeStickFile(t, filepath.Join(dir, "seeds"), []byte(strconv.Itoa(cmp.Or(*stickSeeds, seeds))))
		return []string{dir, filepath.Dir(fixture.Program(t))}
	})
	if !isInside {
		return
	}
	seeds, err := strconv.Atoi(string(readStickFile(t, filepath.Join(dirs[0], "seeds"))))
	if err != nil {
		t.Fatal(err)
	}
	for seed := 1; seed <= seeds; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			j := newJourney(newStickLabWith(t, dirs[1]), seed)
			first := j.carry("first", "")
			if t.Failed() {
				return
			}
			j.carry("second", pickOne(j.rand, "", "--since "+first))
		})
	}
}

func pickOne[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// A stickTag is a tag in a repository.
type stickTag struct {
	repo stickRepo
	name string
}

// A listLine names an image by its tag, its digest, or both.
type listLine struct {
	image       *content
	tag         string
	hasDigest   bool
	neverPulled bool
	isShort     bool // without docker.io/library/
}

func (line listLine) String() string {
	name := string(line.image.repo)
	if line.isShort {
		name = strings.TrimPrefix(name, "docker.io/library/")
	}
	if line.tag != "" {
		name += ":" + line.tag
	}
	if line.hasDigest {
		name += "@" + line.image.Digest.String()
	}
	return name
}

// A journeyRepo is a repository with all the versions that it has had.
type journeyRepo struct {
	name     stickRepo
	kind     contentKind
	copyOf   *journeyRepo // if set, it has the same digests as that repository, with signatures of its own
	versions []*content
}

// A journey carries random lists into one site, and tracks what the site must have.
type journey struct {
	*stickLab
	rand   *rand.Rand
	format listFormat
	arch   string // of the site
	repos  []*journeyRepo

	tags     map[stickTag]*content
	named    map[digest.Digest]bool // by any line so far
	untagged map[digest.Digest]bool // by a line that gave it no tag
	replaced map[digest.Digest]bool // a tag has moved away from it
	labelled []*content             // named by TAG@DIGEST since the last stick with --since
}

func newJourney(l *stickLab, seed int) *journey {
	j := &journey{
		stickLab: l,
		rand:     rand.New(rand.NewPCG(uint64(seed), 0)),
		format:   listFormats[seed%len(listFormats)],
		tags:     map[stickTag]*content{},
		named:    map[digest.Digest]bool{},
		untagged: map[digest.Digest]bool{},
		replaced: map[digest.Digest]bool{},
	}
	j.arch = pickOne(j.rand, runtime.GOARCH, runtime.GOARCH, foreignArch)
	for _, kind := range contentKinds {
		org := pickOne(j.rand, "quay.io/org/", "quay.io/"+referrersOrg+"/", "docker.io/library/")
		j.repos = append(j.repos, &journeyRepo{name: stickRepo(org + string(kind)), kind: kind})
	}
	j.repos = append(j.repos, &journeyRepo{name: "quay.io/org/copy", copyOf: pickOne(j.rand, j.repos...)})
	return j
}

// carry writes a random list to a new stick, imports that, and checks the site. It returns the stick's path.
func (j *journey) carry(name, flags string) string {
	var lines []listLine
	for i, repo := range j.repos {
		isLeftOut := i > 0 && len(repo.versions) > 0 && j.rand.IntN(5) == 0
		if !isLeftOut {
			lines = append(lines, j.randomLines(repo)...)
		}
	}
	j.rand.Shuffle(len(lines), func(a, b int) { lines[a], lines[b] = lines[b], lines[a] })
	text, unexported := j.format.write(j, lines)
	file := name + j.format.extension
	writeStickFile(j.t, filepath.Join(j.dir, file), []byte(text))

	kind := pickOne(j.rand, "oci:", "oci-archive:")
	if j.arch != runtime.GOARCH {
		flags += " --platform linux/" + j.arch
	}
	export := fmt.Sprintf("dockchain fetch --file %s --with-signatures --export %s%s %s", file, kind, name, flags)
	exported, code := j.try(j.office, export)
	wantCode := 0
	if unexported != "" {
		wantCode = 3
	}
	if code != wantCode {
		j.t.Errorf("the %s export exits with %d, want %d", name, code, wantCode)
	}
	if !strings.Contains(exported, unexported) {
		j.t.Errorf("the %s export does not name %s, want it reported as never pulled", name, unexported)
	}
	imported, code := j.try(j.ship, "dockchain pin "+kind+name)
	if code != 0 {
		j.t.Errorf("the %s import exits with %d, want 0", name, code)
	}
	if strings.Contains(flags, "--since") {
		j.labelled = nil
	}
	j.record(lines)
	j.checkPulls(lines)
	j.checkPins(lines)
	j.t.Cleanup(func() {
		if j.t.Failed() {
			j.t.Logf("%s:\n%s\n$ %s\n%s\n$ dockchain pin\n%s", file, text, export, withoutProgress(exported), withoutProgress(imported))
		}
	})
	return name
}

// randomLines pushes new versions to repo, moves its tags, and returns lines that name some of its versions.
func (j *journey) randomLines(repo *journeyRepo) (lines []listLine) {
	j.pushVersions(repo)
	current := map[string]*content{}
	for _, tag := range []string{"1", "stable"} {
		current[tag] = pickOne(j.rand, repo.versions...)
		j.tag(current[tag], tag)
	}
	for range 1 + j.rand.IntN(4) {
		line := listLine{image: pickOne(j.rand, repo.versions...), tag: pickOne(j.rand, "1", "1", "1", "stable"), hasDigest: true}
		switch j.rand.IntN(6) {
		case 0, 1:
			line.image, line.hasDigest = current[line.tag], false
		case 2:
			line.tag = ""
		}
		line.neverPulled = j.rand.IntN(5) == 0
		needsHost := line.neverPulled && !line.hasDigest
		line.isShort = !needsHost && j.rand.IntN(2) == 0
		lines = append(lines, line)
	}
	return lines
}

func (j *journey) pushVersions(repo *journeyRepo) {
	if repo.copyOf != nil {
		for _, c := range repo.copyOf.versions[len(repo.versions):] {
			repo.versions = append(repo.versions, j.signRandomly(j.pushCopy(repo.name, c)))
		}
		return
	}
	for range 2 {
		repo.versions = append(repo.versions, j.signRandomly(j.pushKind(repo.name, repo.kind, j.arch)))
	}
}

// signRandomly may attach signatures to root, and to a manifest in it. It returns root.
func (j *journey) signRandomly(root *content) *content {
	subjects := []*content{root}
	if image.IsIndex(root.MediaType) {
		subjects = append(subjects, root.childrenFor(j.arch)[0])
	}
	for _, c := range subjects {
		if j.rand.IntN(3) == 0 {
			j.pushSigTag(c)
		}
		switch j.rand.IntN(3) {
		case 0:
			j.pushBundle(c)
		case 1: // as after cosign copy, and in GitLab's registry
			j.tag(c, image.ReferrersTag(c.Digest))
		}
	}
	return root
}

// record notes what an import of lines does to the site. A plain line decides its tag. Otherwise a line with a digest does,
// unless another line has that tag with another digest.
func (j *journey) record(lines []listLine) {
	for _, line := range lines {
		j.named[line.image.Digest] = true
		if line.tag != "" && line.hasDigest {
			j.labelled = append(j.labelled, line.image)
		}
		isClaimed := slices.ContainsFunc(lines, func(other listLine) bool {
			return other.image.repo == line.image.repo && other.tag == line.tag && other.image != line.image
		})
		if line.tag == "" || (line.hasDigest && isClaimed) {
			j.untagged[line.image.Digest] = true
			continue
		}
		tag := stickTag{line.image.repo, line.tag}
		if old := j.tags[tag]; old != nil && old != line.image {
			j.replaced[old.Digest] = true
		}
		j.tags[tag] = line.image
	}
}

// checkPulls pulls lines inside the site, and all tags that any stick has set.
func (j *journey) checkPulls(lines []listLine) {
	isPulled := map[*content]bool{}
	for _, line := range lines {
		if !isPulled[line.image] && j.wantPull(line.image.Digest.String(), line.image, j.arch) {
			j.wantSignatures(line.image, j.arch)
			j.wantNoOtherPlatform(line.image)
		}
		isPulled[line.image] = true
	}
	for _, repo := range j.repos {
		var names []string
		for tag, want := range j.tags {
			if tag.repo == repo.name {
				names = append(names, tag.name)
				j.wantPull(tag.name, want, j.arch)
			}
		}
		j.wantTags(repo.name, names...)
	}
	j.wantNoInventedImages(func(tag stickTag) bool { return j.tags[tag] != nil })
}

func (j *journey) wantNoOtherPlatform(root *content) {
	for _, c := range root.children {
		if slices.Contains(root.childrenFor(j.arch), c) {
			continue
		}
		if layer := c.children[1]; fixture.NewPuller(j.t, j.ship).Has(layer.Digest) {
			j.t.Errorf("the site has a layer of %s for %s, want only %s", root, c.Platform.Architecture, j.arch)
		}
	}
}

// checkPins checks "pin ls" after the import of lines. If an earlier stick named an image both with and without a tag that
// has now moved, it may stay pinned or not.
func (j *journey) checkPins(lines []listLine) {
	var listed struct {
		Pins []struct {
			Digest digest.Digest
			Ref    string
			Whole  bool
		}
	}
	j.decode([]byte(j.run(j.ship, "dockchain pin ls -o json 2>/dev/null")), &listed)
	inUse := map[digest.Digest]*content{}
	for _, line := range lines {
		inUse[line.image.Digest] = line.image
	}
	for _, c := range j.tags {
		inUse[c.Digest] = c
	}
	for _, c := range j.labelled {
		inUse[c.Digest] = c
	}
	missing := maps.Clone(inUse)
	for _, pin := range listed.Pins {
		delete(missing, pin.Digest)
		switch {
		case !j.named[pin.Digest]:
			j.t.Errorf("pin ls has %s (%s), want only what the lists name", pin.Ref, pin.Digest)
		case j.replaced[pin.Digest] && inUse[pin.Digest] == nil && !j.untagged[pin.Digest]:
			j.t.Errorf("pin ls has %s (%s), want it unpinned because its tag has moved", pin.Ref, pin.Digest)
		case !pin.Whole:
			j.t.Errorf("pin ls calls %s (%s) incomplete, want it whole", pin.Ref, pin.Digest)
		}
	}
	for _, c := range missing {
		j.t.Errorf("pin ls lacks %s, want it pinned because a tag or a list names it", c)
	}
}

// A listFormat is a kind of file for --file. write returns its text, and the name of an image in it that the export must
// report instead of exporting it, or "".
type listFormat struct {
	extension string
	write     func(*journey, []listLine) (text, unexported string)
}

var listFormats = []listFormat{{".txt", (*journey).plainList}, {".yaml", (*journey).composeFile}, {".yaml", (*journey).podFile}}

func (j *journey) plainList(lines []listLine) (text, unexported string) {
	text = "# for the ship\n"
	for _, line := range lines {
		text += line.String() + "\n"
	}
	return text, ""
}

func (j *journey) composeFile(lines []listLine) (text, unexported string) {
	text = "services:\n"
	add := func(fields string) { text += fmt.Sprintf("  s%d: {%s}\n", strings.Count(text, "\n"), fields) }
	for _, line := range lines {
		if line.neverPulled {
			add(fmt.Sprintf("image: %q, pull_policy: never", line))
		} else {
			add(fmt.Sprintf("image: %q", line))
		}
	}
	add(pickOne(j.rand,
		`image: own, build: .`,
		`image: own, build: ., pull_policy: never`,
		`image: "quay.io/org/own:1", build: ., pull_policy: never`,
		`image: "quay.io/org/own:1", build: ., pull_policy: build`))
	if unexported = j.randomLocalImage(); unexported != "" {
		add(fmt.Sprintf("image: %q, pull_policy: never", unexported))
	}
	return text, unexported
}

func (j *journey) podFile(lines []listLine) (text, unexported string) {
	add := func(name string, neverPulled bool) {
		policy := "IfNotPresent"
		if neverPulled {
			policy = "Never"
		}
		spec := pickOne(j.rand,
			"containers: [{name: c, image: %q, imagePullPolicy: %s}]",
			"initContainers: [{name: c, image: %q, imagePullPolicy: %s}]",
			"volumes: [{name: v, image: {reference: %q, pullPolicy: %s}}]")
		text += "---\n{apiVersion: v1, kind: Pod, spec: {" + fmt.Sprintf(spec, name, policy) + "}}\n"
	}
	for _, line := range lines {
		add(line.String(), line.neverPulled)
	}
	if unexported = j.randomLocalImage(); unexported != "" {
		add(unexported, true)
	}
	return text, unexported
}

// randomLocalImage sometimes returns a name without a host or digest. Docker Hub has a stranger's image of that name, which
// must not travel.
func (j *journey) randomLocalImage() string {
	if j.rand.IntN(3) != 0 {
		return ""
	}
	j.tag(j.pushImage("docker.io/library/sideloaded", j.arch), "dev")
	return "sideloaded:dev"
}
