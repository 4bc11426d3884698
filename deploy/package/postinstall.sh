#!/bin/sh
# Runs after an install or upgrade. dpkg passes "configure", and rpm the number of installed versions.
set -e
case "$1" in abort-*) exit 0 ;; esac

new_config=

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
		new_config=yes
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

# can_hand_over PID: the process was started the way this package's unit starts it.
can_hand_over() {
	grep -qszx /usr/bin/meridian "/proc/$1/cmdline" &&
		grep -qs "^Uid:[[:space:]]*$(id -u meridian)[[:space:]]" "/proc/$1/status"
}

# control ACTION UNIT. Debian's wrapper honours policy-rc.d.
control() {
	"$(command -v deb-systemd-invoke || echo systemctl)" "$@"
}

main_pid() {
	systemctl show --property MainPID --value meridian.service
}

# The node owns this file, so root follows no link there.
read_reload_error() {
	dd if=/var/lib/meridian/reload-error iflag=nofollow,nonblock bs=4096 count=1 2>/dev/null
}

# A failure leaves the package installed, so that it holds up no other upgrade.
upgrade_running_node() {
	pid=$(main_pid)
	if [ "$pid" = 0 ]; then
		advise_start
		return 0
	fi

	if can_hand_over "$pid"; then
		control reload meridian.service && return 0
		error=$(read_reload_error || true)
		action=reload
	else
		# Unlike a reload, a restart with a broken file or beside an old voter would leave no node.
		error=$(timeout 60 /usr/bin/meridian serve --check 2>&1) && control restart meridian.service && return 0
		action=restart
	fi

	# The text can come from the node's files, so root prints no control characters.
	[ -z "$error" ] || printf '%s\n' "$error" | tr -d '\000-\011\013-\037' >&2

	if [ "$(main_pid)" != "$pid" ]; then
		echo "Meridian could not $action into the new version. See: journalctl -u meridian" >&2
	elif [ "${error#*release by release}" != "$error" ]; then
		echo "Meridian's old version is still running, but the node stays down after its next restart. Install the" >&2
		echo 'old package again, or run "systemctl stop meridian" on all nodes, and then "systemctl start meridian".' >&2
	else
		echo "Meridian's old version is still running. Correct the error, and then run: systemctl $action meridian" >&2
	fi
}

# Removing the package disables the node, and keeps its data.
advise_start() {
	if [ -e /var/lib/meridian/tls ] && [ -z "$new_config" ] && ! systemctl --quiet is-enabled meridian.service; then
		echo 'This machine has the data of a Meridian node, which is stopped and disabled. To start it, run:'
		echo '  sudo systemctl enable --now meridian'
	fi
}

# A restart drains and removes nothing.
upgrade_running_sidecar() {
	systemctl --quiet is-active meridian-sidecar.service || return 0
	control restart meridian-sidecar.service ||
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
