import { Alert, Button, Checkbox, Group, Modal, Stack, Text, TextInput, type TextInputProps } from '@mantine/core'
import { type FormEvent, type ReactNode, useState } from 'react'

import { useWhyNot } from '../../../api/guard'
import { CopyAs } from '../../../shared/CopyAs'
import { ErrorBox } from '../../../shared/ErrorBox'
import { Points } from '../../../shared/Points'
import { ReasonInput } from '../../../shared/ReasonInput'
import { Waiting } from '../../../shared/Waiting'
import { PlanPreview } from '../../edit/PlanPreview'
import { TrialAlert } from '../../edit/TrialAlert'
import type { Edit } from './useEdit'

/** A text field for a name, an address or a URL. */
export function Field({ set, ...props }: TextInputProps & { set: (text: string) => void }) {
  return (
    <TextInput
      inputWrapperOrder={['label', 'input', 'error', 'description']}
      spellCheck={false}
      autoCapitalize="none"
      autoComplete="off"
      {...props}
      onChange={(e) => set(e.currentTarget.value)}
    />
  )
}

/** The preview, or the reason why there is none. */
function Outlook({ edit: { preview, readAt, pending, problems }, fields }: { edit: Edit; fields: string[] }) {
  const general = problems.filter((p) => !fields.includes(p.pointer)).map((p) => p.message)
  if (general.length > 0)
    return (
      <Alert color="red" p="xs">
        <Points of={general} most={10} />
      </Alert>
    )
  if (pending) return <Waiting lines={3} />
  if (!preview)
    return (
      <Text size="sm" c="dimmed">
        A preview appears here before anything changes.
      </Text>
    )
  if (!preview.plan) return <Text size="sm">There is nothing to change. {preview.notes.join(' ')}</Text>
  return <PlanPreview result={preview.plan} readAt={readAt} advice={preview} effects folded />
}

const reveal = (element: HTMLElement | null) => void element?.scrollIntoView({ block: 'center' })

interface Props {
  edit: Edit
  title: string
  submit: string
  fields?: string[] // the pointers whose problems the children show
  danger?: boolean
  incomplete?: boolean
  close: () => void
  children: ReactNode
}

/** The dialog of an edit: its fields, its preview, and the ways to save it. */
export function EditBox({ edit, title, submit, fields = [], danger, incomplete, close, children }: Props) {
  const [reason, setReason] = useState('')
  const denied = useWhyNot('editor')
  const { preview, needsReview, saving } = edit
  const ready = !!preview?.plan && !denied && !incomplete
  const save = (e: FormEvent) => {
    e.preventDefault()
    if (ready && !saving) edit.save(needsReview ? 'draft' : 'apply', reason)
  }

  return (
    <Modal
      opened
      onClose={() => saving || close()}
      title={title}
      size="lg"
      yOffset={24}
      className="anywhere"
      closeButtonProps={{ 'aria-label': 'Close' }}
    >
      <form onSubmit={save}>
        <Stack gap="sm">
          {children}
          <section aria-label="Preview" aria-busy={edit.pending}>
            <Outlook edit={edit} fields={fields} />
          </section>
          {(edit.needsForce || edit.force) && (
            <Checkbox
              label="Force this change"
              checked={edit.force}
              onChange={(e) => edit.setForce(e.currentTarget.checked)}
            />
          )}
          {(edit.recordsInWay || edit.replaceRecords) && (
            <Checkbox
              label="Replace the existing records"
              checked={edit.replaceRecords}
              onChange={(e) => edit.setReplaceRecords(e.currentTarget.checked)}
            />
          )}
          {needsReview && <Text size="sm">A review rule requires approval, so this change is saved as a draft.</Text>}
          <ReasonInput value={reason} onChange={setReason} />
          {(edit.objection || edit.failure) && (
            <div ref={reveal}>
              {edit.objection && (
                <TrialAlert
                  objection={edit.objection}
                  plan={preview?.plan}
                  saveAnyway={() => edit.save('anyway', reason)}
                />
              )}
              <ErrorBox error={edit.failure} />
            </div>
          )}
          {denied && (
            <Text size="sm" c="var(--m-down-text)" role="status">
              {denied}
            </Text>
          )}
          <Group justify="flex-end" gap="xs" className="boxactions">
            {preview?.plan && (
              <Group mr="auto">
                <CopyAs curl={{ method: 'POST', path: '/changes', body: { changes: preview.changes }, reason }} />
              </Group>
            )}
            <Button px="xs" variant="default" disabled={saving} onClick={close}>
              Cancel
            </Button>
            <Button px="xs" type="submit" color={danger ? 'red' : undefined} loading={saving} disabled={!ready}>
              {needsReview ? 'Create draft' : submit}
            </Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  )
}
