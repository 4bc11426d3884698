import { Text } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'

import { write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { useForm } from './fields/context'
import { reviewRule } from './model/changes'
import { type Kind, idOf, nounOf } from './model/objects'

const consequences: Record<string, string> = {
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
  const rule = reviewRule(useForm().config, [idOf(kind)])
  const navigate = useNavigate()
  const title = `Delete ${nounOf(kind)} ${name}`
  const remove = useWrite(async (reason: string) => {
    const changes = [{ ifMatch: revision, deleteObject: { object: `${idOf(kind)}/${name}` } }]
    const draft = rule ? await write('post', '/drafts', { body: { title, changes } }, { reason }) : undefined
    if (!draft)
      await write(
        'delete',
        `${kind.path}/{name}` as '/services/{name}',
        { params: { path: { name } } },
        { etag: `"${revision}"`, reason },
      )
    done()
    await navigate({ href: draft ? `/changes/drafts/${draft.body.id}` : next })
  })
  return (
    <ConfirmAction label="Delete" title={`${title}?`} needs="editor" reason="optional" run={remove.mutateAsync}>
      <Text size="sm">
        {consequences[kind.name] ??
          `No clients move, because you can delete a ${nounOf(kind)} only when nothing uses it.`}
        {rule && ` Review rule ${rule} requires approval, so this creates a draft.`}
      </Text>
    </ConfirmAction>
  )
}
