import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'

import { type Got, type Schemas, write } from '../../../api/client'
import { problemOf } from '../../../api/problem'
import { useWrite } from '../../../api/queries'
import { costly } from '../../../api/refresh'
import { writeAsSeen } from '../../../api/seen'
import { forField } from '../../edit/model/changes'
import { tryChecks } from '../../edit/trial'

/** An edit for the node to build. With `keepPools`, a deletion takes only the service. */
export type Outline = Schemas['EditOutline'] & { keepPools?: boolean }

type Preview = Schemas['EditSuggestion'] & { plan?: Schemas['ConfigResult'] }

function serviceOnly({ services = [], keepRecords, force }: Outline): Preview {
  const deletes = services.map((name) => `service/${name}`)
  const changes = deletes.map((object) => ({ deleteObject: { object, keepRecords, force } }))
  return {
    summary: `Delete service ${services.join()}`,
    changes,
    deletes,
    services,
    otherServices: [],
    notes: [],
    warnings: [],
  }
}

async function previewOf(request: string, signal?: AbortSignal): Promise<Got<Preview>> {
  const { keepPools, ...body } = JSON.parse(request) as Outline
  const edit = keepPools ? serviceOnly(body) : (await write('post', '/suggestions/edit', { body, signal })).body
  if (edit.changes.length === 0) return { body: edit }

  const plan = await write('post', '/changes/plan', { body: { changes: edit.changes }, signal })
  return { body: { ...edit, plan: plan.body } }
}

const shown = (p: Preview) => [p.services, p.warnings, p.plan?.changes]

function problemsOf(error: unknown) {
  if (!error) return []

  const { problems, detail, code: general } = problemOf(error)
  const list = problems?.length ? problems : [{ message: detail }]
  return list.map(({ pointer = '', message, code = general }) => ({
    pointer,
    code,
    message: code === 'needs-replace' ? forField(message, code) : forField(message).replace('use --force', 'force it'),
  }))
}

export type Edit = ReturnType<typeof useEdit>

/** Previews an edit shortly after the last keystroke, and saves it. `outline` is undefined while input is missing. */
export function useEdit(outline: Outline | undefined, done: () => void) {
  const navigate = useNavigate()
  const [force, setForce] = useState(false)
  const [replaceRecords, setReplaceRecords] = useState(false)
  const options = { force: force || undefined, replaceRecords: replaceRecords || undefined }
  const now = outline ? JSON.stringify({ ...outline, ...options }) : ''
  const [asked] = useDebouncedValue(now, 400)

  const save = useWrite(
    async (input: { request: string; seen: Got<Preview>; reason: string; how: 'apply' | 'anyway' | 'draft' }) => {
      const { request, seen, reason, how } = input
      const { summary, changes, notes } = seen.body
      const trial = how === 'apply' ? await tryChecks(changes, true) : {}
      if (trial.objection) return trial.objection

      const basis = { seen, shown, reread: () => previewOf(request) }
      if (how === 'draft') {
        const draft = await writeAsSeen(basis, ({ body }) =>
          write('post', '/drafts', { body: { title: summary.slice(0, 200), changes: body.changes } }, { reason }),
        )
        await navigate({ to: '/changes/drafts/$id', params: { id: draft.body.id } })
      } else {
        const written = await writeAsSeen(basis, ({ body }) =>
          write('post', '/changes', { body: { reason: reason || summary, changes: body.changes } }),
        )
        const { revision, unpublished } = written.body
        const saved = {
          what: `“${summary}”`,
          revision,
          unpublished,
          undoable: true,
          trial: trial.note,
          warnings: trial.warnings,
          notes: outline?.action === 'addServer' ? [] : notes,
        }
        await navigate({
          href: outline?.action === 'deleteService' ? '/services' : location.pathname + location.search,
          state: { saved },
          replace: true,
        })
      }

      done()
      return undefined
    },
  )

  const query = useQuery({
    queryKey: ['/config', 'edit', asked],
    enabled: asked !== '' && !save.isPending,
    gcTime: 0,
    meta: costly(15_000),
    staleTime: 0,
    retry: (count, error) => count < 2 && [0, 412, 429, 503].includes(problemOf(error).status),
    queryFn: ({ signal }) => previewOf(asked, signal),
  })

  const current = now !== '' && asked === now
  const seen = current && !query.error ? query.data : undefined
  const attempt = save.variables?.request === now ? save : undefined
  const problems = problemsOf(current && query.error)
  const codes = [...problems, ...problemsOf(attempt?.error), ...(seen?.body.plan?.warningCodes ?? [])].map(
    (p) => p.code,
  )
  return {
    preview: seen?.body,
    readAt: query.dataUpdatedAt,
    pending: now !== '' && !seen && problems.length === 0,
    problems,
    errorAt: (pointer: string) => problems.find((p) => p.pointer === pointer)?.message,
    needsReview: codes.includes('needs-review'),
    needsForce: codes.includes('needs-force'),
    force,
    setForce,
    recordsInWay: codes.includes('needs-replace'),
    replaceRecords,
    setReplaceRecords,
    saving: save.isPending,
    failure: attempt?.error,
    objection: attempt?.data,
    save: (how: 'apply' | 'anyway' | 'draft', reason: string) =>
      seen && save.mutate({ request: now, seen, how, reason: reason.trim() }),
  }
}
