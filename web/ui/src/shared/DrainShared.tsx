import { useAddresses } from '../api/addresses'
import { useSharing } from '../api/sharing'
import { SharedAddress } from './SharedAddress'
import { serverTargets } from './targets'

interface Props {
  endpoint: string
  widened: boolean
  widen: (targets?: string[]) => void
}

/** Offers to widen a control from one endpoint to its whole server. */
export default function DrainShared({ endpoint, widened, widen }: Props) {
  const addresses = useAddresses().get(endpoint) ?? []
  const { byAddress, users, pending, error } = useSharing(endpoint, addresses)
  return (
    <SharedAddress
      addresses={addresses}
      users={pending || error ? [] : users}
      error={error}
      offer="Include every service that uses this server"
      included={widened}
      include={(on) => widen(on ? serverTargets(addresses, byAddress) : undefined)}
    />
  )
}
