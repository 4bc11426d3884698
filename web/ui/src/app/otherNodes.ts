import type { Schemas } from '../api/client'

/** How to reach another node's UI: at `origin`, or with the command `tunnel` if it listens only on loopback. */
export interface OtherNode {
  name: string
  origin?: string
  tunnel?: string
}

type Member = Schemas['MemberStatus']

const isLoopback = (host: string) => /^(localhost|127\.[\d.]+|\[::1\])$/.test(host)
const isWildcard = (host: string) => ['', '0.0.0.0', '[::]'].includes(host)
const hostAndPort = (address = '') => /^([\w.-]*|\[[\da-f:.]+\]):(\d+)$/i.exec(address)?.slice(1) ?? []

function wayTo({ node: name, api, cluster }: Member, self: string, page: URL): OtherNode {
  // A page at ns1.example.com suggests ns2.example.com, which suits certificates and proxies better than an address.
  const [label, ...domain] = page.host.split('.')
  if (label === self && domain.length > 1 && /^[a-z][\w-]*$/i.test(name))
    return { name, origin: `${page.protocol}//${name}.${domain.join('.')}` }

  const [listener = '', port] = hostAndPort(api)
  const [machine] = hostAndPort(cluster)
  if (!port || !machine) return { name }

  if (isLoopback(listener) && !isLoopback(machine))
    return { name, tunnel: `ssh -L ${port}:${api} ${machine.replace(/[[\]]/g, '')}` }
  return { name, origin: `${page.protocol}//${isWildcard(listener) ? machine : listener}:${port}` }
}

/** The other nodes that serve the UI, beginning with those that were reachable. */
export function otherNodes({ node, members }: Pick<Schemas['ClusterStatus'], 'node' | 'members'>, page: URL) {
  return members
    .filter((m) => m.node !== node && !m.agent)
    .sort((a, b) => Number(b.reachable) - Number(a.reachable) || a.node.localeCompare(b.node))
    .map((m) => wayTo(m, node, page))
}
