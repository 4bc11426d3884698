import { addressesOf } from '../api/addresses'
import type { Schemas } from '../api/client'
import { bare, serviceName } from '../api/names'
import type { Servers } from '../api/servers'
import { poolsOf } from '../api/standing'

type Config = Schemas['Config']

/** Every target that covers an endpoint, with the pools of those endpoints. */
function poolsByTarget({ regions = [], pools = [] }: Config): Map<string, Set<string>> {
  const providers = new Map(regions.map((r) => [r.name, r.provider]))
  const found = new Map<string, Set<string>>()
  for (const pool of pools) {
    for (const e of pool.endpoints ?? []) {
      const region = e.region ?? pool.region ?? ''
      const provider = providers.get(region)
      const targets = [
        region && `region/${region}`,
        provider && `provider/${provider}`,
        e.az && `az/${region}/${e.az}`,
        `pool/${pool.name}`,
        `endpoint/${pool.name}/${e.name}`,
        ...addressesOf(e).map((a) => `address/${a.replace(/\.$/, '')}`),
        ...Object.entries(e.labels ?? {}).map(([key, value]) => `label/${key}=${value}`),
      ]
      for (const target of targets)
        if (target) found.set(target, (found.get(target) ?? new Set<string>()).add(pool.name))
    }
  }
  return found
}

const order = ['region', 'provider', 'az', 'pool', 'service', 'label']

/** Everything but servers that a control can be set on, the widest kinds first. */
export function targetsOf(config: Config): string[] {
  const all = [...poolsByTarget(config).keys(), ...(config.services ?? []).map((s) => `service/${serviceName(s)}`)]
  return order.flatMap((kind) => all.filter((t) => t.startsWith(`${kind}/`)).sort())
}

/** The services whose answers a control on one of the targets can change. */
export function servicesAt(config: Config, ...targets: string[]): string[] {
  const byTarget = poolsByTarget(config)
  const pools = new Set(targets.flatMap((t) => [...(byTarget.get(t) ?? [])]))
  const templates = new Map(config.templates?.map((t) => [t.name, t.steer]))
  const uses = (s: Schemas['Service']) => [...poolsOf(s, templates)].some((p) => pools.has(p))
  return (config.services ?? [])
    .filter((s) => targets.includes(`service/${serviceName(s)}`) || uses(s))
    .map(serviceName)
}

/** The addresses by which a machine is drained: one of each family, since a second may be another machine's. */
function machineAddresses(target: string, servers: Servers): string[] {
  const all = servers.of(target)?.addresses ?? []
  return [false, true].flatMap((ipv6) => all.find((address) => address.includes(':') === ipv6) ?? [])
}

/** The endpoints that a drain of the server behind a target covers, unless it is narrowed. */
export function machineEndpoints(target: string, servers: Servers): Set<string> {
  const addresses = target.startsWith('address/') ? [bare(target)] : machineAddresses(target, servers)
  return new Set(addresses.flatMap((address) => servers.at(address)))
}

/** The targets that cover the whole server behind an endpoint. Any other target stands for itself. */
export function machineTargets(target: string, servers: Servers, hostnames = true): string[] {
  if (!target.startsWith('endpoint/')) return [target]

  const addresses = machineAddresses(target, servers)
  const endpoints = addresses.map((address) => servers.at(address))
  const targets = serverTargets(addresses, endpoints, hostnames)

  // There are none if it has only records, or just after an edit, while the servers and the pools are read again.
  return targets.length > 0 ? targets : [target]
}

/**
 * The targets that cover a server in every pool, given the endpoints that have each of its addresses.
 * Unless the cluster accepts `hostnames` as targets, a hostname takes one for each endpoint.
 */
export function serverTargets(addresses: string[], endpoints: string[][], hostnames: boolean): string[] {
  return addresses.flatMap((address, i) => {
    const earlier = new Set(endpoints.slice(0, i).flat())
    const further = endpoints[i]?.filter((id) => !earlier.has(id)) ?? []
    return further.length > 0 && (hostnames || /^[\d.]+$|:/.test(address)) ? `address/${address}` : further
  })
}
