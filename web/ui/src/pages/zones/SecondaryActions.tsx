import { Alert, Checkbox, Group, Text } from '@mantine/core'
import { useState } from 'react'

import { type Schemas, write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, shell } from '../../shared/CopyAs'
import { EditLink } from '../edit/EditLink'

type Status = Schemas['SecondaryStatus']
interface Props {
  status: Status
  size?: 'compact-xs' | 'compact-sm'
}

const pathOf = ({ name }: Status) => ({ params: { path: { name } } })

/** What can be done with a secondary zone. A member of a catalog follows the catalog, so it can only be refreshed. */
export function SecondaryActions({ status, size = 'compact-sm', removable }: Props & { removable?: boolean }) {
  const own = !status.memberOf
  return (
    <Group gap={6} justify="flex-end" wrap="nowrap">
      {own && (
        <EditLink to={`/edit/secondary-zone/${encodeURIComponent(status.name)}`} size={size} variant="default">
          Settings
        </EditLink>
      )}
      <Refresh status={status} size={size} />
      {own && <Promote status={status} size={size} />}
      {own && removable && <Remove status={status} size={size} />}
    </Group>
  )
}

function Refresh({ status: { name }, size }: Props) {
  const [full, setFull] = useState<true>()
  const refresh = useWrite(() =>
    write('post', '/secondary-zones/{name}/refresh', { params: { path: { name }, query: { full } } }),
  )
  return (
    <ConfirmAction
      label="Refresh"
      title={`Check the primaries of ${name} now?`}
      needs="editor"
      reason="none"
      danger={false}
      button={{ size }}
      onOpen={() => setFull(undefined)}
      run={refresh.mutateAsync}
      does={() => ({ cli: `zone secondary refresh ${shell(name)}${full ? ' --full' : ''}` })}
    >
      <Checkbox
        label="Transfer the whole zone again"
        description="If you select this, Meridian accepts the primary’s copy even if its serial number is older than the one that Meridian has."
        checked={!!full}
        onChange={(e) => setFull(e.currentTarget.checked || undefined)}
      />
    </ConfirmAction>
  )
}

function Promote({ status, size }: Props) {
  const promote = useWrite((reason: string) => write('delete', '/secondary-zones/{name}', pathOf(status), { reason }))
  return (
    <ConfirmAction
      label="Promote"
      title={`Make Meridian the primary for ${status.name}?`}
      needs="editor"
      reason="optional"
      danger={false}
      button={{ size }}
      run={promote.mutateAsync}
      does={(reason) => ({ cli: `zone secondary promote ${shell(status.name)}${because(reason)}` })}
    >
      <Text size="sm">
        Meridian stops copying {status.catalog ? 'the zones of this catalog' : 'this zone'} and keeps giving the same
        answers. You then edit the records here, and changes on the old primary no longer arrive.
      </Text>
    </ConfirmAction>
  )
}

function Remove({ status, size }: Props) {
  const remove = useWrite((reason: string) =>
    write('post', '/secondary-zones/{name}/remove', pathOf(status), { reason }),
  )
  return (
    <ConfirmAction
      label="Remove"
      title={`Remove the secondary zone ${status.name}?`}
      needs="editor"
      reason="optional"
      type={status.name}
      button={{ size }}
      run={remove.mutateAsync}
      does={(reason) => ({ cli: `zone secondary remove ${shell(status.name)}${because(reason)}` })}
    >
      <Text size="sm">
        Meridian deletes its copy of {status.catalog ? 'every zone in this catalog' : 'this zone'} and stops answering
        for it. The primary is not changed.
      </Text>
    </ConfirmAction>
  )
}

const listed = 10

/** The changes to a catalog that wait for approval. */
export function Held({ status }: Props) {
  const { name, serial, hold, held = [], awaiting = [] } = status
  const [keep, setKeep] = useState<true>()
  const approve = useWrite((reason: string) =>
    write(
      'post',
      '/secondary-zones/{name}/approve',
      { params: { path: { name }, query: { serial, keep } } },
      { reason },
    ),
  )
  const admit = useWrite(({ member, reason }: { member: string; reason: string }) =>
    write(
      'post',
      '/secondary-zones/{name}/members/{member}/approve',
      { params: { path: { name, member } } },
      { reason },
    ),
  )
  if (!hold && awaiting.length === 0) return null
  const dropped = held.slice(0, listed).join(', ') + (held.length > listed ? ` and ${held.length - listed} more` : '')
  return (
    <Alert color="yellow" variant="light" role="note" title={`The catalog ${name} needs your approval`}>
      {hold && (
        <Group justify="space-between" gap="xs" py={4}>
          <Text size="sm">
            The catalog no longer lists {dropped}, but Meridian keeps serving them: {hold}
          </Text>
          <ConfirmAction
            label="Approve"
            title={`Approve the removal of these zones from the catalog ${name}?`}
            needs="editor"
            reason="optional"
            run={approve.mutateAsync}
            onOpen={() => setKeep(undefined)}
          >
            <Text size="sm">Meridian will delete {dropped}, unless you select the option below.</Text>
            <Checkbox
              label="Keep them as ordinary zones"
              checked={!!keep}
              onChange={(e) => setKeep(e.currentTarget.checked || undefined)}
            />
          </ConfirmAction>
        </Group>
      )}
      {awaiting.slice(0, listed).map((member) => (
        <Group key={member} justify="space-between" gap="xs" py={4}>
          <Text size="sm">
            The new zone <b className="mono">{member}</b> lies below another zone that Meridian serves.
          </Text>
          <ConfirmAction
            label="Approve"
            title={`Start copying ${member}?`}
            needs="editor"
            reason="optional"
            run={(reason) => admit.mutateAsync({ member, reason })}
          >
            <Text size="sm">
              If you approve, whoever runs the catalog’s primary nameserver controls the DNS records for {member} and
              every name below it.
            </Text>
          </ConfirmAction>
        </Group>
      ))}
      {awaiting.length > listed && (
        <Text size="sm">More zones are waiting for approval. They appear here after you approve the zones above.</Text>
      )}
    </Alert>
  )
}
