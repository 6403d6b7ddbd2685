package loader

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// connectTimeout limits how long to wait for the Docker Engine's first response.
const connectTimeout = 5 * time.Second

// docker is a connection to the Docker Engine that lasts for one job.
type docker struct {
	*engine.Engine
	machine  engine.Machine
	registry string
	log      *slog.Logger
}

// runJob has Docker pull the job's image, if any, and checks which previously loaded images Docker still has. It calls
// begins() just before the pull, and returns the report to send to the node.
func runJob(ctx context.Context, cfg Config, job api.LoadJob, begins func(), log *slog.Logger) api.LoadReport {
	if job.Name != "" && !inRegistry(cfg.Registry, job.Name) {
		log.Warn("the node asks for an image that is not in its registry", "name", job.Name)
		return api.LoadReport{State: api.LoadFailed, Why: fmt.Sprintf("the loader pulls only from %s, and refuses %.200s", cfg.Registry, job.Name)}
	}
	d, err := openDocker(ctx, cfg, log)
	if err != nil {
		return api.LoadReport{State: api.LoadNoEngine, Why: err.Error(), Fix: fixFor(err)}
	}
	defer d.Close()
	report := api.LoadReport{State: api.LoadDone}
	if job.Name != "" {
		begins()
		if report, err = d.load(ctx, job); err != nil {
			return api.LoadReport{State: api.LoadFailed, Why: err.Error()}
		}
	}
	for _, was := range job.Check {
		if inRegistry(cfg.Registry, was.Name) && d.lacksImage(ctx, was.Name) {
			report.Gone = append(report.Gone, was)
		}
	}
	return report
}

// inRegistry reports whether Docker would resolve the image name to the given registry.
func inRegistry(registry, name string) bool {
	named, err := reference.ParseNormalizedNamed(name)
	return err == nil && reference.Domain(named) == registry && strings.HasPrefix(name, registry+"/")
}

var errRemoteEngine = errors.New("the Docker Engine runs on another machine, and cannot pull from this node")

func openDocker(ctx context.Context, cfg Config, log *slog.Logger) (*docker, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, connectTimeout, fmt.Errorf("%w: it does not answer", engine.ErrNoEngine))
	defer cancel()
	place, err := cfg.Find()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", engine.ErrNoEngine, err)
	}
	e, err := place.Open(ctx)
	if err != nil {
		return nil, err
	}
	machine, err := e.Machine(ctx)
	if err == nil && !machine.Here && !strings.HasPrefix(place.Host, "unix://") { // a Unix socket may lead to this container's host
		err = fmt.Errorf("%w: %s", errRemoteEngine, place)
	}
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return &docker{e, machine, cfg.Registry, log}, nil
}

func fixFor(err error) string {
	switch {
	case errors.Is(err, errRemoteEngine):
		return "start the node without DOCKER_HOST, or run a node on that machine"
	case errors.Is(err, engine.ErrNotAllowed):
		return "sudo usermod -aG docker $USER, log in again, and restart the node"
	}
	return "sudo systemctl start docker"
}

// load pulls the job's image if Docker has enough disk space, and then removes the images that it replaces.
func (d *docker) load(ctx context.Context, job api.LoadJob) (api.LoadReport, error) {
	had, err := d.IDs(ctx)
	if err != nil {
		return api.LoadReport{}, err
	}
	if missing := d.spaceShortfall(ctx, job.Layers, had); missing > 0 {
		return api.LoadReport{State: api.LoadNoRoom, Missing: missing}, nil
	}
	user := ""
	if job.Password != "" {
		user = api.LoaderUser
	}
	if err := d.Pull(ctx, job.Name, user, job.Password); err != nil {
		return api.LoadReport{}, err
	}
	img, err := d.Image(ctx, job.Name)
	if err != nil {
		return api.LoadReport{}, err
	}
	report := api.LoadReport{State: api.LoadDone, Image: img.ID.String(), Had: slices.Contains(had, img.ID)}
	for _, origin := range img.Origins {
		if repo, pulled, _ := strings.Cut(origin, "@"); strings.HasPrefix(job.Name, repo+":") && report.Digest != job.Digest {
			report.Digest = pulled // differs from job.Digest if the tag has moved
		}
	}
	for _, old := range job.Remove {
		if old.ID != report.Image && d.remove(ctx, old) {
			report.Gone = append(report.Gone, old)
		}
	}
	return report, nil
}

// spaceShortfall returns how many more bytes of free disk space Docker needs to pull layers. The result is not
// positive if the space suffices or is unknown. Base layers shared with one of images, which Docker already has, cost
// nothing. The others count with their compressed plus extracted size, because Docker keeps a download until it is
// extracted.
func (d *docker) spaceShortfall(ctx context.Context, layers []api.LoadLayer, images []digest.Digest) int64 {
	if !d.machine.Here {
		return 0
	}
	space, err := filesys.SpaceOf(imageDir(os.DirFS("/"), d.machine))
	if err != nil {
		d.log.Debug("cannot determine Docker's free disk space", "err", err)
		return 0
	}
	lacking := func() int64 {
		n := -int64(min(space.Free, math.MaxInt64))
		for _, l := range layers {
			n += l.Size + l.Unpacked
		}
		return n
	}
	for all := layers; len(images) > 0 && lacking() > 0; images = images[1:] {
		img, err := d.Image(ctx, images[0].String())
		if err != nil {
			continue // the image was removed concurrently
		}
		has, common := img.Layers(), 0
		for common < min(len(has), len(all)) && has[common].String() == all[common].DiffID {
			common++
		}
		layers = all[max(common, len(all)-len(layers)):]
	}
	return lacking()
}

func (d *docker) lacksImage(ctx context.Context, name string) bool {
	has, err := d.Has(ctx, name)
	return err == nil && !has
}

// remove removes an old image from Docker without force, and reports whether it is gone. The image stays if a
// container uses it, or if it has a name other than the one it was loaded under.
func (d *docker) remove(ctx context.Context, old api.Loaded) bool {
	if digest.Digest(old.ID).Validate() != nil || !inRegistry(d.registry, old.Name) {
		return false
	}
	img, err := d.Image(ctx, old.ID)
	if err != nil {
		return errors.Is(err, api.ErrNoSuchImage)
	}
	if slices.ContainsFunc(img.Names, func(name string) bool { return name != old.Name }) ||
		slices.ContainsFunc(img.Origins, func(origin string) bool { return !inRegistry(d.registry, origin) }) {
		return false
	}
	if err := d.Remove(ctx, old.ID); err != nil {
		d.log.Debug("an old release stays in Docker", "name", old.Name, "err", err)
		return false
	}
	return true
}
