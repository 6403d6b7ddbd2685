package imagelist

import (
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// A project is the documents that compose merges. All have the directory and the variables of the first.
type project []definition

// addToProject adds the compose document doc to the project that it clearly belongs to, or begins another. Unrelated
// projects often have services of the same name, and merging them would drop images.
func (f *file) addToProject(doc *yaml.Node) {
	i := slices.IndexFunc(f.projects, definition{f, doc}.belongsTo)
	if i < 0 {
		i, f.projects = len(f.projects), append(f.projects, nil)
	}
	f.projects[i] = f.projects[i].with(f, doc, f.resolve(".env"))
	if len(f.possible) == 0 || (definition{f, doc}).isApartFrom(f.possible[len(f.possible)-1]) {
		f.possible = append(f.possible, nil)
	}
	last := &f.possible[len(f.possible)-1]
	*last = last.with(f, doc, f.resolve(".env"))
}

// isApartFrom reports whether the document d is clearly no part of p.
func (d definition) isApartFrom(p project) bool {
	_, err := d.deps.ReadFile(d.resolve(".env"))
	isMain := slices.Contains([]string{"compose", "docker-compose"}, stem(d.path))
	rel, _ := filepath.Rel(p[0].dir, d.dir)
	return slices.ContainsFunc(p, d.hasOtherName) || ((isMain || err == nil) && !filepath.IsLocal(rel)) ||
		(isMain && err == nil && rel != ".")
}

// addPossibleImages adds the images that compose would run if the files in doubt were merged too.
func (p *parser) addPossibleImages() {
	if len(p.projects) < 2 {
		return
	}
	sure := p.result
	p.result, p.opened = Result{}, 0
	for _, project := range p.possible {
		p.compose(project)
	}
	for _, img := range p.result.Images {
		if !img.IsLocal() && !slices.Contains(sure.Images, img) {
			sure.Images = append(sure.Images, img)
			sure.Problems = slices.DeleteFunc(sure.Problems, func(m Message) bool { return m.Position == img.Position })
		}
	}
	p.result = sure
}

// overrideNames are the usual middle parts in names such as compose.prod.yaml. Another one may name another stack.
var overrideNames = strings.Fields("override prod production stage staging dev development test ci local")

// belongsTo reports whether the document d is clearly a part of p.
func (d definition) belongsTo(p project) bool {
	base := p[0]
	switch {
	case slices.ContainsFunc(p, d.hasOtherName):
		return false
	case d.path == p[len(p)-1].path:
		return true
	case slices.ContainsFunc(p[1:], d.replacesImageOf): // they may be alternatives, such as staging and production
		return false
	case d.dir == base.dir && strings.HasPrefix(stem(d.path), stem(base.path)+"."):
		return d.needsBase() || slices.Contains(overrideNames, strings.TrimPrefix(stem(d.path), stem(base.path)+"."))
	case d.dir != base.dir && strings.Contains(stem(d.path), "compose."): // it has a main file of its own
		return false
	}
	rel, err := filepath.Rel(base.dir, d.dir)
	return err == nil && filepath.IsLocal(rel) && len(d.projects) == 1 && d.needsBase() && !base.needsBase()
}

// stem returns the name of a file without its directory and extension.
func stem(path string) string { return strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)) }

// hasOtherName reports whether the documents d and other name different projects.
func (d definition) hasOtherName(other definition) bool {
	a, b := get(d.node, "name"), get(other.node, "name")
	return !isNull(a) && !isNull(b) && a.Value != b.Value
}

// replacesImageOf reports whether the documents d and other both decide the image of a service.
func (d definition) replacesImageOf(other definition) bool {
	return slices.ContainsFunc(fields(get(d.node, "services")), func(e field) bool {
		return (hasImage(e.value) || replacesEarlier(e.value)) && hasImage(get(get(other.node, "services"), e.key.Value))
	})
}

// needsBase reports whether the document d makes sense only as an override of another.
func (d definition) needsBase() bool {
	services := get(d.node, "services")
	return replacesEarlier(services) || slices.ContainsFunc(fields(services), func(e field) bool {
		return replacesEarlier(e.value) || (!hasImage(e.value) && get(d.node, "include") == nil)
	})
}

// hasImage reports whether a service says what it runs.
func hasImage(service *yaml.Node) bool {
	keys := []string{"image", "build", "extends", "provider"}
	return slices.ContainsFunc(keys, func(key string) bool { return get(service, key) != nil })
}

// with returns p followed by doc, a document of f. envFiles count only for the first document.
func (p project) with(f *file, doc *yaml.Node, envFiles ...string) project {
	if len(p) == 0 {
		return project{{f.withEnvFiles(envFiles...), doc}}
	}
	return append(p, definition{&file{parser: f.parser, path: f.path, dir: p[0].dir, vars: p[0].vars}, doc})
}

type namedService struct {
	name *yaml.Node
	service
}

// services returns the merged services of p. One that cannot be resolved is recorded as a problem, and left out.
func (p project) services() (all []namedService) {
	position, earlier := map[string]int{}, 0
	for n, doc := range p {
		if n > 0 && doc.path != p[n-1].path { // the documents of one file add up, as in a pipe from several projects
			earlier = len(all)
		}
		services := get(doc.node, "services")
		if !isNull(services) && services.Kind != yaml.MappingNode {
			doc.problem(services.Line, "services must be a mapping")
		}
		if replacesEarlier(services) {
			all, position, earlier = nil, map[string]int{}, 0
		}
		for _, e := range fields(services) {
			s, ok := doc.service(doc.node, e.value)
			i, isKnown := position[e.key.Value]
			if !isKnown || i >= earlier {
				position[e.key.Value], all = len(all), append(all, namedService{e.key, s})
				continue
			}
			if ok && all[i].service != nil {
				all[i].noteReplacedBy(s)
			}
			if ok && !replacesEarlier(e.value) {
				s = append(s, all[i].service...)
			}
			all[i] = namedService{e.key, s}
		}
	}
	return slices.DeleteFunc(all, func(s namedService) bool { return s.service == nil })
}

func replacesEarlier(n *yaml.Node) bool {
	return n != nil && (n.Tag == "!reset" || n.Tag == "!override")
}

// noteReplacedBy tells the user if override names another image, in case the files were not meant as one project.
func (s namedService) noteReplacedBy(override service) {
	f, old := s.get("image")
	by, n := override.get("image")
	if !isNull(old) && !isNull(n) && old.Value != n.Value {
		f.skip(old.Line, "%s replaces the image of service %.100q", Position{by.path, n.Line}, s.name.Value)
	}
}
