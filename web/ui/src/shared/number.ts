/** A count for people: 10,000. */
export const count = new Intl.NumberFormat('en').format as (n: number) => string

/** Formats a load that may be unknown. */
export function loadText(load: number | undefined): string {
  if (load === undefined) return 'unknown'
  return count(load < 1000 ? Number(load.toPrecision(4)) : Math.round(load))
}

/** The first few names of a list: "a, b, c and 2 more". */
export const some = (names: readonly string[], most = 3): string =>
  names.slice(0, most).join(', ') + (names.length > most ? ` and ${count(names.length - most)} more` : '')
