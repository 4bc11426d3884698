// Forms edit a JSON document by pointer, so they never touch a field that they do not show.
// The document may come from the YAML editor: nothing here assumes that it has the right shape.

export type Json = Record<string, unknown>

export const isObject = (v: unknown): v is Json => typeof v === 'object' && v !== null && !Array.isArray(v)
export const objectOf = (v: unknown): Json => (isObject(v) ? v : {})
export const listOf = (v: unknown): unknown[] => (Array.isArray(v) ? v : [])
export const textOf = (v: unknown): string =>
  typeof v === 'string' ? v : v === undefined || v === null ? '' : JSON.stringify(v)
export const isBlank = (v: unknown): boolean =>
  v === undefined || v === null || v === '' || (Array.isArray(v) && v.length === 0)
export const keysOf = (pointer: string): string[] =>
  pointer
    .split('/')
    .slice(1)
    .map((k) => k.replaceAll('~1', '/').replaceAll('~0', '~'))
export const parentOf = (pointer: string): string => pointer.slice(0, Math.max(0, pointer.lastIndexOf('/')))
export const isWithin = (pointer: string, parent: string): boolean =>
  pointer === parent || pointer.startsWith(`${parent}/`)
export const without = (o: Json, keys: readonly string[]): Json =>
  Object.fromEntries(Object.entries(o).filter(([k]) => !keys.includes(k)))
export const only = (o: Json, keys: readonly string[]): Json =>
  Object.fromEntries(Object.entries(o).filter(([k]) => keys.includes(k)))

/** Deep equality that ignores the order of keys. */
export function same(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((v, i) => same(v, b[i]))
  return isObject(a) && isObject(b) && Object.keys({ ...a, ...b }).every((k) => same(a[k], b[k]))
}

export function valueAt(root: unknown, pointer: string): unknown {
  return keysOf(pointer).reduce((v, key) => (Array.isArray(v) ? v[Number(key)] : objectOf(v)[key]), root)
}

function replace(node: unknown, [key, ...rest]: string[], value: unknown): unknown {
  if (key === undefined) return value
  if (Array.isArray(node) && /^\d+$/.test(key)) {
    const child = replace(node[Number(key)], rest, value)
    return node.toSpliced(Number(key), 1, ...(child === undefined ? [] : [child]))
  }
  const child = replace(objectOf(node)[key], rest, value)
  return child === undefined ? without(objectOf(node), [key]) : { ...objectOf(node), [key]: child }
}

/** Returns a copy with the value at the pointer replaced. `undefined` removes it. */
export const withValue = (root: Json, pointer: string, value: unknown): Json =>
  objectOf(replace(root, keysOf(pointer), value))

/** Like `withValue`, but also removes the parents that a removal leaves empty. */
export function withPruned(root: Json, pointer: string, value: unknown): Json {
  const next = withValue(root, pointer, value)
  const parent = parentOf(pointer)
  return value === undefined && parent && same(valueAt(next, parent), {}) ? withPruned(next, parent, undefined) : next
}

export const withItem = (root: Json, pointer: string, item: unknown): Json =>
  withValue(root, pointer, [...listOf(valueAt(root, pointer)), item])

function byName(list: unknown): Map<unknown, unknown> | undefined {
  const map = new Map(listOf(list).map((v) => [objectOf(v).name ?? objectOf(v).pool, v]))
  return Array.isArray(list) && map.size === list.length && !map.has(undefined) ? map : undefined
}

/** Replays the edits that lead from `base` to `mine` on `theirs`. Where both changed a value, `mine` wins. */
export function rebase(base: unknown, mine: unknown, theirs: unknown): unknown {
  if (same(base, mine)) return theirs
  if (same(base, theirs)) return mine
  if (isObject(base) && isObject(mine) && isObject(theirs)) {
    const entries = Object.keys({ ...theirs, ...mine }).map((k) => [k, rebase(base[k], mine[k], theirs[k])])
    return Object.fromEntries(entries.filter(([, v]) => v !== undefined))
  }
  const [b, m, t] = [base, mine, theirs].map(byName)
  if (!b || !m || !t) return mine
  const order = same([...b.keys()], [...t.keys()]) ? [...m.keys()] : [...new Set([...t.keys(), ...m.keys()])]
  return order.map((name) => rebase(b.get(name), m.get(name), t.get(name))).filter((v) => v !== undefined)
}
