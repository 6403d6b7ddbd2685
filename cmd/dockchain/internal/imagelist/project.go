package imagelist

import (
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"
)

// A project is the documents that compose merges. All have the directory and the variables of the first.
type project []definition

// addToProject adds the compose document doc to the last project, or begins another.
func (f *file) addToProject(doc *yaml.Node) {
	if len(f.projects) == 0 || f.isApartFrom(f.projects[len(f.projects)-1]) {
		f.projects = append(f.projects, nil)
	}
	last := &f.projects[len(f.projects)-1]
	*last = last.with(f, doc, f.resolve(".env"))
}

// isApartFrom reports whether f is the main file of a directory outside of p. Unrelated projects often have services
// of the same name, and merging them would drop images.
func (f *file) isApartFrom(p project) bool {
	mainNames := []string{"compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"}
	rel, err := filepath.Rel(p[0].dir, f.dir)
	return slices.Contains(mainNames, filepath.Base(f.path)) && (err != nil || !filepath.IsLocal(rel))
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
