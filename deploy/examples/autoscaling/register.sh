#!/bin/sh
# Keeps this server registered in a pool. On SIGTERM or SIGINT, it drains the server and deletes it.
# meridian sidecar does the same with fewer permissions.
#
# Usage: register.sh POOL NAME ADDRESS
#
# MERIDIAN_ADDR lists API addresses, separated by commas. MERIDIAN_TOKEN needs the editor role for the pool.
# The application must run until this script exits: with systemd, set After=nginx.service, KillMode=mixed and TimeoutStopSec=3min.
pool=$1 name=$2 address=$3
ttl=30 # the longest TTL of the pool's services

register() {
  for api in $(echo "$MERIDIAN_ADDR" | tr , ' '); do
    reply=$(echo "Authorization: Bearer $MERIDIAN_TOKEN" |
      curl -sS --fail-with-body --max-time 15 ${MERIDIAN_CA:+--cacert "$MERIDIAN_CA"} \
        -X PUT -H @- -H 'Content-Type: application/json' \
        -d "{\"name\": \"$name\", \"address\": \"$address\", \"owner\": \"autoscaler\", \"removeAfter\": \"10m\"}" \
        "$api/api/v1/pools/$pool/endpoints/$name") && return
    echo "$reply" >&2
  done
}

leave() {
  kill "$timer" 2>/dev/null
  drain=$(meridian drain "endpoint/$pool/$name" --reason "shutting down" --for 15m --timeout $((ttl + 15))s --yes -o yaml)
  drained=$?
  meridian delete "endpoint/$pool/$name" --yes
  deleted=$?
  [ $drained = 0 ] || sleep $((ttl + 1))

  # The drain would soon end by itself. Ending it now lets the server restart at once.
  id=$(printf '%s\n' "$drain" | sed -n 's/^id: //p')
  [ $deleted = 0 ] && [ -n "$id" ] && meridian undrain "$id"
  exit $deleted
}

trap leave TERM INT
while true; do
  register
  sleep 60 &
  timer=$!
  wait $timer
done
