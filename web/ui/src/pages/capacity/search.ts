export interface CapacitySearch {
  lose?: string
  at?: 'peak'
  assume?: string[]
  draft?: string
}

const text = (value: unknown) => (typeof value === 'string' && value ? value : undefined)

export function validateSearch(search: Record<string, unknown>): CapacitySearch {
  const assume = [search.assume].flat().flatMap((value) => text(value) ?? [])
  return {
    lose: text(search.lose),
    at: search.at === 'peak' ? 'peak' : undefined,
    assume: assume.length > 0 ? assume : undefined,
    draft: text(search.draft),
  }
}
