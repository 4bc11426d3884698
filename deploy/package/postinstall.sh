#!/bin/sh
# Runs after an install or upgrade. dpkg passes "configure", and rpm the number of installed versions.
set -e
case "$1" in abort-*) exit 0 ;; esac

create_user() {
	# Skip systemd's user database, which lists a temporary "meridian" while a unit with DynamicUser runs.
	export SYSTEMD_NSS_DYNAMIC_BYPASS=1
	getent group meridian >/dev/null || groupadd --system meridian
	getent passwd meridian >/dev/null ||
		useradd --system --gid meridian --home-dir /var/lib/meridian --no-create-home --shell /usr/sbin/nologin meridian
}

create_files() {
	[ -e /var/lib/meridian ] || install -d -m 0700 -o meridian -g meridian /var/lib/meridian
	[ -e /etc/meridian ] || install -d -m 0755 /etc/meridian
	if [ ! -e /etc/meridian/environment ]; then
		(umask 077 && printf '%s\n' '# Needed only to join a cluster, or to choose the first admin token.' '#MERIDIAN_TOKEN=' >/etc/meridian/environment)
	fi
	if [ ! -e /etc/meridian/node.yaml ]; then
		install -m 0640 -g meridian /usr/share/meridian/node.yaml /etc/meridian/node.yaml
		echo 'Meridian is installed. Run "sudo meridian init --region REGION" on one machine.'
		echo 'On the others, run "sudo meridian join --region REGION".'
		echo 'On a server that Meridian sends clients to, run "sudo meridian sidecar setup".'
	fi
	# After a manual install, only root may be able to read these.
	for path in /etc/meridian /etc/meridian/node.yaml; do
		case "$(stat -L -c '%G %a' "$path")" in "root "*0) chgrp meridian "$path" && chmod g+rX "$path" ;; esac
	done
}

# can_hand_over PID: the process supports SIGUSR2, and was started the way this package's unit starts it.
can_hand_over() {
	grep -qsa MERIDIAN_PREDECESSOR "/proc/$1/exe" &&
		grep -qszx /usr/bin/meridian "/proc/$1/cmdline" &&
		grep -qs "^Uid:[[:space:]]*$(id -u meridian)[[:space:]]" "/proc/$1/status"
}

upgrade_running_node() {
	pid=$(systemctl show --property MainPID --value meridian.service)
	[ "$pid" != 0 ] || return 0
	action=restart
	if can_hand_over "$pid"; then action=reload; fi
	# Debian's wrapper honours policy-rc.d.
	"$(command -v deb-systemd-invoke || echo systemctl)" "$action" meridian.service ||
		echo "Meridian could not $action into the new version. See: journalctl -u meridian" >&2
}

# A restart drains and removes nothing.
upgrade_running_sidecar() {
	systemctl --quiet is-active meridian-sidecar.service || return 0
	"$(command -v deb-systemd-invoke || echo systemctl)" restart meridian-sidecar.service ||
		echo "Meridian's sidecar could not restart. See: journalctl -u meridian-sidecar" >&2
}

create_user
create_files
if grep -qs '^ExecStart=/usr/local/' /etc/systemd/system/meridian.service; then
	echo 'A manual install overrides this package. To switch, delete /etc/systemd/system/meridian.service and' >&2
	echo '/usr/local/bin/meridian, then run: systemctl reenable meridian && systemctl restart meridian' >&2
elif [ -d /run/systemd/system ] && systemctl daemon-reload; then
	upgrade_running_node
	upgrade_running_sidecar
fi
