#!/bin/sh
# Even a purge keeps the data and its owner: it may hold the only copy of zones and private keys.
set -e
case "$1" in remove | purge | 0) ;; *) exit 0 ;; esac

if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi

# /etc/meridian/sidecar stays, because HAProxy does not start without its file there.
if [ "$1" = purge ] && ! grep -qs '^ExecStart=/usr/local/' /etc/systemd/system/meridian-sidecar.service; then
	rm -f /etc/meridian/sidecar.yaml
fi

# A manually installed node still needs its configuration.
if [ "$1" = purge ] && ! grep -qs '^ExecStart=/usr/local/' /etc/systemd/system/meridian.service; then
	rm -f /etc/meridian/node.yaml /etc/meridian/environment
	rmdir /etc/meridian 2>/dev/null || true
fi
if [ -e /var/lib/meridian ] && ! rmdir /var/lib/meridian 2>/dev/null; then
	echo "Meridian's zones and keys remain in /var/lib/meridian. Delete it if you no longer need them."
fi
