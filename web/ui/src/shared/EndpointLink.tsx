import { bare } from '../api/names'
import { useServers } from '../api/servers'
import { Go } from './Go'
import { some } from './number'

interface Props {
  id: string // of an endpoint, or "address/IP"
  addresses?: string[]
  withPool?: boolean // if the server is in several
  fw?: number
}

/** A server's name as a link to its page, with its further addresses below. */
export function EndpointLink({ id, addresses = [], withPool, fw }: Props) {
  const servers = useServers()
  const server = servers.of(id)
  const endpoint = id.startsWith('address/') ? server?.endpoints[0] : id
  if (!endpoint) return <span className="mono">{bare(id)}</span>

  const [pool = '', name = ''] = bare(endpoint).split('/')
  const further = addresses.filter((a) => a.replace(/\.$/, '') !== server?.addresses[0])
  return (
    <>
      <Go to="/health/$pool/$name" params={{ pool, name }} fw={fw} className="mono">
        {withPool ? servers.partName(id) : servers.name(id)}
      </Go>
      {further.length > 0 && <small className="address mono">{some(further, 2)}</small>}
    </>
  )
}
