import { useQueryClient } from '@tanstack/react-query'
import { type HistoryState, useNavigate } from '@tanstack/react-router'
import { useMemo, useState } from 'react'

import { newKey, write } from '../../api/client'
import { useWhyNot } from '../../api/guard'
import { problemOf } from '../../api/problem'
import { refreshAll } from '../../api/refresh'
import type { FormState } from './fields/context'
import {
  type Base,
  type Issue,
  asMerge,
  asRemovals,
  asWrites,
  issuesOf,
  nameIssues,
  plain,
  reviewRule,
} from './model/changes'
import { type Json, objectOf, rebase, same, valueAt, withValue } from './model/json'
import { type Kind, dropOrphans, followHostname, nameOf, nounOf, objectsIn, reviewedAs } from './model/objects'
import { emptyOutline, pointIntoOutline } from './model/outline'
import { locate, readText, writeText } from './model/text'
import { type Objection, tryChecks } from './trial'
import { usePlan } from './usePlan'
import { useReaddress } from './useReaddress'
import { useSlots } from './useSlots'
import { useSuggestion } from './useSuggestion'
import { type Work, useWork } from './useWork'

/** Describes what an editor edits. */
export interface Subject {
  id: string // the key for unsaved work
  kind?: Kind // without it, the editor merges a whole document, which may replace existing objects
  name?: string // of the stored object; absent for a new one
  start?: (config: Json, stored: Json, starter: Json, level: number) => Json
  proposal?: boolean // text only, and always saved as a draft
  next: (name?: string) => string // the page to open after saving, or without a name after cancelling
}

/** The cluster's current state. */
export interface Current {
  config: Json
  zones: string[]
  starter: Json // the settings of a new monitor
  level: number // the cluster's feature level
  stored?: Base
  deleted: boolean
}

export type EditorState = ReturnType<typeof useEditor>

/** The state of an editor: its input, the problems with it, its preview, and how to save it. */
export function useEditor({ id, kind, start, proposal, next }: Subject, current: Current) {
  const { config, zones, starter, level, stored, deleted } = current
  const newService = kind?.list === 'services' && !stored
  const fresh = (asText = proposal): Work => {
    const doc = start?.(config, stored?.doc ?? {}, starter, level) ?? stored?.doc ?? {}
    const outline = newService && !asText ? emptyOutline : undefined
    return { doc, outline, initial: doc, base: stored, asText, text: asText ? writeText(doc) : undefined }
  }
  const input = useWork(id, fresh)
  const { work, dirty } = input
  const { base, outline, text = '' } = work
  const [submitted, setSubmitted] = useState(false)
  const [force, setForce] = useState<true>()
  const [replaceRecords, setReplaceRecords] = useState<true>()
  const options = { force, replaceRecords }
  const [saving, setSaving] = useState<'apply' | 'draft'>()
  const [failure, setFailure] = useState<{ request: string; doc: Json; key?: string; issues: Issue[] }>()
  const [stopped, setStopped] = useState<{ doc: Json; objection: Objection }>()
  const queries = useQueryClient()
  const navigate = useNavigate()

  const outdated = !saving && stored?.revision !== base?.revision
  if (outdated && !dirty) input.reset(fresh(work.asText))
  const suggestion = useSuggestion(newService ? work : undefined, zones, replaceRecords, !saving)
  const { zone } = suggestion
  const doc: Json = suggestion.service?.document ?? work.doc
  const readdress = useReaddress(work, !saving)
  const syntax = useMemo(
    () => (work.unreadable ? readText(text, kind?.list).issues : []),
    [work.unreadable, text, kind],
  )
  const local = [
    ...syntax,
    ...suggestion.issues,
    ...readdress.issues,
    ...(kind && !saving && !work.unreadable ? nameIssues(doc, config, base) : []),
  ]
  const removals = asRemovals(doc, base)
  const complete = outline ? !!suggestion.service : !work.unreadable && !suggestion.pending && !readdress.pending
  const plan = usePlan(
    [...readdress.parts, ...asMerge(doc, zone, options), ...removals],
    dirty && complete && !outdated && !saving,
  )
  const rejected = failure?.doc === doc && !outdated && local.length === 0 ? failure.issues : []
  const found = [...local, ...(plan.issues.length ? plan.issues : rejected)]
  const placed = work.asText ? locate(text, found, kind?.list) : found
  const { register, issues, missing } = useSlots(outline ? found.map(pointIntoOutline) : placed, submitted)

  const name = kind ? nameOf(valueAt(doc, `/${kind.list}/0`)) : ''
  const changed = objectsIn(doc).filter((o) => !same(o.object, valueAt(base?.doc, o.at)))
  const rule = reviewRule(config, [
    ...changed.flatMap((o) => reviewedAs(o.kind)),
    ...(zone || replaceRecords ? ['zone'] : []),
  ])
  const defaultTitle = kind
    ? `${base ? 'Edit' : 'Create'} ${nounOf(kind)} ${name}`.slice(0, 200)
    : 'Update the configuration'
  const outOfScope = plan.refusal === 'forbidden' && !plan.pending ? plan.issues[0]?.message : undefined
  const denied =
    useWhyNot('editor') ??
    (deleted ? `Someone deleted ${name}. To create it again, copy the YAML into a new form.` : outOfScope)
  const untouched = !work.unreadable && (kind ? same(doc, base?.doc) : !dirty)
  const blocked =
    denied ??
    (suggestion.pending || readdress.pending ? 'Checking your input…' : undefined) ??
    (outdated ? 'Load the latest version first.' : untouched ? 'There are no changes to save.' : undefined)
  const parts = kind
    ? [...readdress.parts, ...asWrites(doc, base, zone, options), ...removals]
    : asMerge(doc, zone, options)

  const leave = (href: string, saved?: HistoryState['saved']) => {
    input.forget()
    return navigate({ href, state: { saved } })
  }

  // The history names the object of a single write, but not those of a batch. A batch gets a default reason instead.
  const single = kind && name && parts.length === 1 ? parts[0] : undefined
  function apply(reason: string | undefined, key: string) {
    if (!single)
      return write(
        'post',
        '/changes',
        { body: { reason: reason || defaultTitle, changes: parts.map((p) => p.change) } },
        { key },
      )
    const init = { params: { path: { name }, query: options }, body: valueAt(doc, single.at) as never }
    return write('put', `${kind?.path}/{name}` as '/pools/{name}', init, {
      etag: `"${single.change.ifMatch}"`,
      reason,
      key,
    })
  }

  /** Returns false if the input has errors. Unless `anyway` is set, new and changed health checks are tried first. */
  async function save(how: 'apply' | 'draft', anyway = false): Promise<boolean> {
    if (blocked || saving) return true
    setSubmitted(true)
    if (missing.length > 0 || local.length > 0 || (!plan.pending && plan.refusal === 'invalid')) return false
    const changes = parts.map((p) => p.change)
    const reason = work.reason?.trim()
    const title = work.title?.trim() || defaultTitle
    const request = JSON.stringify([how, changes, reason, title])
    const key = (failure?.request === request && failure.key) || newKey()
    setSaving(how)
    setStopped(undefined)
    const probed = changed.some((o) => ['pools', 'monitors', 'services', 'templates'].includes(o.kind.list))
    const retry = key === failure?.key // the first attempt may have been applied
    const trial = how === 'apply' && probed && !anyway && !retry ? await tryChecks(changes) : {}
    if (trial.objection) {
      setStopped({ doc, objection: trial.objection })
      setSaving(undefined)
      return true
    }
    try {
      if (how === 'draft') {
        const { body } = await write('post', '/drafts', { body: { title, changes } }, { reason, key })
        await leave(`/changes/drafts/${body.id}`)
      } else {
        const { revision, unpublished } = (await apply(reason, key)).body
        await leave(next(kind?.list === 'services' && !base ? plain(name) : name), {
          what: name,
          revision,
          unpublished,
          trial: trial.note,
          warnings: trial.warnings,
          notes: readdress.advice?.notes,
          steps: (suggestion.service ?? zone)?.steps,
          zone: zone?.name,
        })
      }
      return true
    } catch (error) {
      const unknownOutcome = [0, 503].includes(problemOf(error).status)
      setFailure({
        request,
        doc,
        key: unknownOutcome ? key : undefined,
        issues: issuesOf(error, parts, how === 'apply' ? single : undefined),
      })
      setSaving(undefined)
      return false
    } finally {
      void refreshAll(queries)
    }
  }

  const form: FormState = {
    doc,
    base,
    config,
    zones,
    zone,
    issues,
    register,
    starter,
    level,
    chooseZone: (chosen) => {
      setFailure(undefined)
      input.set({ zoneName: chosen })
    },
    edit: (change, field) => input.edit(dropOrphans(doc, change(doc), kind?.list), field),
  }
  return {
    ...input,
    doc,
    form,
    suggestion,
    readdress,
    plan,
    parts,
    missing,
    outdated,
    rule,
    defaultTitle,
    denied,
    blocked,
    saving,
    save,
    objection: stopped?.doc === doc ? stopped.objection : undefined,
    force,
    setForce,
    replaceRecords,
    recordsInWay: found.some((issue) => issue.code === 'needs-replace'),
    setReplaceRecords: (on: boolean) => {
      setFailure(undefined)
      setReplaceRecords(on || undefined)
    },
    cancel: () => void leave(next()),
    discard: () => {
      setSubmitted(false)
      input.reset(fresh(work.asText))
    },
    showFullForm: () => {
      const named = followHostname(doc, withValue(doc, '/services/0/name', outline?.name.trim()), config)
      setSubmitted(false)
      const unfinished = suggestion.service ? undefined : outline
      input.set({ outline: undefined, unfinished, doc: suggestion.service ? doc : named, zoneName: zone?.name })
    },
    showText: (asText: boolean) => input.set({ asText, text: asText ? writeText(doc, text) : text }),
    setText: (typed: string) => {
      const read = readText(typed, kind?.list).doc
      input.set({ text: typed, unreadable: !read })
      if (read) input.edit(read, 'text')
    },
    loadLatest: () => {
      const merged = objectOf(rebase(base?.doc, doc, stored?.doc))
      input.reset({ ...work, doc: merged, base: stored, initial: fresh().initial, text: writeText(merged, text) })
    },
  }
}
