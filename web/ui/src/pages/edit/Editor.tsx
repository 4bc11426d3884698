import { Alert, Button, Group, SegmentedControl, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useEffect } from 'react'

import { clusterQuery } from '../../api/guard'
import { problemOf } from '../../api/problem'
import { get } from '../../api/queries'
import { CopyAs, shell } from '../../shared/CopyAs'
import { Loaded } from '../../shared/Page'
import { Waiting } from '../../shared/Waiting'
import { DeleteService, Dialogs, EditButton } from '../services/edits/Dialogs'
import { DeleteObject } from './DeleteObject'
import './edit.css'
import { FormContext } from './fields/context'
import { OutlineForm } from './forms/Outline'
import { valueAt } from './model/json'
import { nounOf } from './model/objects'
import { OwnerNotice } from './OwnerNotice'
import { PlanPreview } from './PlanPreview'
import { SavePanel, focusFirstError } from './SavePanel'
import { TextEditor } from './TextEditor'
import { type Current, type EditorState, type Subject, useEditor } from './useEditor'

interface Props extends Subject {
  children?: ReactNode // the form
  preview?: ReactNode // replaces the preview of who moves on saving
  saveLabel?: string
  afterDelete?: string // the page to open; without it there is no Delete button
}

/** Edits an object as a form or as text, beside a preview of the change. */
export function Editor(props: Props) {
  const { kind, name = '' } = props
  const config = useQuery(get('/config'))
  const zones = useQuery(get('/zones'))
  const starter = useQuery({ ...get('/suggestions/monitor'), staleTime: 'static' })
  const feature = useQuery({ ...clusterQuery, select: ({ body }) => ({ level: body.feature?.level ?? 0 }) })
  const path = `${kind?.path}/{name}` as '/pools/{name}' // all kinds have the same route
  const object = useQuery({ ...get(path, { params: { path: { name } } }), enabled: !!name, staleTime: 0 })
  const waiting = [config, zones, starter, feature, ...(name ? [object] : [])].find((q) => !q.data)
  if (waiting)
    return (
      <Loaded<unknown> of={waiting} lines={8}>
        {() => null}
      </Loaded>
    )
  if (name && !object.isFetchedAfterMount && object.isFetching) return <Waiting lines={8} />
  const deleted = !!object.error && problemOf(object.error).status === 404
  const stored = kind &&
    object.data && { doc: { [kind.list]: [object.data.body] }, revision: Number(object.data.etag?.replace(/\D/g, '')) }
  return (
    <Ready
      key={props.id}
      {...props}
      current={{
        config: config.data!.body,
        zones: zones.data!.body.items.map((z) => z.name),
        starter: starter.data!.body,
        level: feature.data!.level,
        stored,
        deleted,
      }}
    />
  )
}

function Ready({ current, children, preview, saveLabel, afterDelete, ...subject }: Props & { current: Current }) {
  const editor = useEditor(subject, current)
  const { work, form } = editor
  const { kind, name, proposal } = subject
  const noun = kind ? nounOf(kind) : 'document'
  const changes = editor.parts.map((p) => p.change)
  const title = work.title || editor.defaultTitle
  const fields = work.outline ? (
    <OutlineForm outline={work.outline} set={(outline) => editor.set({ outline })} />
  ) : (
    children
  )
  useEffect(
    () =>
      document
        .querySelector<HTMLElement>('.edit-main input[required][value=""]:not([aria-haspopup])')
        ?.focus({ preventScroll: true }),
    [],
  )
  return (
    <FormContext value={form}>
      <div className="edit">
        <Group gap="xs" className="edit-bar">
          {work.outline && (
            <Button
              size="compact-sm"
              variant="default"
              disabled={editor.suggestion.pending}
              onClick={editor.showFullForm}
            >
              Full form
            </Button>
          )}
          {!proposal && !work.outline && (
            <SegmentedControl
              size="xs"
              aria-label="Edit as"
              value={work.asText ? 'YAML' : 'Form'}
              onChange={(v) => editor.showText(v === 'YAML')}
              data={[{ value: 'Form', label: 'Form', disabled: work.unreadable }, 'YAML']}
            />
          )}
          {work.unfinished && !work.asText && (
            <Button
              size="compact-sm"
              variant="default"
              onClick={() => editor.set({ outline: work.unfinished, unfinished: undefined })}
            >
              Back to the short form
            </Button>
          )}
          {!work.asText && !work.outline && editor.undo && (
            <Button size="compact-sm" variant="default" onClick={editor.undo}>
              Undo
            </Button>
          )}
          {editor.dirty && (
            <p className="edit-note from-sm">Not saved yet. This browser remembers your edits if you leave the page.</p>
          )}
          <Group gap="xs" ml="auto">
            {kind?.name === 'service' && name && (
              <Dialogs>
                <EditButton dialog={(close) => <DeleteService service={name} close={close} done={editor.forget} />}>
                  Delete
                </EditButton>
              </Dialogs>
            )}
            {kind && kind.name !== 'service' && name && work.base && afterDelete && (
              <DeleteObject
                kind={kind}
                name={name}
                revision={work.base.revision}
                next={afterDelete}
                done={editor.forget}
              />
            )}
            {editor.dirty && (
              <CopyAs
                json={editor.doc}
                cli={
                  editor.readdress.parts.length > 0
                    ? undefined
                    : `${proposal ? `draft create --title ${shell(title)}` : 'apply'} -f - <<< ${shell(JSON.stringify(editor.doc))}`
                }
                curl={{
                  method: 'POST',
                  path: proposal ? '/drafts' : '/changes',
                  body: proposal ? { title, changes } : { changes },
                  reason: work.reason,
                }}
              />
            )}
          </Group>
        </Group>
        <div className="edit-main" inert={!!editor.saving}>
          <Notice editor={editor} noun={noun} />
          {kind && <OwnerNotice of={valueAt(work.base?.doc, `/${kind.list}/0`)} noun={noun} />}
          {work.asText ? <TextEditor text={work.text ?? ''} set={editor.setText} issues={form.issues} /> : fields}
        </div>
        <div className="edit-side">
          {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- keyboard users must be able to scroll it */}
          <div className="edit-previews" tabIndex={0}>
            <section className="panel edit-section" aria-label="Preview" aria-busy={editor.plan.pending}>
              <h2 className="paneltitle">Preview</h2>
              <Outlook editor={editor} effects={!preview} />
            </section>
            {preview}
          </div>
          <SavePanel
            editor={editor}
            proposal={proposal}
            label={saveLabel ?? (name ? 'Save changes' : `Create ${noun}`)}
          />
        </div>
      </div>
    </FormContext>
  )
}

const reveal = (element: HTMLElement | null) => void element?.scrollIntoView({ block: 'center' })

function Notice({ editor, noun }: { editor: EditorState; noun: string }) {
  const discard = (
    <Button size="compact-sm" variant="default" onClick={editor.discard}>
      Discard my changes
    </Button>
  )
  if (editor.outdated) {
    return (
      <Alert ref={reveal} color="yellow" title={`Someone else changed this ${noun}`}>
        You can load the latest version and keep your edits on top of it. If you and someone else changed the same
        field, your value replaces theirs. Check the preview before you save.
        <Group gap="xs" mt="xs">
          <Button size="compact-sm" disabled={editor.work.unreadable} onClick={editor.loadLatest}>
            Load latest and keep my changes
          </Button>
          {discard}
        </Group>
      </Alert>
    )
  }
  return (
    editor.restored &&
    editor.dirty && (
      <Alert role="status" py="xs">
        <Group justify="space-between" gap="xs">
          Your unsaved changes were restored.{discard}
        </Group>
      </Alert>
    )
  )
}

/** The preview, or the reason why there is none. */
function Outlook({ editor, effects }: { editor: EditorState; effects: boolean }) {
  const {
    form: { issues },
    missing,
    plan,
  } = editor
  const general = issues.filter((i) => !i.slot && !i.line)
  const placed = issues.length - general.length
  const note = (text: string) => (
    <Text size="sm" c="dimmed">
      {text}
    </Text>
  )
  if (editor.saving) return note('Saving…')
  if (editor.outdated) return note('Load the latest version to see the preview.')
  if (issues.length > 0) {
    return (
      <div className="edit-list" role="status">
        {general.slice(0, 20).map((issue, i) => (
          <p key={i} className="edit-error" tabIndex={-1} data-invalid>
            {issue.message}
          </p>
        ))}
        {placed > 0 && (
          <p className="edit-error">
            <button type="button" className="edit-link" onClick={focusFirstError}>
              Fix {placed} {placed > 1 ? 'errors' : 'error'}
            </button>{' '}
            to see the preview.
          </p>
        )}
      </div>
    )
  }
  if (missing.length > 0) return note(`Still to fill in: ${missing.join(', ').toLowerCase()}.`)
  if (!editor.dirty) return note('As you edit, this shows what will change and which clients will move.')
  const advice = editor.suggestion.service ?? editor.suggestion.zone ?? editor.readdress.advice
  return plan.result ? (
    <PlanPreview result={plan.result} readAt={plan.readAt} effects={effects} advice={advice} />
  ) : (
    <Waiting lines={3} />
  )
}
