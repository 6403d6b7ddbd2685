package upstream

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/keypair"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// certDirs returns the directories in which docker, podman and containerd keep certificates for registries.
func certDirs() []string {
	dirs := []string{"/etc/docker/certs.d", "/etc/containers/certs.d", "/etc/containerd/certs.d"}
	if home, err := os.UserHomeDir(); err == nil {
		dirs = append(dirs, home+"/.docker/certs.d", home+"/.config/docker/certs.d", home+"/.config/containers/certs.d")
	}
	return dirs
}

// tlsConfigs loads a registry's certificates from DIR/HOST[:PORT]. *.crt files are additional CAs, and NAME.cert with
// NAME.key is a client certificate. own is for the registry. others omits the client certificates, and is for redirect
// targets and token servers. extra adds the machine's settings.
func tlsConfigs(dirs []string, host string, extra machine.TLS) (own, others *tls.Config, err error) {
	own = &tls.Config{}
	var errs []error
	for _, file := range certFiles(dirs, host) {
		errs = append(errs, addCert(own, file))
	}
	for _, file := range extra.CAs {
		errs = append(errs, addCA(own, file))
	}
	for _, cert := range extra.CopiedCAs {
		errs = append(errs, addPEM(own, []byte(cert), "a CA file that dockchain setup has copied"))
	}
	for _, pair := range extra.Clients {
		errs = append(errs, addClientCert(own, pair.Cert, pair.Key))
	}
	return own, &tls.Config{RootCAs: own.RootCAs, InsecureSkipVerify: extra.SkipVerify}, errors.Join(errs...)
}

// certFiles returns the files in DIR/HOST[:PORT].
func certFiles(dirs []string, host string) (files []string) {
	for _, dir := range dirs {
		for _, name := range []string{host, strings.TrimSuffix(host, ":443"), host + ":443"} {
			dir := filepath.Join(dir, name)
			entries, _ := os.ReadDir(dir) // ignore missing or unreadable directories
			for _, e := range entries {
				files = append(files, filepath.Join(dir, e.Name()))
			}
		}
	}
	return files
}

// caVersions describes the CA files in DIR/HOST[:PORT] at one time, by path.
type caVersions map[string]string

func caVersionsOf(dirs []string, host string) caVersions {
	versions := caVersions{}
	for _, file := range certFiles(dirs, host) {
		if filepath.Ext(file) == ".crt" {
			versions[file] = readableVersion(file)
		}
	}
	return versions
}

// isOutdated reports whether one of the files is readable, and was rewritten.
func (versions caVersions) isOutdated() bool {
	for file, was := range versions {
		if now := readableVersion(file); now != "" && now != was {
			return true
		}
	}
	return false
}

// readableVersion returns a string that changes when the file is rewritten, or "" if the file is unreadable.
func readableVersion(file string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
}

func addCert(c *tls.Config, path string) error {
	switch ext := filepath.Ext(path); ext {
	case ".crt":
		return addCA(c, path)
	case ".cert":
		return addClientCert(c, path, strings.TrimSuffix(path, ext)+".key")
	}
	return nil
}

func addCA(c *tls.Config, path string) error {
	pem, err := typed.ReadPEM(path)
	if err != nil {
		return err
	}
	return addPEM(c, pem, path)
}

// addPEM adds the CAs in pem to c. source names them in errors.
func addPEM(c *tls.Config, pem []byte, source string) error {
	if c.RootCAs == nil {
		var err error
		if c.RootCAs, err = x509.SystemCertPool(); err != nil {
			c.RootCAs = x509.NewCertPool()
		}
	}
	if !c.RootCAs.AppendCertsFromPEM(pem) {
		return fmt.Errorf("%s contains no PEM certificate", source)
	}
	return nil
}

func addClientCert(c *tls.Config, certFile, keyFile string) error {
	pair, err := keypair.Load(certFile, keyFile)
	if err != nil {
		return fmt.Errorf("reading %s and its key: %w", certFile, err)
	}
	c.Certificates = append(c.Certificates, pair)
	return nil
}

// withCertHint adds advice to err if the registry has an untrusted certificate or does not use TLS.
func (s *hostClient) withCertHint(err error) error {
	var ce *tls.CertificateVerificationError
	var clear tls.RecordHeaderError
	switch {
	case errors.As(err, &ce) && s.c.cfg.MachineDir != "":
		s.c.drop(s)
		err = fmt.Errorf("%w; add its authority to the machine's CAs, or as ca to containerd's hosts.toml", err)
	case errors.As(err, &ce):
		s.c.drop(s) // the next request reloads the certificate directories
		err = fmt.Errorf("%w; put the certificate of its authority into /etc/docker/certs.d/%s/ca.crt", err, s.host)
	case errors.As(err, &clear):
		err = fmt.Errorf("%w: it does not use TLS; to allow that, add insecure = [%q] to [upstream], or publish with --insecure", err, s.host)
	}
	return errors.Join(err, s.certErr)
}
