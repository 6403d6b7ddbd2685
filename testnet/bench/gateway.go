package main

import (
	"context"
	"errors"
	"fmt"
	nethttp "net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

// gatewayRows returns the row that pushes a Debian image with a gzip layer, with TLS and a login on both sides.
func gatewayRows() []plannedRow {
	const name = "gateway/push"
	return []plannedRow{{
		name: name, what: "skopeo pushes an image, until the keeper beside the gateway has it",
		unit: seconds, digits: 2, aim: &aim{ratio: true, bound: 1.15},
		ours: name + "/" + ours,
		who:  "skopeo to docker-registry", peer: name + "/" + debianRegistry,
	}}
}

func (r *rig) gateway(ctx context.Context, s series) error {
	tree, err := r.debianTree(ctx)
	if err != nil {
		return err
	}
	img, err := r.debianImage(tree, debianReleases[0])
	if err != nil {
		return err
	}
	layout := "oci:" + img.path + "-gateway:1"
	if err := r.skopeo(ctx, nil, "oci:"+img.path, layout); err != nil {
		return err
	}
	login, err := writeRegistryLogin(ctx, r.dir)
	if err != nil {
		return err
	}
	for range r.rounds {
		if err := r.gatewayRound(ctx, layout, login, s); err != nil {
			return err
		}
	}
	return nil
}

// A registryLogin names the files with which a registry admits the user ci, whose password is also ci.
type registryLogin struct{ cert, key, users string }

func writeRegistryLogin(ctx context.Context, dir string) (registryLogin, error) {
	l := registryLogin{filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"), filepath.Join(dir, "users")}
	const htpasswdCost = 5
	hash, err := bcrypt.GenerateFromPassword([]byte("ci"), htpasswdCost)
	openssl := exec.CommandContext(ctx, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
		"-nodes", "-subj", "/CN=registry", "-keyout", l.key, "-out", l.cert)
	return l, errors.Join(err, openssl.Run(), os.WriteFile(l.users, fmt.Appendf(nil, "ci:%s\n", hash), 0o600))
}

func (r *rig) gatewayRound(ctx context.Context, layout string, login registryLogin, s series) error {
	lab, err := netns.New()
	if err != nil {
		return err
	}
	defer lab.Close()
	server, err1 := lab.Public(netns.Link{})
	job, err2 := lab.Home(netns.Cone, keeperLink)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	keeper, err := r.runIsolated(ctx, server, filepath.Join(r.dir, "keeper"))
	if err != nil {
		return err
	}
	defer keeper.remove()
	resolver := filepath.Join(keeper.home, "resolv.conf")
	run := func(at *netns.Place, args ...string) (string, error) {
		line := slices.Concat(at.WithinResolving(resolver), args)
		cmd := exec.CommandContext(ctx, line[0], line[1:]...)
		var messages strings.Builder
		cmd.Env, cmd.Stderr = r.nodeEnv(filepath.Join(keeper.home, "laptop")), &messages
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("%s: %w: %s", args[0], err, &messages)
		}
		return strings.TrimSpace(string(out)), nil
	}
	author, err := run(server, r.binary, "author", "create", "-o", "name")
	if err != nil {
		return err
	}
	if _, err := keeper.Pin(ctx, api.PinRequest{Target: author + "/*", Follow: true}, nil); err != nil {
		return err
	}
	key, err := run(server, r.binary, "author", "ci-key", "--keeper", "127.0.0.1")
	if err != nil {
		return err
	}
	hosts := map[string]string{ours: server.Addr.String() + ":5443", debianRegistry: server.Addr.String() + ":5444"}
	gateway, err := r.runNode(ctx, endpoint{exec: append(server.WithinResolving(resolver), "env", "DOCKCHAIN_CI_KEY="+key)},
		filepath.Join(keeper.home, "laptop"), "--publish-pushes", "acme/*", "--registry", hosts[ours],
		"--registry-cert", login.cert, "--registry-key", login.key, "--registry-htpasswd", login.users,
		"--peer", "/ip4/127.0.0.1/tcp/0", "--api=", "--bittorrent=", "--log-level", "warn",
		"--mdns=false", "--find-peers=false", "--mainline-dht=false", "--port-mapping=false")
	if err != nil {
		return err
	}
	defer gateway.remove()
	registry, err := r.startRegistryWithLogin(ctx, server, hosts[debianRegistry], login)
	if err != nil {
		return err
	}
	defer registry.remove()
	for _, side := range []string{debianRegistry, ours} {
		began := time.Now()
		_, err := run(job, skopeo, "--insecure-policy", "copy", "--dest-tls-verify=false", "--dest-creds=ci:ci", layout,
			"docker://"+hosts[side]+"/acme/app:1")
		if err != nil {
			return err
		}
		s.add("gateway/push/"+side, time.Since(began).Seconds())
	}
	return nil
}

// startRegistryWithLogin starts an empty docker-registry with TLS and a login.
func (r *rig) startRegistryWithLogin(ctx context.Context, at *netns.Place, addr string, login registryLogin) (*registryServer, error) {
	prefix := append(at.Within(), "env", "REGISTRY_HTTP_TLS_CERTIFICATE="+login.cert, "REGISTRY_HTTP_TLS_KEY="+login.key,
		"REGISTRY_AUTH=htpasswd", "REGISTRY_AUTH_HTPASSWD_REALM=registry", "REGISTRY_AUTH_HTPASSWD_PATH="+login.users)
	client := &nethttp.Client{Transport: &nethttp.Transport{DialContext: at.DialContext}}
	return r.startDebianRegistryAt(ctx, endpoint{exec: prefix}, addr, "", client)
}
