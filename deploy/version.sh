#!/bin/sh
# Prints the version of the sources in the current directory, which must be the repository's root.
#
#   v1.2.0, v1.2.0-3-g1a2b3c4d   from the nearest tag
#   v1.2.0+1a2b3c4d              without a tag: the changelog's newest release, and the commit
#   v1.2.0+unknown               without Git
#
# Uncommitted changes add "-dirty".
set -eu

release=$(sed -n 's/^## \([0-9][^ ]*\).*/v\1/p' CHANGELOG.md | head -n 1)

# Git alone would also find another repository, inside which a source archive was unpacked.
if [ -e .git ] && commit=$(git describe --always --dirty --abbrev=8 --exclude '*' 2>/dev/null); then
	git describe --tags --dirty 2>/dev/null || echo "$release+$commit"
else
	echo "$release+unknown"
fi
