import { noServers } from '../api/servers'

export interface Told { text: string; fresh: boolean }

const ofEndpoint = /^(.* )(endpoint\/[^:]*\/([^/:]+)): (.*)$/

/** "nearest[0].pool web" becomes "pool web". The steering tree beside the reasons shows where the pool is. */
const withoutPaths = (text: string) => text.replace(/\S+\]\.pool /g, 'pool ')

/** An explanation's `tier`, whose values programs rely on, in the UI's words. */
export const tierText = (tier: string) => tier.replaceAll('endpoint', 'server')

/** Reasons of an answer, where what is said of many endpoints of a pool alike is said once. Those that are not in known are fresh. */
export function told(reasons: readonly string[], known?: ReadonlySet<string>, servers = noServers): Told[] {
  const list: (Told & { like?: string; names: string[] })[] = []
  for (const text of reasons) {
    const m = ofEndpoint.exec(text)
    const like = m ? `${m[1]}\n${m[4]}` : undefined
    const fresh = known !== undefined && !known.has(text)
    const last = list.at(-1)
    if (m && last && last.like === like && last.fresh === fresh) {
      last.names.push(servers.of(m[2]!)?.name ?? m[3]!)
      last.text = `${m[1]}${last.names.length} servers, ${last.names.length > 6 ? `${last.names.slice(0, 3).join(', ')} to ${last.names.at(-1)}` : last.names.join(', ')}: ${m[4]}`
    } else list.push({ text, fresh, like, names: m ? [servers.of(m[2]!)?.name ?? m[3]!] : [] })
  }
  return list.map(({ text, fresh }) => ({ text: servers.inText(withoutPaths(text.startsWith('answered from') ? tierText(text) : text)), fresh }))
}
