import { type QueryFunctionContext, useQuery } from '@tanstack/react-query'

import { addressesOf } from './addresses'
import { type Schemas, read } from './client'
import { bare } from './names'
import { get } from './queries'

/** A machine, as the node groups and names endpoints. */
export interface Server {
  name: string
  region: string
  addresses: string[] // lowest first, or its hostname; empty if it has only records
  endpoints: string[] // IDs
}

export const poolOf = (endpoint: string): string => endpoint.split('/')[1] ?? ''

/** Returns the part of an item of `/servers` that does not change with health. */
export function serverOf({ name = '', region, addresses = [], endpoints }: Schemas['ServerSummary']): Server {
  return { name, region, addresses, endpoints }
}

/** Finds the servers behind endpoints and addresses. The pools tell which endpoints have each address. */
export class Servers {
  readonly all: readonly Server[]
  private readonly byTarget = new Map<string, Server>()
  private readonly byAddress = new Map<string, string[]>()

  constructor(all: readonly Server[], pools: readonly Schemas['Pool'][]) {
    this.all = all
    for (const server of all) this.addServer(server)
    for (const pool of pools) this.addPool(pool)
  }

  private addServer(server: Server) {
    for (const endpoint of server.endpoints) this.byTarget.set(endpoint, server)

    // An address that several servers have stands for the first whose lowest address it is.
    for (const address of server.addresses) {
      const target = `address/${address}`
      if (this.of(target)?.addresses[0] !== address) this.byTarget.set(target, server)
    }
  }

  private addPool(pool: Schemas['Pool']) {
    for (const e of pool.endpoints ?? []) {
      for (const written of addressesOf(e)) {
        const address = written.replace(/\.$/, '')
        if (!this.byAddress.has(address)) this.byAddress.set(address, [])
        this.byAddress.get(address)!.push(`endpoint/${pool.name}/${e.name}`)
      }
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

/** Stands in until the servers have loaded. */
export const noServers = new Servers([], [])

const everyServer = { params: { query: { merged: true, brief: true } } }

/** Every server with its state. */
export const serverList = get('/servers', everyServer)

interface Grouping {
  revision?: string // of the configuration, on which alone the grouping depends; absent if unknown
  servers: Server[]
}

async function readGrouping({ client, queryKey, signal }: QueryFunctionContext): Promise<Grouping> {
  const held = client.getQueryData<Grouping>(queryKey)
  if (!held) {
    const [pools, list] = await Promise.all([client.fetchQuery(get('/pools')), client.fetchQuery(serverList)]) // shared with the page

    // An edit can fall between the two responses, or overtake a request that was under way.
    const revision = (list.index ?? -1) >= (pools.index ?? 0) ? pools.etag : undefined
    const overtaken = client.getQueryState(serverList.queryKey)?.isInvalidated
    if (!overtaken) return { revision, servers: list.body.items.map(serverOf) }
  }

  // The regions are a short list that carries the revision. A shared request that is under way may have missed an edit.
  const { etag: revision } = await read('/regions', undefined, signal)
  if (held && revision === held.revision) return held

  const { body } = await read('/servers', everyServer, signal)
  return { revision, servers: body.items.map(serverOf) }
}

/** The servers as the node groups them. They are read again only when the configuration has changed. */
export const grouping = { queryKey: ['/pools', 'servers'], queryFn: readGrouping }

const onlyIfInvalidated = (query: { state: { isInvalidated: boolean } }) => query.state.isInvalidated

// If the servers cannot be read, endpoints stand for themselves, so that they can still be drained.
const unknownServers: Server[] = []

const indexes = new WeakMap<object, { pools: object; servers: Servers }>()

/** The configured servers. All callers share one index. One that is not `enabled` causes no read of the servers. */
export function useServers(enabled = true): Servers {
  const { data, isError } = useQuery({ ...grouping, enabled, refetchOnMount: onlyIfInvalidated })
  const all = data?.servers ?? (isError ? unknownServers : undefined)
  const pools = useQuery({ ...get('/pools'), refetchOnMount: onlyIfInvalidated }).data?.body.items
  if (!all || !pools) return noServers

  if (indexes.get(all)?.pools !== pools) indexes.set(all, { pools, servers: new Servers(all, pools) })
  return indexes.get(all)!.servers
}
