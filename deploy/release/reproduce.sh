#!/bin/sh
# Builds the packages of the last commit twice, and fails if any file differs. Run it through `make reproducible`.
# The arguments go to `make packages`.
#
# The second build has another directory, time, time zone, umask and temporary directory. It starts with an empty build
# cache, and so compiles everything again.
set -eu

commit=$(git rev-parse HEAD)
[ -z "$(git status --porcelain)" ] || echo "Uncommitted changes are left out."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

out=bin/reproducible
rm -rf "$out"
mkdir -p "$out"

# build NAME ARGUMENT... builds a new clone, and leaves the result in $out/NAME.
build() {
	name=$1
	shift

	git clone --quiet --no-checkout . "$work/$name"
	git -C "$work/$name" checkout --quiet --detach "$commit"
	mkdir -p "$work/$name/bin/tools"
	cp bin/tools/nfpm "$work/$name/bin/tools"

	make -C "$work/$name" packages "$@"
	mv "$work/$name/bin/packages" "$out/$name"
}

umask 022
export TZ=UTC
build first "$@"

umask 077
export TZ=Asia/Tokyo GOCACHE="$work/cache" GOCACHEPROG='' TMPDIR="$work/tmp"
mkdir "$TMPDIR"
build second "$@"

if ! diff -rq "$out/first" "$out/second"; then
	echo "The two builds of $commit differ. Compare the files above, for example with diffoscope." >&2
	exit 1
fi

cat "$out/first/SHA256SUMS"
echo "The two builds of $commit are identical."
