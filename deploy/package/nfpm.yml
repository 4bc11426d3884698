# deploy/release runs nfpm in a copy of this directory, to which it adds the files named below.
name: meridian
arch: ${ARCH}
version: ${VERSION}
version_schema: none
section: net
priority: optional
maintainer: The Meridian authors
license: Apache-2.0
description: |-
  Self-hosted global traffic manager
  Meridian is an authoritative DNS server that steers clients to healthy
  endpoints. It includes health checks, clustering, a REST API and a web UI.
recommends: [ca-certificates]
# The scripts create /etc/meridian and /var/lib/meridian, so upgrades never prompt about or replace what is there.
contents:
  - {src: meridian, dst: /usr/bin/meridian}
  - {src: meridian.service, dst: /lib/systemd/system/meridian.service, packager: deb}
  - {src: meridian.service, dst: /usr/lib/systemd/system/meridian.service, packager: rpm}
  - {src: meridian-sidecar.service, dst: /lib/systemd/system/meridian-sidecar.service, packager: deb}
  - {src: meridian-sidecar.service, dst: /usr/lib/systemd/system/meridian-sidecar.service, packager: rpm}
  - {src: completion.bash, dst: /usr/share/bash-completion/completions/meridian}
  - {src: completion.fish, dst: /usr/share/fish/vendor_completions.d/meridian.fish}
  - {src: completion.zsh, dst: /usr/share/zsh/vendor-completions/_meridian, packager: deb}
  - {src: completion.zsh, dst: /usr/share/zsh/site-functions/_meridian, packager: rpm}
  - {src: man/*, dst: /usr/share/man/man1/}
  - {src: doc, dst: /usr/share/doc/meridian, type: tree}
  - {src: share, dst: /usr/share/meridian, type: tree}
scripts:
  postinstall: postinstall.sh
  preremove: preremove.sh
  postremove: postremove.sh
overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [/bin/sh, /usr/sbin/useradd, coreutils, grep]
rpm:
  buildhost: localhost
