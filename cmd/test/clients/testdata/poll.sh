#!/bin/sh
# The curl client of `make real-clients`. Each request is a new process, as in a script.
#
# usage: poll.sh URL
while :; do
	if body=$(curl -fsS --max-time 5 "$1" 2>&1); then
		echo "result: 200 $body"
	else
		echo "result: $body"
	fi

	sleep 1
done
