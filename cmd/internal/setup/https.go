package setup

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/acme"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// httpsSettings say how the API is served to other machines: with a given certificate, one from ACME, or not at all.
type httpsSettings struct {
	Port uint16
	TLS  node.TLS
	ACME acme.Config
}

// httpsOf returns the HTTPS settings of an existing configuration.
func httpsOf(cfg *node.Config) httpsSettings {
	h := defaults.HTTPS
	if cfg.HTTPS() {
		_, h.Port = splitAddress(cfg.API.Listen)
	}
	if cfg.API.TLS != nil {
		h.TLS = *cfg.API.TLS
	}
	if cfg.ACMEForAPI() {
		h.ACME = *cfg.ACME
	}
	return h
}

// Enabled reports whether the API is served over HTTPS.
func (h httpsSettings) Enabled() bool { return h.TLS != (node.TLS{}) || len(h.ACME.Names) > 0 }

// setHTTPS sets the names of the ACME certificate, in place of any given one, or turns HTTPS off.
func setHTTPS(s *settings, names string) error {
	switch {
	case names == "off":
		s.HTTPS = defaults.HTTPS
	case strings.TrimSpace(names) == "" || strings.HasPrefix(names, "-"):
		return errors.New("give the name at which this node is reached, such as ns1.gtm.example.com, or off")
	default:
		s.HTTPS.TLS, s.HTTPS.ACME.Names = node.TLS{}, strings.Fields(names)
	}
	return nil
}

// setCertificateFile sets one file of a given certificate, in place of any from ACME.
func setCertificateFile(s *settings, file *string, value string) error {
	s.HTTPS.ACME = acme.Config{}
	return setFile(file, value)
}

// setFile sets an absolute path, or none if value is empty.
func setFile(file *string, value string) (err error) {
	if *file = value; value != "" {
		*file, err = filepath.Abs(value)
	}
	return err
}

// check returns an error if the flags that made these settings do not fit together.
func (h httpsSettings) check() error {
	a := h.ACME
	switch {
	case (h.TLS.Cert == "") != (h.TLS.Key == ""):
		return errors.New("--https-cert and --https-key need each other")
	case len(a.Names) > 0 && !a.AgreeTerms:
		return errors.New("--https gets a certificate from Let's Encrypt or --acme-directory; read its terms of service, " +
			"and pass --acme-agree-terms. Or give your own certificate with --https-cert and --https-key")
	case len(a.Names) == 0 && (a.AgreeTerms || a.Email != "" || a.Directory != "" || a.CA != ""):
		return errors.New("the --acme flags need --https NAME, and do not go with --https-cert")
	case !h.Enabled() && h.Port != defaults.HTTPS.Port:
		return errors.New("--https-port needs --https NAME, or --https-cert and --https-key")
	}
	return nil
}

// hiddenFromUnit matches the paths that the systemd unit's ProtectHome and PrivateTmp hide.
var hiddenFromUnit = regexp.MustCompile(`^/(home|root|run/user|tmp|var/tmp)/`)

// checkCertificate returns an error if the node could not use the files that HTTPS needs.
func (m *machine) checkCertificate() error {
	h := m.settings.HTTPS
	if h.TLS.Cert != "" {
		if _, err := tls.LoadX509KeyPair(h.TLS.Cert, h.TLS.Key); err != nil {
			return fmt.Errorf("--https-cert and --https-key: %w", err)
		}
	}

	if h.ACME.CA != "" {
		if _, err := os.ReadFile(h.ACME.CA); err != nil {
			return fmt.Errorf("--acme-ca: %w", err)
		}
	}

	for _, file := range []string{h.TLS.Cert, h.TLS.Key, h.ACME.CA} {
		if file == "" || !m.systemd {
			continue
		}
		if err := checkUnitAccess(file); err != nil {
			return err
		}
	}
	return nil
}

// checkUnitAccess returns an error if the systemd unit cannot read a file. If in doubt, as with a dynamic user, it
// returns nil.
func checkUnitAccess(file string) error {
	target, err := filepath.EvalSymlinks(file)
	if err != nil {
		return err
	}

	const copyIt = "copy it to /etc/meridian, readable by the group meridian, now and after each renewal"
	for _, path := range []string{file, target} {
		if dir := hiddenFromUnit.FindString(path); dir != "" {
			return fmt.Errorf("the systemd unit cannot read %s, because %s is hidden from it; %s", path, dir, copyIt)
		}
	}

	permits := func(access, path string) bool {
		return exec.Command("runuser", "-u", "meridian", "--", "test", access, path).Run() == nil
	}
	switch {
	case permits("-r", file) || !permits("-r", "/"):
		return nil
	case permits("-e", file) && filepath.Dir(target) != filepath.Dir(defaultConfigFile): // other services may need its group
		return fmt.Errorf("the systemd unit cannot read %s; %s", file, copyIt)
	case permits("-e", file):
		return fmt.Errorf("the systemd unit cannot read %s; run sudo chgrp meridian %[2]s && sudo chmod g+r %[2]s",
			file, wording.ShellQuote(target))
	}
	return fmt.Errorf("the systemd unit cannot enter a directory on the way to %s; %s", file, copyIt)
}

// describeHTTPS says where other machines reach the API, if they do.
func (m *machine) describeHTTPS() {
	h := m.settings.HTTPS
	if !h.Enabled() {
		return
	}

	addr := net.JoinHostPort(m.settings.reachedAt().String(), strconv.Itoa(int(h.Port)))
	m.say("The web UI and API are served over HTTPS at %s. Open that port to those who need them.", addr)
	if len(h.ACME.Names) > 0 && (m.old == nil || !slices.Equal(h.ACME.Names, httpsOf(m.old).ACME.Names)) {
		m.say("The certificate is self-signed until the cluster serves a delegated zone with %s.", strings.Join(h.ACME.Names, " and "))
		m.say("Failed orders are retried less and less often; meridian cluster status shows the next attempt.")
	}
}
