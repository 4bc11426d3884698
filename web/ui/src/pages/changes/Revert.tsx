import { Checkbox, List, Skeleton, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'

import { type Schemas, write } from '../../api/client'
import { isTransient, problemOf } from '../../api/problem'
import { useWrite } from '../../api/queries'
import { costly } from '../../api/refresh'
import { writeAsSeen } from '../../api/seen'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { type Copyable, because } from '../../shared/CopyAs'
import { Effects } from '../../shared/Effect'
import { ErrorBox } from '../../shared/ErrorBox'
import { LostProtection } from '../../shared/LostProtection'
import { Diff } from './Diff'

type Result = Schemas['ConfigResult']

/** Previews an undo or a rollback once its dialog opens, then applies it to the revision that was previewed. */
function useRevert(action: 'undo' | 'rollback', revision: number, current?: number) {
  const navigate = useNavigate()
  const [opened, setOpened] = useState(false)
  const [force, setForce] = useState(false)
  const url = `/revisions/{revision}/${action}` as const
  const path = { revision }
  const reread = () => write('post', url, { params: { path, query: { dryRun: true } } })
  const plan = useQuery({
    queryKey: ['/revisions', action, revision, current],
    enabled: opened,
    retry: false,
    gcTime: 0,
    meta: costly(15_000),
    queryFn: reread,
  })
  const apply = useWrite(async (reason: string) => {
    const shown = (body: unknown) => [(body as Result).changes, (body as Result).more]
    const done = await writeAsSeen({ seen: plan.data!, reread, shown }, ({ etag }) =>
      write('post', url, { params: { path, query: force ? { force } : {} } }, { etag, reason }),
    )
    await navigate({ to: '/changes/history/$revision', params: { revision: String((done.body as Result).revision) } })
  })
  const preview = plan.error ? undefined : (plan.data?.body as Result | undefined)
  const does = (reason: string): Copyable => ({
    curl: { method: 'POST', path: `/revisions/${revision}/${action}${force ? '?force=true' : ''}`, reason },
    cli: `${action} ${revision}${force ? ' --force' : ''}${because(reason)}`,
  })
  let refused: string | undefined
  if (plan.error && (opened || !isTransient(plan.error)))
    refused = plan.error.message.replace(/^./, (letter) => letter.toUpperCase())
  else if (opened && !preview) refused = 'Loading the preview…'
  else if (preview && !preview.changes?.length) refused = 'This would change nothing.'
  return {
    preview,
    readAt: plan.dataUpdatedAt,
    error: plan.error,
    apply,
    does,
    refused,
    force,
    setForce,
    open: () => setOpened(true),
    close: () => setOpened(false),
  }
}

type Revert = ReturnType<typeof useRevert>

function Force({ of }: { of: Revert }) {
  return (
    <Checkbox
      checked={of.force}
      onChange={(e) => of.setForce(e.currentTarget.checked)}
      label="Allow this large deletion"
    />
  )
}

function Preview({ of }: { of: Revert }) {
  // The dialog already shows the reason for a refusal; only a list of problems needs more room.
  if (of.error) return problemOf(of.error).problems?.length ? <ErrorBox error={of.error} /> : null
  if (!of.preview) return <Skeleton height={90} />
  const { warnings, warningCodes = [], changes = [] } = of.preview
  const needsForce = warningCodes.some((w) => w.code === 'needs-force')
  return (
    <>
      <LostProtection plan={of.preview} />
      <Effects of={of.preview} at={of.readAt} edits={changes} />
      <div style={{ maxHeight: 'min(320px, 30vh)', overflowY: 'auto' }}>
        <Diff edits={changes} more={of.preview.more} />
      </div>
      {warnings.length > 0 && (
        <details className="reasons" open={needsForce}>
          <summary>
            {warnings.length} warning{warnings.length === 1 ? '' : 's'} about the resulting configuration
          </summary>
          <List size="sm">
            {warnings.map((w) => (
              <List.Item key={w}>{w}</List.Item>
            ))}
          </List>
        </details>
      )}
      {needsForce && <Force of={of} />}
    </>
  )
}

const needsReview = (error: Error | null) => !!error && problemOf(error).code === 'needs-review'

/** Reverts one revision and keeps all later ones. Under a review rule it creates a draft instead. */
export function Undo({ revision, current }: { revision: Schemas['Revision']; current?: number }) {
  const n = revision.revision
  const navigate = useNavigate()
  const undo = useRevert('undo', n, current)
  const draft = { title: `Undo revision ${n}`, undo: n, force: undo.force || undefined }
  const propose = useWrite(async (reason: string) => {
    const { body } = await write('post', '/drafts', { body: draft }, { reason })
    await navigate({ to: '/changes/drafts/$id', params: { id: body.id } })
  })
  const common = {
    title: `Undo revision ${n}?`,
    needs: 'editor',
    reason: 'optional',
    danger: false,
    button: { variant: 'filled' },
    onClose: undo.close,
  } as const
  if (needsReview(undo.error) || needsReview(undo.apply.error)) {
    return (
      <ConfirmAction
        {...common}
        label="Propose undo"
        run={propose.mutateAsync}
        does={(reason) => ({ curl: { method: 'POST', path: '/drafts', body: draft, reason } })}
      >
        <Text size="sm">
          A review rule requires approval for this change, so the undo is saved as a draft. Nothing changes until the
          draft is approved and published.
        </Text>
        {(undo.force || problemOf(propose.error).code === 'needs-force') && <Force of={undo} />}
      </ConfirmAction>
    )
  }
  return (
    <ConfirmAction
      {...common}
      label="Undo this revision"
      run={undo.apply.mutateAsync}
      does={undo.does}
      onOpen={undo.open}
      refused={undo.refused}
    >
      <Text size="sm">
        This undoes only the changes of revision {n}, and keeps all later changes. The undo is recorded as a new
        revision.
      </Text>
      <Preview of={undo} />
    </ConfirmAction>
  )
}

/** Restores the configuration and zones of a revision, which discards all later changes to them. */
export function Rollback({
  to,
  label,
  current,
  oldest = 0,
}: {
  to: number
  label: string
  current?: number
  oldest?: number
}) {
  const rollback = useRevert('rollback', to, current)
  let refused = rollback.refused
  if (current === undefined) refused = 'Loading the latest revision…'
  else if (to >= current) refused = 'This is the current revision.'
  else if (to < oldest) refused = `You can only roll back as far as revision ${oldest}.`
  return (
    <ConfirmAction
      label={label}
      title={`Roll back to revision ${to}?`}
      needs="editor"
      refused={refused}
      run={rollback.apply.mutateAsync}
      does={rollback.does}
      onOpen={rollback.open}
      onClose={rollback.close}
    >
      <Text size="sm">
        This reverts <b>every change after revision {to}</b> to the configuration and zones. The rollback is checked
        like any other change and creates a new revision. Drains, tokens, secrets and cluster members are not affected.
      </Text>
      <Preview of={rollback} />
    </ConfirmAction>
  )
}
