#!/bin/sh
# Runs a drill plan, and saves its report as drill.xml.
# Exits with 0 if the drill met its target, 2 if it did not, and 1 if it could not complete.
#
# Usage: drill.sh PLAN
#
# MERIDIAN_ADDR lists API addresses, separated by commas. MERIDIAN_TOKEN needs the operator role, without scopes.
set -euf
plan=${1:?give the name of a drill plan}
nodes=$(echo "$MERIDIAN_ADDR" | tr , ' ')
response=$(mktemp)
trap 'rm -f "$response"' EXIT
rm -f drill.xml

# api PATH [OPTIONS] calls the API. It tries the nodes in turn, and retries while none is available.
api() {
  path=$1
  shift
  for pause in 0 1 2 4 8 16 32 64 128; do
    sleep "$pause"
    for node in $nodes; do
      : > "$response"
      status=$(curl --silent --show-error --globoff --connect-timeout 5 --max-time 60 --write-out '%{http_code}' \
        --header "Authorization: Bearer $MERIDIAN_TOKEN" --output "$response" "$@" "${node%/}/api/v1$path") || continue
      case $status in
        2??) return ;;
        408 | 429 | 5??) echo "$node responded with status $status." >&2 ;;
        *) break 2 ;;
      esac
    done
  done
  cat "$response" >&2
  echo "The request for $path failed." >&2
  exit 1
}
# field NAME prints a top-level field of the last response, like jq -r .NAME.
field() { sed -n "s/^  \"$1\": //p" "$response" | sed 's/,$//; s/^"//; s/"$//'; }

# Start the drill. The key makes sure that a retry does not start a second one.
api /drills --header 'Content-Type: application/json' --header "Idempotency-Key: drill-$(date +%s)-$$" \
  --data "{\"plan\": \"$plan\", \"reason\": \"scheduled CI job\"}"
id=$(field id) index=$(field index)
echo "Started drill $id."

# Wait for the result, 30 s at a time, because proxies often close a connection that is silent for a minute.
while api "/drills/$id?until=finished&wait=30s&index=$index"; [ "$(field finished)" = false ]; do
  echo "Drill $id is in the phase $(field phase)."
done
phase=$(field phase) problem=$(field problem) result=$(field targetResult) achieved=$(field achieved)

# Save the report, whatever the result.
api "/reports/$id" --header 'Accept: application/xml'
cat "$response" > drill.xml

if [ "$phase" != done ]; then
  echo "Drill $id ended as $phase: $problem" >&2
  exit 1
fi
echo "Drill $id is done. Target: $result. Recovery time: ${achieved:-not measured}."
[ "$result" = met ] || exit 2
