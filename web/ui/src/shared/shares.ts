/** Rounds shares (0 to 1) to whole `units` and keeps their total: the largest remainders round up. */
export function apportion(shares: readonly number[], units = 100): number[] {
  const exact = shares.map((share) => share * units)
  const missing = Math.round(exact.reduce((sum, v) => sum + (v % 1), 0))
  const byRemainder = exact.map((v, i) => ({ i, rest: v % 1 })).sort((a, b) => b.rest - a.rest)
  const up = new Set(byRemainder.slice(0, missing).map((r) => r.i))
  return exact.map((v, i) => Math.floor(v) + (up.has(i) ? 1 : 0))
}

/** Formats a single share as the CLI's formatPercent does: 47 %, 4.0 %, under 0.1 %. For the parts of one whole, use `percents`. */
export function percent(share: number): string {
  const p = share * 100
  if (p === 0) return '0 %'
  if (p >= 99.95) return '100 %'
  // Go rounds an exact tie to the even digit, and toFixed rounds it up.
  if (p >= 10) return `${p % 2 === 0.5 ? Math.floor(p) : p.toFixed(0)} %`
  return p >= 0.1 ? `${(p % 1 === 0.25 ? p - 0.05 : p).toFixed(1)} %` : 'under 0.1 %'
}

/** Formats the shares of one whole in tenths that add up to 100 %, as the CLI's roundPercentages does. */
export function percents(shares: readonly number[]): string[] {
  return apportion(shares, 1000).map((tenths, i) => (tenths === 0 ? percent(shares[i]!) : `${tenths / 10} %`))
}

/** Like `percents`, for shares that are looked up by key. */
export function percentsBy<K>(shares: Iterable<readonly [K, number]>): Map<K, string> {
  const list = [...shares]
  const texts = percents(list.map(([, share]) => share))
  return new Map(list.map(([key], i) => [key, texts[i]!]))
}

/** The difference between two shares as `percents` shows them: "+12 %", or "" if there is none. */
export function shift(before = '0 %', after = '0 %'): string {
  const value = (text: string) => parseFloat(text) || 0
  const by = Math.round((value(after) - value(before)) * 10) / 10
  return by === 0 ? '' : `${by > 0 ? '+' : '−'}${Math.abs(by)} %`
}

/** Percentages for the first rows of a list, followed by one for all the rest. */
export function topPercents(shares: number[], rows: number): string[] {
  return percents([...shares.slice(0, rows), shares.slice(rows).reduce((sum, share) => sum + share, 0)])
}
