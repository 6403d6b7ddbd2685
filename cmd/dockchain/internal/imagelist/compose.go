package imagelist

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/dockchains/dockchain/internal/typed"
)

// maxDepth limits chains of extends and include, and nested variables. maxOpened limits how often other files are read.
const maxDepth, maxOpened = 32, 1000

func isUnknownToCompose(e field) bool {
	return !strings.HasPrefix(e.key.Value, "x-") &&
		!slices.Contains([]string{"version", "name", "networks", "volumes", "configs", "secrets"}, e.key.Value)
}

// compose adds the images of project. As in compose, DOCKER_DEFAULT_PLATFORM is the platform of services that name
// none. The outermost project's value also applies to the projects that it includes.
func (p *parser) compose(project project) {
	first := len(p.result.Images)
	p.addServices(project)
	platform := project[0].vars("DOCKER_DEFAULT_PLATFORM").value
	for i := first; i < len(p.result.Images); i++ {
		img := &p.result.Images[i]
		img.Platform = cmp.Or(img.Platform, platform)
	}
}

// addServices adds the images of all services, whatever their profiles. parents are the files that include the project.
func (p *parser) addServices(project project, parents ...string) {
	for _, doc := range project {
		for _, entry := range items(get(doc.node, "include")) {
			doc.include(entry, append(slices.Clip(parents), filepath.Clean(doc.path)))
		}
	}
	first, built := len(p.result.Images), map[string]bool{}
	for _, s := range project.services() {
		s.addImage(s.name, built)
	}
	for i := first; i < len(p.result.Images); i++ { // a service may run what another one builds
		img := &p.result.Images[i]
		isOnlyBuilt, isBuilt := built[img.Name]
		img.Built = isOnlyBuilt || (isBuilt && img.NeverPulled)
	}
}

// A service is the definition of a service, followed by those that it extends or overrides.
type service []definition

type definition struct {
	*file
	node *yaml.Node
}

// get returns the value of key, which may be nil, and the file that sets it.
func (s service) get(key string) (*file, *yaml.Node) {
	for _, d := range s {
		if n := get(d.node, key); n != nil {
			return d.file, n
		}
	}
	return s[0].file, nil
}

func (s service) value(key string) (_ string, ok bool) {
	f, n := s.get(key)
	return f.value(n)
}

// addImage adds the image of the service called name, and records in built whether it exists only as a local build.
// An image that the service does not build gets no entry there.
func (s service) addImage(name *yaml.Node, built map[string]bool) {
	f, n := s.get("image")
	_, build := s.get("build")
	switch {
	case isNull(n) && !isNull(build):
		s[0].skip(name.Line, "service %.100q is only built", name.Value)
		return
	case s[0].node.Kind != yaml.MappingNode && !isNull(s[0].node):
		s[0].problem(name.Line, "service %.100q must be a mapping; check the indentation", name.Value)
		return
	case n == nil || n.Tag == "!reset": // usual in an override file
		s[0].skip(name.Line, "service %.100q names no image", name.Value)
		return
	}
	img, imageOK := f.image(n)
	platform, platformOK := s.value("platform")
	policy, _ := s.value("pull_policy")
	if !imageOK || !platformOK {
		return
	}
	// Nobody pushes their builds to Docker Hub's official images.
	isOnlyBuilt := policy == "build" || (!isNull(build) && policy == "" && strings.HasPrefix(img.Name, "docker.io/library/"))
	if isOnlyBuilt || !isNull(build) {
		built[img.Name] = built[img.Name] || isOnlyBuilt
	}
	img.Platform = platform
	img.NeverPulled = policy == "never"
	f.result.Images = append(f.result.Images, img)
}

// service follows the extends of n, a service in doc.
func (f *file) service(doc, n *yaml.Node) (s service, ok bool) {
	for in := f; len(s) < maxDepth; {
		s = append(s, definition{in, n})
		extends, from := get(n, "extends"), in
		if isNull(extends) {
			return s, true
		}
		name, ok := from.value(cmp.Or(get(extends, "service"), extends))
		if path := get(extends, "file"); ok && path != nil {
			in, doc, ok = from.open(path)
		}
		if !ok {
			return nil, false
		}
		if n = get(get(doc, "services"), name); n == nil {
			from.problem(extends.Line, "%s has no service %.100q to extend", in.path, name)
			return nil, false
		}
	}
	f.problem(s[0].node.Line, "the service extends itself")
	return nil, false
}

// include adds the images of another project, which has its own .env.
func (f *file) include(entry *yaml.Node, parents []string) {
	var envFiles []string
	for _, n := range items(get(entry, "env_file")) {
		if path, ok := f.value(n); ok {
			if _, err := f.read(f.resolve(path)); errors.Is(err, fs.ErrNotExist) {
				f.problem(n.Line, "%v", err)
			}
			envFiles = append(envFiles, f.resolve(path))
		}
	}
	if dir, _ := f.value(get(entry, "project_directory")); dir != "" && envFiles == nil {
		envFiles = []string{filepath.Join(f.resolve(dir), ".env")}
	}
	var included project
	for _, n := range items(cmp.Or(get(entry, "path"), entry)) {
		other, doc, ok := f.open(n)
		if !ok {
			continue
		}
		if slices.Contains(parents, other.path) || len(parents) > maxDepth {
			f.problem(n.Line, "%s includes itself", other.path)
			continue
		}
		if envFiles == nil {
			envFiles = []string{other.resolve(".env")}
		}
		included = included.with(other, doc, envFiles...)
	}
	f.addServices(included, parents...)
}

// open reads the compose file whose path is n, or records a problem.
func (f *file) open(n *yaml.Node) (_ *file, doc *yaml.Node, ok bool) {
	path, ok := f.value(n)
	if !ok {
		return nil, nil, false
	}
	other := &file{parser: f.parser, path: f.resolve(path), dir: filepath.Dir(f.resolve(path)), vars: f.vars}
	text, err := f.read(other.path)
	if err != nil {
		f.problem(n.Line, "%v", err)
		return nil, nil, false
	}
	docs := slices.Collect(other.documents(text))
	if len(docs) > 1 {
		other.problem(docs[1].Line, "include and extends read only a file's first document")
	}
	return other, cmp.Or(docs...), true
}

// resolve returns the path that path means inside f.
func (f *file) resolve(path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(f.dir, path)
}

func (p *parser) read(path string) (string, error) {
	if p.opened++; p.opened > maxOpened {
		return "", errors.New("too many other files are needed")
	}
	b, err := p.deps.ReadFile(path)
	if err != nil {
		return "", err
	}
	return typed.Decode(b)
}
