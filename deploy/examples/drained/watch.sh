#!/bin/sh
# Asks Meridian every second whether this server is drained. When the answer changes, it writes TEXT to FILE, or empties
# it, and runs COMMAND to reload the server. Every failure counts as "not drained".
#
# usage: watch.sh ENDPOINT FILE TEXT COMMAND...
#
# MERIDIAN_ADDR lists API addresses, separated by commas. MERIDIAN_TOKEN needs the drain-status or observer role.
# If RELOAD_EVERY is set, COMMAND runs again after that many seconds for as long as the server is drained.
# For a private certificate authority, set CURL_CA_BUNDLE.
set -u
[ $# -ge 4 ] || { echo "usage: $0 ENDPOINT FILE TEXT COMMAND..." >&2; exit 2; }
: "${MERIDIAN_ADDR:?}" "${MERIDIAN_TOKEN:?}"
endpoint=$1 file=$2 text=$3 every=${RELOAD_EVERY:-0} reloaded=0
case $every in *[!0-9]*) echo "RELOAD_EVERY must be a number of seconds" >&2; exit 2 ;; esac
shift 3

# ask prints the state according to the first node that answers, or why none did.
ask() {
	for addr in $(echo "$MERIDIAN_ADDR" | tr , ' '); do
		# The token goes through a pipe, so that ps does not show it.
		if reply=$(echo "Authorization: Bearer $MERIDIAN_TOKEN" |
			curl -fsS -m 3 -H @- -G --data-urlencode "endpoint=$endpoint" "${addr%/}/api/v1/drained" 2>&1); then
			echo "$reply" | sed -n 's/.*"state": *"\([a-z]*\)".*/\1/p'
			return
		fi
	done
	echo "unknown (${reply%% after *})"
}

# reload_due succeeds if the server is drained, and the last reload was RELOAD_EVERY seconds ago.
reload_due() {
	[ -n "$want" ] && [ "$every" -gt 0 ] && [ $(($(date +%s) - reloaded)) -ge "$every" ]
}

# apply makes FILE hold $1, and reloads the server if that is a change. A failed reload is tried again.
apply() {
	want=$1
	shift
	[ "$want" != "$applied" ] || reload_due || return 0
	applied=? reloaded=$(date +%s)
	echo "$want" >"$file" && "$@" && applied=$want
}

applied=$(cat "$file" 2>/dev/null) last=
trap 'apply "" "$@"; exit' HUP INT TERM
while :; do
	state=$(ask)
	[ "$state" = "$last" ] || echo "$endpoint: $state"
	last=$state
	if [ "$state" = drained ]; then apply "$text" "$@"; else apply "" "$@"; fi
	sleep 1
done
