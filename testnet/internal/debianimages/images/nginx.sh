#!/bin/sh
# Starts nginx, and sends it one request.
set -eu
/usr/sbin/nginx -g 'daemon off;' &
trap 'kill $!; wait' EXIT
until curl -fs --noproxy '*' -o /dev/null http://127.0.0.1/; do
	kill -0 $!
	sleep 0.02
done
echo ready
