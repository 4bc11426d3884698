#!/bin/sh
# Asks Meridian every second whether this server should close its connections, because it has failed or is drained. When
# the answer changes, it writes TEXT to FILE, or empties it, and runs COMMAND to reload the server. Every error counts as "no".
#
# usage: watch.sh ENDPOINT FILE TEXT COMMAND...
#
# MERIDIAN_ADDR lists API addresses, separated by commas. MERIDIAN_TOKEN needs the drain-status or observer role.
# If RELOAD_EVERY is set, COMMAND runs again after that many seconds for as long as the answer is "yes".
# For a private certificate authority, set CURL_CA_BUNDLE.
#
# For nginx 1.19.10 or later, include FILE in the http block, unless that has a keepalive_time already, and run:
#   watch.sh 192.0.2.10 /etc/nginx/drained.conf 'keepalive_time 10s;' nginx -s reload
# For Caddy, import FILE in each site, with the following TEXT. Its reload forgets what was set through its API.
#   @drained {
#     protocol http/1.1
#     not header Upgrade *
#   }
#   header @drained Connection close
# For HAProxy, set RELOAD_EVERY=30, and with the TEXT drained, add this to each frontend:
#   http-after-response set-header Connection close if { str(drained) -m str -f FILE } { status ge 200 }
# Its reload forgets the states of its servers, and fails requests over HTTP/3. meridian sidecar avoids that.
set -u
[ $# -ge 4 ] || { echo "usage: $0 ENDPOINT FILE TEXT COMMAND..." >&2; exit 2; }
: "${MERIDIAN_ADDR:?}" "${MERIDIAN_TOKEN:?}"
endpoint=$1 file=$2 text=$3 every=${RELOAD_EVERY:-0} reloaded=0
case $every in *[!0-9]*) echo "RELOAD_EVERY must be a number of seconds" >&2; exit 2 ;; esac
shift 3

# ask sets state and close according to the first node that answers. If none does, state says why.
ask() {
	close=false
	for addr in $(echo "$MERIDIAN_ADDR" | tr , ' '); do
		# The token goes through a pipe, so that ps does not show it.
		if reply=$(echo "Authorization: Bearer $MERIDIAN_TOKEN" |
			curl -fsS -m 3 -H @- -G --data-urlencode "endpoint=$endpoint" "${addr%/}/api/v1/drained" 2>&1); then
			state=$(echo "$reply" | sed -n 's/.*"state": *"\([a-z]*\)".*/\1/p')
			case $(echo "$reply" | tr -d ' ') in
			*'"close":true'*) close=true ;;
			esac
			return
		fi
	done
	state="unknown (${reply%% after *})"
}

# reload_due succeeds if the server is told to close, and the last reload was RELOAD_EVERY seconds ago.
reload_due() {
	[ "$close" = true ] && [ "$every" -gt 0 ] && [ $((now - reloaded)) -ge "$every" ]
}

# apply makes FILE hold $1, and reloads the server if that is a change. A dead server cannot reload, so a failed reload
# is tried again after pauses that grow to about half a minute.
apply() {
	want=$1
	shift
	[ "$want" != "$applied" ] || reload_due || return 0
	applied=?
	echo "$want" >"$file" || return
	[ $((now - reloaded)) -ge "$pause" ] || return

	reloaded=$now
	if "$@"; then
		applied=$want pause=0
	else
		pause=$((pause < 16 ? 2 * pause + 1 : pause))
	fi
}

# begin_closing sets how long the server goes on closing connections after the answer has changed back. That is no time
# at first. After a relapse within ten minutes it is 30 s, and it doubles with each further one, up to eight minutes.
begin_closing() {
	closing=true
	if [ $((now - told)) -gt 600 ]; then
		hold=0
	elif [ "$hold" -lt 480 ]; then
		hold=$((hold > 0 ? 2 * hold : 30))
	fi
}

applied=$(cat "$file" 2>/dev/null) last= closing=false
now=0 told=0 hold=0 pause=0 # told is when the answer was last to close
trap 'close=false pause=0; apply "" "$@"; exit' HUP INT TERM
while :; do
	ask
	[ "$state $close" = "$last" ] || echo "$endpoint: $state, close: $close"
	[ "$last, $state" != "serving false, draining" ] || told=0 # a new drain is no relapse
	last="$state $close"

	now=$(date +%s)
	[ "$now" -ge "$reloaded" ] && [ "$now" -ge "$told" ] || reloaded=0 told=0 # the clock was set back
	if $close; then
		$closing || begin_closing
		told=$now
	elif [ $((now - told)) -ge "$hold" ]; then
		closing=false
	fi

	if $closing; then apply "$text" "$@"; else apply "" "$@"; fi
	sleep 1
done
