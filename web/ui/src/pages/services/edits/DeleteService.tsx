import { Checkbox } from '@mantine/core'
import { useState } from 'react'

import { EditBox, Field } from './EditBox'
import { useEdit } from './useEdit'

/** Deletes a service, by default with the pools and monitors that only it uses. */
export default function DeleteService({
  service,
  close,
  done = close,
}: {
  service: string
  close: () => void
  done?: () => void
}) {
  const [keepRecords, setKeepRecords] = useState(false)
  const [keepPools, setKeepPools] = useState(false)
  const [typed, setTyped] = useState('')
  const edit = useEdit({ action: 'deleteService', services: [service], keepRecords, keepPools }, done)

  return (
    <EditBox
      edit={edit}
      title={`Delete service ${service}?`}
      submit="Delete"
      danger
      incomplete={typed !== service && !edit.needsReview}
      close={close}
    >
      {!edit.needsReview && (
        <Field
          label={
            <>
              Type <b>{service}</b> to confirm
            </>
          }
          data-autofocus
          value={typed}
          set={setTyped}
        />
      )}
      <Checkbox
        label="Keep its current answers as records"
        description="The hostname keeps resolving from static DNS records, without health checks or automatic failover."
        checked={keepRecords}
        onChange={(e) => setKeepRecords(e.currentTarget.checked)}
      />
      <Checkbox
        label="Keep its pools and monitors"
        description="Those that something else uses are always kept."
        checked={keepPools}
        onChange={(e) => setKeepPools(e.currentTarget.checked)}
      />
    </EditBox>
  )
}
