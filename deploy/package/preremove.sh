#!/bin/sh
# Stops the node and the sidecar on removal ("remove" from dpkg, 0 from rpm). During an upgrade they keep running.
set -e
case "$1" in remove | 0) ;; *) exit 0 ;; esac

for unit in meridian.service meridian-sidecar.service; do
	# A manually installed one does not belong to this package.
	if grep -qs '^ExecStart=/usr/local/' "/etc/systemd/system/$unit"; then continue; fi

	if [ -d /run/systemd/system ]; then systemctl stop "$unit" || true; fi
	if command -v systemctl >/dev/null; then systemctl --quiet disable "$unit" || true; fi
done
