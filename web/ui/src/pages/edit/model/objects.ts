import { toASCII } from 'punycode/punycode.es6.js'

import { kinds } from '../../../api/kinds.gen'
import { type Json, listOf, objectOf, textOf, valueAt, withItem, withValue } from './json'

export type Kind = (typeof kinds)[number]

/** The lists whose objects a form can create along with its own. */
export type Related = 'pools' | 'regions' | 'monitors'

export const kindOfList = (list: string): Kind => kinds.find((k) => k.list === list)!

/** "drill-plan" for drillPlan, as object IDs and review rules name the kind. */
export const idOf = (kind: Kind): string => kind.name.replace(/[A-Z]/g, (c) => `-${c.toLowerCase()}`)

/** "drill plan" for drillPlan. */
export const nounOf = (kind: Kind): string =>
  kind.name === 'zoneTransfer' ? 'outgoing transfer' : idOf(kind).replaceAll('-', ' ')

/** The kinds of which a review rule must name one to cover this kind. */
export const reviewedAs = (kind: Kind): string[] => [
  idOf(kind),
  ...(['secondaryZone', 'zoneTransfer', 'signingPolicy'].includes(kind.name) ? ['zone'] : []),
]

/** An object's name. A service may have only `names`, and a place is named after its network. */
export function nameOf(object: unknown): string {
  const o = objectOf(object)
  return textOf(o.name ?? listOf(o.names)[0] ?? o.cidr ?? (o.asn ? `AS${textOf(o.asn)}` : ''))
}

export const namesIn = (doc: Json, list: string): string[] => listOf(doc[list]).map(nameOf)

/** All objects of a document, each after those that it can refer to. */
export function objectsIn(doc: Json): { kind: Kind; at: string; name: string; object: unknown }[] {
  const lists = new Set([
    'regions',
    'providers',
    'monitors',
    'pools',
    'templates',
    'services',
    ...kinds.map((k) => k.list),
  ])
  return [...lists].flatMap((list) =>
    listOf(doc[list]).map((object, i) => ({
      kind: kindOfList(list),
      at: `/${list}/${i}`,
      name: nameOf(object),
      object,
    })),
  )
}

export function freeName(stem: string, taken: readonly string[], numbered = false): string {
  for (let n = 1; ; n++) {
    const name = n > 1 || numbered ? `${stem}-${n}` : stem
    if (!taken.includes(name)) return name
  }
}

const referring: Record<Related, RegExp> = {
  pools: /^\/(services|templates)\/.*\/pool$/,
  regions: /^\/pools\/\d+(\/endpoints\/\d+)?\/region$/,
  monitors: /^\/pools\/\d+(\/endpoints\/\d+)?\/(monitor|monitors\/\w+\/\d+)$/,
}

/** Pointers to the fields that refer to an object. */
export function references(node: unknown, list: Related, name: string, at = ''): string[] {
  if (typeof node !== 'object' || node === null) return node === name && referring[list].test(at) ? [at] : []
  return Object.entries(node).flatMap(([key, child]) => references(child, list, name, `${at}/${key}`))
}

/** Removes the new objects whose last reference an edit removed. `subject` is the form's own list. */
export function dropOrphans(before: Json, after: Json, subject?: string): Json {
  return (['pools', 'regions', 'monitors'] as const)
    .filter((list) => list !== subject)
    .reduce((doc, list) => {
      const used = (d: Json, name: string) => references(d, list, name).length > 0
      const orphan = (name: string) => namesIn(before, list).includes(name) && used(before, name) && !used(doc, name)
      const kept = listOf(doc[list]).filter((o) => !orphan(nameOf(o)))
      return kept.length === listOf(doc[list]).length ? doc : withValue(doc, `/${list}`, kept.length ? kept : undefined)
    }, after)
}

const stemOf = (doc: Json) =>
  /[a-z0-9][a-z0-9-]{0,40}/.exec(nameOf(valueAt(doc, '/services/0')).toLowerCase())?.[0] ?? 'pool'

/** The host that probes of the first service in a document ask for. A wildcard is asked for by a name that it covers. */
export function hostOf(doc: Json): string | undefined {
  return toASCII(nameOf(valueAt(doc, '/services/0')).replace(/^\*/, 'any').replace(/\.$/, '')) || undefined
}

/** The host for a monitor that is made without a service: that of the only service, if there is just one. */
export const soleHost = (config: Json) => (listOf(config.services).length === 1 ? hostOf(config) : undefined)

/** The host is literal, because `{service}` changes its meaning when a second service uses the pool. */
export const newMonitor = (starter: Json, name: string, host?: string): Json =>
  withValue({ ...starter, name }, '/https/host', host)

/** Adds an object to the document and refers to it at a pointer. */
export function withRelated(doc: Json, config: Json, list: Related, at: string, given: Json = {}): Json {
  const taken = [...namesIn(config, list), ...namesIn(doc, list)]
  const stem = textOf(given.name) || { pools: stemOf(doc), regions: 'region', monitors: 'health' }[list]
  const name = freeName(stem, taken, list === 'pools' && !given.name)
  const object = {
    pools: { name, endpoints: [{ name: 'server-1' }] },
    regions: { ...given, name },
    monitors: newMonitor(given, name, doc.services ? hostOf(doc) : soleHost(config)),
  }[list]
  return withItem(withValue(doc, at, name), `/${list}`, object)
}

/**
 * Gives the document's last pool a monitor: that of the pools beside it, or the cluster's only one, or else a new one.
 * A choice among the monitors of other services could check the wrong site.
 */
export function withMonitor(doc: Json, config: Json, starter: Json): Json {
  const at = `/pools/${listOf(doc.pools).length - 1}/monitor`
  const monitorsOf = (pools: unknown[]) => [...new Set(pools.map((p) => objectOf(p).monitor).filter(Boolean))]
  const stored = listOf(config.pools)
  const beside = [...listOf(doc.pools), ...stored.filter((p) => references(doc, 'pools', nameOf(p)).length > 0)]
  const only = [monitorsOf(stored), namesIn(config, 'monitors')].find((names) => names.length === 1)

  const monitor = monitorsOf(beside)[0] ?? namesIn(doc, 'monitors')[0] ?? only?.[0]
  return monitor ? withValue(doc, at, monitor) : withRelated(doc, config, 'monitors', at, starter)
}

/** Keeps the hosts of new monitors and the suggested pool names in step with the hostname until the user changes them. */
export function followHostname(before: Json, after: Json, config: Json): Json {
  const hosts = listOf(after.monitors)
    .flatMap((monitor, i) =>
      ['http', 'https'].filter((kind) => kind in objectOf(monitor)).map((kind) => `/monitors/${i}/${kind}/host`),
    )
    .filter((at) => valueAt(after, at) === hostOf(before))
  return renamePools(
    before,
    hosts.reduce((doc, at) => withValue(doc, at, hostOf(after)), after),
    config,
  )
}

/** Renames the suggested pools (www-1, www-2) after the hostname. */
function renamePools(before: Json, after: Json, config: Json): Json {
  if (stemOf(before) === stemOf(after)) return after
  return namesIn(after, 'pools').reduce((doc, old, i) => {
    if (!new RegExp(`^${stemOf(before)}-\\d+$`).test(old)) return doc
    const name = freeName(stemOf(after), [...namesIn(config, 'pools'), ...namesIn(doc, 'pools')], true)
    return [`/pools/${i}/name`, ...references(doc, 'pools', old)].reduce((d, at) => withValue(d, at, name), doc)
  }, after)
}
