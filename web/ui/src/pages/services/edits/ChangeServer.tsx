import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { replaced, typedAddresses } from '../../../api/addresses'
import { get } from '../../../api/queries'
import { SharedAddress } from '../../../shared/SharedAddress'
import { EditBox, Field } from './EditBox'
import { useEdit } from './useEdit'

interface Props {
  verb: 'Replace' | 'Remove'
  service: string
  addresses: string[]
  close: () => void
}

/** Replaces or removes a server, in one service or in all. */
export default function ChangeServer({ verb, service, addresses, close }: Props) {
  const servers = useQuery(get('/servers', { params: { query: { service, address: addresses[0] } } }))
  const users = [...new Set(servers.data?.body.items.flatMap((s) => s.services))].filter((name) => name !== service)
  const [typed, setTyped] = useState(addresses.length > 1 ? addresses.join(', ') : '') // so that none is dropped by mistake
  const [everywhere, setEverywhere] = useState(false)

  const remove = verb === 'Remove'
  const services = everywhere ? undefined : [service]
  const move = replaced(addresses, typedAddresses(typed))
  const replacement = move && {
    action: 'replaceServer',
    services,
    address: move.from.join('+'),
    newAddress: move.to.join('+'),
  }
  const edit = useEdit(remove ? { action: 'removeServer', services, address: addresses.join('+') } : replacement, close)
  const noChoice =
    !everywhere &&
    edit.preview?.plan &&
    users.every((name) => edit.preview?.services.includes(name)) &&
    edit.preview.otherServices.length === 0

  return (
    <EditBox
      edit={edit}
      title={`${verb} server ${addresses.join(', ')}`}
      submit={`${verb} server`}
      fields={['/newAddress']}
      danger={remove}
      close={close}
    >
      {!remove && (
        <Field
          label="New address"
          required
          data-autofocus
          description="All of its IP addresses, or a hostname. The server keeps its other settings."
          value={typed}
          set={setTyped}
          error={edit.errorAt('/newAddress')}
        />
      )}
      <SharedAddress
        addresses={addresses}
        users={users}
        error={servers.error}
        offer={noChoice ? undefined : `${verb} it in every service`}
        included={everywhere}
        include={setEverywhere}
      />
    </EditBox>
  )
}
