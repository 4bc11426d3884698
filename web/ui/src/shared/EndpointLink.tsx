import { useAddresses } from '../api/addresses'
import { bare } from '../api/names'
import { Go } from './Go'

const most = 2 // addresses; the endpoint's page has all

/** An endpoint's name as a link to its page, with its addresses below. */
export function EndpointLink({ id, addresses = [], fw }: { id: string; addresses?: string[]; fw?: number }) {
  const [pool = '', name = ''] = bare(id).split('/')
  return (
    <>
      <Go to="/health/$pool/$name" params={{ pool, name }} fw={fw} className="mono">
        {bare(id)}
      </Go>
      {addresses.length > 0 && (
        <small className="address mono">
          {addresses.slice(0, most).join(', ')}
          {addresses.length > most && ` and ${addresses.length - most} more`}
        </small>
      )}
    </>
  )
}

/** Like `EndpointLink`, but it looks the addresses up. */
export const AddressedLink = ({ id }: { id: string }) => <EndpointLink id={id} addresses={useAddresses().get(id)} />
