import { useQuery } from '@tanstack/react-query'

import { addressesOf } from './addresses'
import type { Schemas } from './client'
import { bare } from './names'
import { get } from './queries'

/** A machine: the endpoints that have the same region and lowest address. policy/wording/servers.go has the same rule. */
export interface Server {
  name: string
  region: string
  addresses: string[] // lowest first, or its hostname; empty if it has only records
  endpoints: string[] // IDs
}

export const poolOf = (endpoint: string): string => endpoint.split('/')[1] ?? ''

/** A text that sorts addresses by value, IPv4 first. */
function sortKey(address: string): string {
  if (!address.includes(':')) return `4${address.replace(/\d+/g, (n) => n.padStart(3, '0'))}`

  const [head = '', tail = ''] = address.replace(/\w+/g, (group) => group.padStart(4, '0')).split('::')
  return `6${head.replaceAll(':', '')}${tail.replaceAll(':', '').padStart(32 - head.replaceAll(':', '').length, '0')}`
}

const dashed = (text: string) => text.replace(/[.:]/g, '-')

/** Whether an endpoint's name tells more than its address does. */
const isChosen = (name: string, address: string) => !/^server-\d+$/.test(name) && dashed(name) !== dashed(address)

/** Finds and names the servers behind the endpoints of some pools. */
export class Servers {
  readonly all: Server[] = []
  private readonly byTarget = new Map<string, Server>()
  private readonly byAddress = new Map<string, string[]>()

  constructor(pools: readonly Schemas['Pool'][]) {
    const byPlace = new Map<string, Server>()
    for (const pool of pools) {
      for (const e of pool.endpoints ?? []) {
        const id = `endpoint/${pool.name}/${e.name}`
        const region = e.region || pool.region || ''
        const addresses = addressesOf(e)
          .map((a) => a.replace(/\.$/, ''))
          .sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))
        const [main] = addresses

        const place = `${region} ${main ?? id}`
        const server = byPlace.get(place) ?? { name: main ?? bare(id), region, addresses: [], endpoints: [] }
        if (server.name === main && isChosen(e.name, main)) server.name = `${e.name} (${main})`

        byPlace.set(place, server)
        this.add(server, id, addresses)
      }
    }
  }

  private add(server: Server, endpoint: string, addresses: string[]) {
    if (server.endpoints.length === 0) this.all.push(server)
    server.endpoints.push(endpoint)
    this.byTarget.set(endpoint, server)

    for (const address of addresses) {
      if (!server.addresses.includes(address)) server.addresses.push(address)
      if (!this.byAddress.has(address)) this.byAddress.set(address, [])
      this.byAddress.get(address)!.push(endpoint)

      const target = `address/${address}`
      if (this.of(target)?.addresses[0] !== address) this.byTarget.set(target, server)
    }
  }

  /** The server of an endpoint's ID or of "address/IP" or "address/HOSTNAME". */
  of(target: string): Server | undefined {
    return this.byTarget.get(target)
  }

  /** The IDs of the endpoints that have an address or a hostname. */
  at(address: string): string[] {
    return this.byAddress.get(address) ?? []
  }

  /** "192.0.2.1", or "db1 (192.0.2.1)" if somebody named it. An endpoint that no longer exists is POOL/NAME. */
  name(target: string): string {
    return this.of(target)?.name ?? bare(target)
  }

  /** Like `name`, but with the pool if the target is only a part of its server. */
  partName(target: string): string {
    const partial = target.startsWith('endpoint/') && (this.of(target)?.endpoints.length ?? 0) > 1
    return this.name(target) + (partial ? ` in pool ${poolOf(target)}` : '')
  }

  /** Replaces the IDs of endpoints in a text from the API by their servers' names. */
  inText(text: string, form: 'name' | 'partName' = 'name'): string {
    return text.replace(/(?:endpoint[/ ])?([\w.-]+\/[\w.-]*\w)/g, (match, id: string) =>
      this.of(`endpoint/${id}`) ? this[form](`endpoint/${id}`) : match,
    )
  }
}

/** Stands in until the pools have loaded. */
export const noServers = new Servers([])

const indexes = new WeakMap<object, Servers>()

/** The configured servers. All callers share one index. */
export function useServers(): Servers {
  const pools = useQuery({ ...get('/pools'), refetchOnMount: (query) => query.state.isInvalidated }).data?.body.items
  if (!pools) return noServers

  if (!indexes.has(pools)) indexes.set(pools, new Servers(pools))
  return indexes.get(pools)!
}
