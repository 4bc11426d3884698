import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { get } from '../../../api/queries'
import { SharedAddress } from '../../../shared/SharedAddress'
import { joined } from './address'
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
  const [typed, setTyped] = useState('')
  const [everywhere, setEverywhere] = useState(false)

  const remove = verb === 'Remove'
  const subject = { address: addresses.join('+'), services: everywhere ? undefined : [service] }
  const replacement = joined(typed) ? { ...subject, action: 'replaceServer', newAddress: joined(typed) } : undefined
  const edit = useEdit(remove ? { ...subject, action: 'removeServer' } : replacement, close)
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
