/**
 * Maps each region to its provider, if that has no other region and both are among the lost targets. Losing either is
 * the same.
 */
export function soleProviders(
  lost: readonly (string | undefined)[],
  regions: readonly { name: string; provider?: string }[],
): Map<string | undefined, string> {
  const byProvider = Map.groupBy(regions, (region) => `provider/${region.provider ?? ''}`)
  const pairs = [...byProvider].flatMap(([provider, own]) =>
    own.length === 1 ? own.map((region) => [`region/${region.name}`, provider] as const) : [],
  )

  return new Map(pairs.filter((pair) => pair.every((target) => lost.includes(target))))
}
