import { type Json, listOf, objectOf, only, without } from './json'

export const branchKinds = {
  pool: { label: 'Pool', about: '' },
  failover: {
    label: 'Failover',
    about: 'Clients go to the first pool or branch in the list below that has available servers.',
  },
  weighted: {
    label: 'Weighted',
    about: 'Clients are split between the available pools or branches in proportion to their weights.',
  },
  nearest: { label: 'Nearest', about: 'Clients go to the nearest pool or branch that has available servers.' },
  latency: {
    label: 'Lowest latency',
    about:
      'Clients go to the pool or branch with the lowest measured latency. If there are no measurements, they go to the nearest one.',
  },
  geo: {
    label: 'By location',
    about:
      'Clients go to the pool or branch that best matches their location. For example, one for their country is preferred to one for their continent.',
  },
  template: { label: 'Template', about: '' },
}

export type BranchKind = keyof typeof branchKinds

const all = Object.keys(branchKinds) as BranchKind[]

export const branchKind = (branch: Json): BranchKind => all.find((k) => branch[k] !== undefined) ?? 'pool'
export const isLeaf = (kind: BranchKind): boolean => kind === 'pool' || kind === 'template'

/** The keys that a branch may have because of its parent's kind. */
const childKeys: Partial<Record<BranchKind, string[]>> = {
  weighted: ['weight'],
  nearest: ['weight', 'bias', 'place'],
  latency: ['weight', 'bias', 'place'],
  geo: ['match'],
}

/** Changes the kind of a branch. It keeps the children, and drops only the settings that the new kind rejects. */
export function withKind(branch: Json, to: BranchKind): Json {
  const from = branchKind(branch)
  const rest = without(branch, [...all, 'role', 'default', 'fence', ...(isLeaf(to) ? ['minAvailable'] : [])])
  const old = isLeaf(from)
    ? [only(branch, [from, 'role']), { pool: '' }]
    : [...listOf(branch[from]), ...(branch.default ? [branch.default] : [])]
  const rejected = (childKeys[from] ?? []).filter((key) => !childKeys[to]?.includes(key))
  const children = old.map((child) => without(objectOf(child), rejected))
  if (isLeaf(to)) return { [to]: '', ...only(children.find((c) => c[to]) ?? {}, [to, 'role']), ...rest }
  if (to === 'geo' && children.length > 1) return { geo: children.slice(0, -1), default: children.at(-1), ...rest }
  return { [to]: children, ...rest }
}
