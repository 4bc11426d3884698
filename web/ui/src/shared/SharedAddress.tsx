import { Alert, Checkbox } from '@mantine/core'

import { ErrorBox } from './ErrorBox'
import { count } from './number'

const most = 8 // names before the rest is folded

interface Props {
  addresses: string[]
  users: string[]
  error?: unknown // why the users are not known
  offer?: string // the label of the checkbox that includes them
  included: boolean
  include: (on: boolean) => void
}

/** Names the other services that use a server, and offers to include them in what is done to it. */
export function SharedAddress({ addresses, users, error, offer, included, include }: Props) {
  if (users.length === 0 && !included) return <ErrorBox error={error} title="Other services may use this address too" />
  return (
    <Alert color="blue" p="xs" role="note" className="anywhere">
      <span className="mono">{addresses.join(', ')}</span> {addresses.length > 1 ? 'are' : 'is'} also used by{' '}
      <b>{users.slice(0, most).join(', ') || 'no other service'}</b>
      {users.length > most ? (
        <details>
          <summary>and {count(users.length - most)} more</summary>
          {users.slice(most).join(', ')}
        </details>
      ) : (
        '.'
      )}
      {offer && (
        <Checkbox mt="xs" label={offer} checked={included} onChange={(e) => include(e.currentTarget.checked)} />
      )}
    </Alert>
  )
}
