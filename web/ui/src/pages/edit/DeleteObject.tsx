import { Checkbox, Text } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'

import { write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { useForm } from './fields/context'
import { reviewRule } from './model/changes'
import { type Kind, idOf, nounOf } from './model/objects'
import { configPaths } from './useEditor'

const consequences: Record<string, string> = {
  service:
    'DNS answers for this hostname will no longer contain the service’s endpoints. The pools that the service uses are kept.',
  safetyRule: 'Once you delete this rule, it no longer blocks risky changes. No clients move.',
  zoneTransfer:
    'The secondary nameservers that copy these zones get no more changes, and keep serving old answers until their copy expires. Remove their NS records first.',
}

/** Deletes the edited object, or proposes that in a draft if a review rule covers it. */
export function DeleteObject({
  kind,
  name,
  revision,
  next,
  done,
}: {
  kind: Kind
  name: string
  revision: number
  next: string
  done: () => void
}) {
  const [keepRecords, setKeepRecords] = useState<true>()
  const rule = reviewRule(useForm().config, keepRecords ? [idOf(kind), 'zone'] : [idOf(kind)])
  const navigate = useNavigate()
  const title = `Delete ${nounOf(kind)} ${name}`
  const service = kind.name === 'service'
  const remove = useWrite(async (reason: string) => {
    const changes = [{ ifMatch: revision, deleteObject: { object: `${idOf(kind)}/${name}`, keepRecords } }]
    const draft = rule ? await write('post', '/drafts', { body: { title, changes } }, { reason }) : undefined
    if (!draft)
      await write(
        'delete',
        `${kind.path}/{name}` as '/services/{name}',
        { params: { path: { name }, query: { keepRecords } } },
        { etag: `"${revision}"`, reason },
      )
    done()
    await navigate({ href: draft ? `/changes/drafts/${draft.body.id}` : next })
  }, configPaths)
  return (
    <ConfirmAction
      label="Delete"
      title={`${title}?`}
      needs="editor"
      reason="optional"
      type={service && !rule ? name : undefined}
      run={remove.mutateAsync}
    >
      <Text size="sm">
        {consequences[kind.name] ??
          `No clients move, because you can delete a ${nounOf(kind)} only when nothing uses it.`}
        {rule && ` Review rule ${rule} requires approval, so this creates a draft.`}
      </Text>
      {service && (
        <Checkbox
          label="Keep its current answers as records"
          description="The hostname keeps resolving from static DNS records, without health checks or failover."
          checked={!!keepRecords}
          onChange={(e) => setKeepRecords(e.currentTarget.checked || undefined)}
        />
      )}
    </ConfirmAction>
  )
}
