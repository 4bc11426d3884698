#!/bin/sh
# Rebuilds users.gen.tsv: each country's internet users in thousands, as its population in 2022 times its latest share
# of internet users. Countries without such a share get the world's.
#
# Usage: policy/answers/capacity/users.sh CLONE
#
# CLONE is a Git clone of Gapminder's open-numbers/ddf--gapminder--systema_globalis. Update the commit in NOTICE too.
set -eu

show() { git -C "$1" show "HEAD:$2" | tr -d '\r' | sed "1d; s/^/$3,/"; }
points=countries-etc-datapoints/ddf--datapoints
{
	show "$1" ddf--entities--geo--country.csv code
	show "$1" "$points--internet_users--by--geo--time.csv" share
	show "$1" "$points--urban_population--by--geo--time.csv" people
	show "$1" "$points--rural_population--by--geo--time.csv" people
} | awk -F, '
	$1 == "code" && $7 ~ /^[A-Z][A-Z]$/ { code[$2] = $7 }
	$1 == "share" && $3 > year[$2] { year[$2] = $3; share[$2] = $4 / 100 }
	$1 == "people" && $3 == 2022 { people[$2] += $4 }
	END {
		for (c in people) if (c in share) { users += people[c] * share[c]; all += people[c] }
		for (c in people) if (c in code) printf "%s\t%.0f\n", code[c], 1 + people[c] * (c in share ? share[c] : users / all) / 1000
	}' | LC_ALL=C sort > "$(dirname "$0")/users.gen.tsv"
