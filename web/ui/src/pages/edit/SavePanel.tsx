import { Button, Checkbox, Group, Modal, Text, TextInput } from '@mantine/core'
import { useState } from 'react'

import { Guarded } from '../../shared/Guarded'
import { SharedAddress } from '../../shared/SharedAddress'
import { TrialAlert } from './TrialAlert'
import type { EditorState } from './useEditor'

export function focusFirstError() {
  const field = document.querySelector<HTMLElement>('.edit :is([aria-invalid="true"], [data-invalid])')
  field?.scrollIntoView({ block: 'center' })
  field?.focus()
}

/** The reason and the buttons. Enter in a field never saves, because saving moves real traffic. Ctrl-Enter does. */
export function SavePanel({ editor, label, proposal }: { editor: EditorState; label: string; proposal?: boolean }) {
  const { work, set, rule, denied, blocked, saving, plan, force } = editor
  const [confirming, setConfirming] = useState(false)
  const main = proposal || rule ? 'draft' : 'apply'
  const save = (how: typeof main, anyway?: boolean) =>
    void editor.save(how, anyway).then((ok) => ok || requestAnimationFrame(focusFirstError))
  const button = (how: typeof main, text: string) => (
    <Guarded why={blocked}>
      <Button
        px="sm"
        variant={how === main ? 'filled' : 'default'}
        data-save={how === main || undefined}
        disabled={!!blocked}
        loading={saving === how}
        onClick={() => save(how)}
      >
        {text}
      </Button>
    </Guarded>
  )
  return (
    <section className="panel edit-section" aria-label="Save">
      <SharedAddress
        {...editor.readdress.sharing}
        offer="Change the address in every service"
        include={(everywhere) => set({ everywhere })}
      />
      {rule && (
        <Text size="sm">
          Review rule <b className="mono">{rule}</b> requires approval, so this change is saved as a draft.
        </Text>
      )}
      {main === 'draft' && (
        <TextInput
          label="Draft title"
          placeholder={editor.defaultTitle}
          maxLength={200}
          value={work.title ?? ''}
          onChange={(e) => set({ title: e.currentTarget.value })}
        />
      )}
      <TextInput
        label="Reason"
        placeholder="Optional, for the audit log"
        maxLength={1000}
        value={work.reason ?? ''}
        onChange={(e) => set({ reason: e.currentTarget.value })}
      />
      {(force || plan.code === 'needs-force') && (
        <Checkbox
          label="Delete this many servers anyway"
          checked={!!force}
          onChange={(e) => editor.setForce(e.currentTarget.checked || undefined)}
        />
      )}
      {(editor.replaceRecords || editor.recordsInWay) && (
        <Checkbox
          label="Replace the existing records"
          description="The old records are deleted at the moment the service takes over, so the name keeps resolving. Undoing this change brings the records back."
          checked={!!editor.replaceRecords}
          onChange={(e) => editor.setReplaceRecords(e.currentTarget.checked)}
        />
      )}
      {editor.objection && (
        <TrialAlert objection={editor.objection} plan={plan.result} saveAnyway={() => save('apply', true)} />
      )}
      {denied && (
        <p className="edit-note" role="status">
          {denied}
        </p>
      )}
      <Group gap="xs" justify="flex-end">
        <Button px="sm" variant="default" mr="auto" onClick={editor.dirty ? () => setConfirming(true) : editor.cancel}>
          Cancel
        </Button>
        {button('draft', main === 'draft' ? 'Create draft' : 'Save as draft')}
        {main === 'apply' && button('apply', label)}
      </Group>
      <Modal
        opened={confirming}
        onClose={() => setConfirming(false)}
        title="Discard your changes?"
        centered
        closeButtonProps={{ 'aria-label': 'Close' }}
      >
        <Group justify="flex-end">
          <Button variant="default" data-autofocus onClick={() => setConfirming(false)}>
            Keep editing
          </Button>
          <Button color="red" onClick={editor.cancel}>
            Discard
          </Button>
        </Group>
      </Modal>
    </section>
  )
}
